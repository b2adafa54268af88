-- Copying the consents of a large shop takes a while. It blocks nobody, because the statements that lock come after it.
set local statement_timeout = 0;

-- Consents on their way to the list in `notifications`.
create table consent_change (
    address text not null,
    -- `account`, `import` or `legacy`.
    source text not null,
    is_given boolean not null,
    at timestamptz not null default clock_timestamp(),
    primary key (address, source)
);
insert into consent_change
select distinct on (id) address, case when last_used_at < proved_at then 'import' else 'legacy' end, true, created_at
from account join contact on account_id = id where wants_news and address like '%@%' order by id, proved_at;

-- A yes counts for the account's first e-mail address, and a no for all.
create function queue_consent(account uuid, given_in text, given boolean) returns void language sql as $$
    insert into consent_change (address, source, is_given)
    select address, given_in, given from contact where account_id = account and address like '%@%'
    order by proved_at limit case when given then 1 end
    on conflict (address, source) do update set is_given = excluded.is_given, at = excluded.at
$$;

-- 244 random bits. With them, the hashes of one shop match no list of hashed addresses.
create table contact_hash_key (
    is_only boolean primary key default true check (is_only),
    key bytea not null default uuid_send(gen_random_uuid()) || uuid_send(gen_random_uuid())
);
insert into contact_hash_key default values;

create function contact_hash(contact text) returns bytea language sql stable
    return sha256((select key from contact_hash_key) || convert_to(contact, 'UTF8'));

-- E-mail addresses and phone numbers that no import may restore.
create table erased_contact (
    hash bytea primary key
);
insert into erased_contact select distinct contact_hash(address) from erasure, unnest(addresses) as address;

-- The contacts that lead to an account. An imported phone number may be somebody else's until the owner proves it: it counts only as the
-- account's sole contact, and not for the orders of this shop. An imported e-mail address opens its account, so its reader is the owner.
create view own_contact as
select * from (select address, account_id, address like '%@%' or last_used_at >= proved_at as is_verified from contact) one
where is_verified or not exists (select from contact other where other.account_id = one.account_id and other.address <> one.address);

-- Later orders with the same contact are not erased.
alter table erasure add column requested_at timestamptz not null default now();
-- Takes the place of `next_at`. That is `infinity` for a task that older services would misunderstand.
alter table erasure add column due_at timestamptz;
insert into erasure (account_id, service, home, addresses, next_at, due_at)
select account_id, 'orders-by-contact', home, array(select one from unnest(addresses) one where one like '%@%'), 'infinity', now()
from erasure where service = 'orders';

-- `wants_news` is the last known answer of the list, and changes with this time. Older services write it alone, and mean a consent.
alter table account add column news_copied_at timestamptz;

create function queue_written_consent() returns trigger language plpgsql as $$
begin
    perform queue_consent(new.id, tg_argv[0], new.wants_news);
    return null;
end $$;
create trigger consent_of_import after insert on account
    for each row when (new.wants_news) execute function queue_written_consent('import');
create trigger consent_of_profile after update of wants_news on account
    for each row when (new.wants_news <> old.wants_news and new.news_copied_at is not distinct from old.news_copied_at)
    execute function queue_written_consent('account');

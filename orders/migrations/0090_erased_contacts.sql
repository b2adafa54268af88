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

create function is_erased(contact text) returns boolean language sql stable
    return exists (select from erased_contact where hash = contact_hash(contact));

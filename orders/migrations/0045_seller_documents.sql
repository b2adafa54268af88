-- Invoices and credit notes that the shop issues on behalf of sellers. They are not in `document`, because they are neither the shop's sales nor
-- its tax. The columns mean what they mean there.
create table seller_document (
    order_id uuid not null,
    kind text not null check (kind in ('invoice', 'credit_note')),
    version integer not null,
    seller text not null,
    -- Null while the seller has no tax number.
    number bigint,
    issued_at timestamptz,
    taxed_at timestamptz not null,
    address jsonb not null,
    content jsonb not null,
    primary key (order_id, kind, version, seller)
);
create unique index seller_document_by_number on seller_document (seller, kind, number);
create index seller_document_by_time on seller_document (seller, taxed_at, kind, number);
create index seller_document_waiting on seller_document (seller, taxed_at, order_id, version) where number is null;

create table seller_document_number (
    seller text primary key,
    last_invoice bigint not null default 0,
    last_credit_note bigint not null default 0
);

-- An order can now have invoices of sellers, and none of the shop.
create or replace function note_due_document() returns trigger language plpgsql as $$
begin
    if new.change ->> 'kind' in ('paid', 'shipped', 'handed_over') then
        insert into document_due (order_id, kind, version, taxed_at)
        select new.order_id, 'invoice', 1, new.at
        where not exists (select from document where order_id = new.order_id and kind = 'invoice' and content is not null)
            and not exists (select from seller_document where order_id = new.order_id and kind = 'invoice')
        on conflict do nothing;
    elsif (new.change ->> 'refund')::bigint > 0 then
        insert into document_due (order_id, kind, version, taxed_at)
        select new.order_id, 'credit_note', new.version, new.at
        where exists (select from document where order_id = new.order_id and kind = 'invoice')
            or exists (select from document_due where order_id = new.order_id and kind = 'invoice')
            or exists (select from seller_document where order_id = new.order_id and kind = 'invoice')
        on conflict do nothing;
    end if;
    return null;
end $$;

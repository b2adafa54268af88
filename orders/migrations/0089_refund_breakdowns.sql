-- The order that bought the card, while the card is blocked only because that order lacks money.
alter table gift_card add column suspended_by uuid;

-- Older versions do not read the breakdown of a refund, and derive its credit note by their own rules. One that differs must wait
-- for a version that does, because it could never be corrected.
create function check_credit_note() returns trigger language plpgsql as $$
declare
    issuer text := new.content #>> '{on_behalf,of}';
    decided jsonb := (select change #> '{breakdown,rows}' from order_transition where order_id = new.order_id and version = new.version);
begin
    if decided is not null and
        (select array[coalesce(sum((item ->> 'amount')::bigint), 0), coalesce(sum((item ->> 'tax')::bigint), 0)]
         from jsonb_array_elements(decided) item where item ->> 'seller' is not distinct from issuer)
        <> (select array[(new.content ->> 'total')::numeric, coalesce(sum((rate ->> 'tax')::bigint), 0)]
            from jsonb_array_elements(new.content -> 'taxes') rate) then
        raise exception 'the credit note for change % of order % differs from its refund; upgrade every orders', new.version, new.order_id;
    end if;
    return null;
end $$;
create trigger check_credit_note after insert on document for each row
    when (new.kind = 'credit_note' and new.content is not null) execute function check_credit_note();
create trigger check_credit_note after insert on seller_document for each row
    when (new.kind = 'credit_note') execute function check_credit_note();

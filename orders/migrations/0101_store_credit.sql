-- Store credit is a gift card that a refund has issued.
alter table gift_card
    add column credit_order uuid,
    -- Counts the cards of that order from 0. The code derives from both.
    add column credit_number integer,
    -- The change that issued the card. Null if PostgreSQL has lost it.
    add column credit_version integer;
create index gift_card_by_credit_order on gift_card (credit_order, credit_number) where credit_order is not null;

-- After a rollback, releases up to 2eb37e8e show store credit as money that the shop still owes. Later ones have another `application_name`.
create function check_pay_back() returns trigger language plpgsql as $$
begin
    if current_setting('application_name') = 'orders' and exists (select from gift_card where credit_order = new.order_id) then
        raise exception 'order % was refunded as store credit, which this version does not count; upgrade every orders', new.order_id;
    end if;
    return null;
end $$;
create trigger check_pay_back after insert on order_transition for each row
    when (new.change ->> 'kind' = 'paid_back') execute function check_pay_back();

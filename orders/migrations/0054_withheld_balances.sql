-- The inventory withholds the balance of a card that is blocked or refunded. All amounts are minor units.
alter table gift_card
    -- The part of the first balance whose price went back to the buyer.
    add column refunded bigint not null default 0,
    -- The inventory withholds at least this much.
    add column withheld bigint not null default 0,
    -- What `refunded` becomes if the running refund commits. After a crash, the claim expires.
    add column claimed bigint not null default 0,
    add column claimed_until timestamptz,
    -- The next change of the balance. It is written here before the inventory does it, so that a crash repeats the same change.
    add column adjustment uuid,
    add column adjustment_units bigint not null default 0,
    add column adjusted_at timestamptz,
    -- When to compare the card with the inventory.
    add column due_at timestamptz;
create index gift_card_due on gift_card (due_at) where due_at is not null;
update gift_card set due_at = now() where id in (select id from setting where kind = 'blocked_card');

alter table coupon_stock
    -- The inventory has got `units + surplus` uses. It cannot take back those that orders and holds have.
    add column surplus bigint not null default 0,
    -- The inventory's total of units that it could not take back, as far as `surplus` contains it.
    add column short bigint not null default 0,
    -- The version of the discount that the row follows.
    add column setting_version bigint,
    -- Orders from before this time used a former discount with the same id.
    add column began_at timestamptz,
    add column is_deleted boolean not null default false,
    -- When to compare the row with the inventory, even if the discount stays the same.
    add column due_at timestamptz;

-- Triggers, because older versions of `orders` also block cards and cancel orders.
create function note_blocked_card() returns trigger language plpgsql as $$
begin
    update gift_card set due_at = now() where id = coalesce(new.id, old.id);
    return null;
end $$;
create trigger note_blocked_card after insert on setting for each row
    when (new.kind = 'blocked_card') execute function note_blocked_card();
create trigger note_unblocked_card after delete on setting for each row
    when (old.kind = 'blocked_card') execute function note_blocked_card();

-- Money came back to a blocked card, or a use to a coupon that may have none left.
create function note_redemption_returned() returns trigger language plpgsql as $$
declare
    sku text := new.body ->> 'sku';
    card_or_discount text := substr(sku, strpos(sku, ':') + 1);
begin
    if sku like 'coupon:%' then
        update coupon_stock set due_at = now() where discount_id = card_or_discount;
    elsif exists (select from setting where kind = 'blocked_card' and id = card_or_discount) then
        update gift_card set due_at = now() where id = card_or_discount;
    end if;
    return null;
end $$;
create trigger note_redemption_returned after update of done_at on order_effect for each row
    when (new.done_at is not null and new.body ->> 'sku' ~ '^(coupon|giftcard):') execute function note_redemption_returned();

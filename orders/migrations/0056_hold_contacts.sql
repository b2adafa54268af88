-- Whom to tell if a payment comes after its hold. The inventory deletes the contact when the hold ends.
create table hold_contact (
    order_id uuid primary key,
    shopper_id uuid not null,
    contact jsonb not null,
    language text not null,
    created_at timestamptz not null,
    -- The amount of the payment that the shop voided. Null until then.
    voided jsonb
);

create index hold_contact_by_age on hold_contact (created_at);
create index hold_contact_voided on hold_contact (created_at) where voided is not null;

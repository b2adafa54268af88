-- What the owner agreed with a seller. The row of the seller '' has the defaults.
create table seller_terms (
    seller text primary key,
    version bigint not null default nextval('setting_version'),
    -- A missing member means that the default counts.
    value jsonb not null
);

-- Shoppers can withdraw for 14 days after a parcel arrives, and parcels take up to a week.
create function terms_of(name text) returns jsonb language sql stable
    return '{"commission_ppm": 0, "tax_ppm": 0, "return_days": 21, "way": "bank_file"}'::jsonb
        || coalesce((select value from seller_terms where seller = ''), '{}')
        || coalesce((select value from seller_terms where seller = name), '{}');

-- Where payouts go. They come from the account of the seller ''.
create table bank_account (
    seller text primary key,
    iban text not null,
    holder text not null,
    -- Names the message about a new IBAN.
    change_id uuid not null,
    -- Three days after that message. Null until `notifications` has taken it.
    counts_at timestamptz
);
create index bank_account_untold on bank_account (change_id) where counts_at is null;

create table stripe_account (
    seller text primary key,
    id text not null unique,
    -- Stripe has checked the seller's identity, and accepts transfers.
    is_ready boolean not null default false
);

-- The ledger, in minor units. Each row moves the money of one part of an order, or of one seller, between the accounts. Rows are never changed
-- or deleted. Orders without goods of sellers have none.
create table booking (
    id bigint generated always as identity primary key,
    at timestamptz not null default now(),
    kind text not null check (kind in ('paid', 'shipped', 'refunded', 'charged', 'debt_paid', 'payout', 'payout_returned')),
    -- '' for the shop's own part of an order.
    seller text not null,
    currency char(3) not null,
    payment bigint not null default 0,
    gift_cards bigint not null default 0,
    shop bigint not null default 0,
    commission bigint not null default 0,
    commission_tax bigint not null default 0,
    open bigint not null default 0,
    due bigint not null default 0,
    paid_out bigint not null default 0,
    order_id uuid,
    -- The version of the order that the row follows from. Null if staff made the row.
    version integer,
    -- The rate of `commission_tax`, in parts per million.
    tax_ppm integer not null default 0,
    -- The last parcel of the part left, and the return window began.
    shipped_at timestamptz,
    payout_id uuid,
    reason text,
    actor text,
    -- The Idempotency-Key of a row that staff made.
    command_key text,
    constraint booking_sums_to_zero check (payment + gift_cards + shop + commission + commission_tax + open + due + paid_out = 0)
);
create index booking_of_seller on booking (seller, currency, at) include (open, due, paid_out, shipped_at);
create index booking_in_time on booking (seller, at, id);
create index booking_of_order on booking (order_id) where order_id is not null;
create index booking_of_payout on booking (payout_id) where payout_id is not null;
create unique index booking_once_for_payout on booking (payout_id) where kind = 'payout';
create unique index booking_command on booking (seller, command_key) where command_key is not null;

-- Each seller and currency with bookings, and the work that time brings.
create table ledger_account (
    seller text not null,
    currency char(3) not null,
    -- The shop has invoiced the commission of earlier bookings.
    invoiced_until timestamptz not null,
    -- The first day of the last month that is invoiced.
    invoiced_month date,
    -- An invoice that cannot be issued does not keep the others waiting.
    invoice_after timestamptz not null default now(),
    next_transfer_at timestamptz not null default now(),
    primary key (seller, currency)
);

-- Bookings that may have taken a seller's debt over its limit.
create table debt_check (
    booking_id bigint primary key,
    seller text not null
);

create function note_booking() returns trigger language plpgsql as $$
begin
    insert into ledger_account (seller, currency, invoiced_until) values (new.seller, new.currency, new.at) on conflict do nothing;
    if new.kind in ('refunded', 'charged') then
        insert into debt_check (booking_id, seller) values (new.id, new.seller);
    end if;
    return null;
end $$;
create trigger note_booking after insert on booking for each row when (new.seller <> '') execute function note_booking();

-- `payable` is the part of `due` whose return window has ended.
create view seller_balance as
select seller, currency, terms ->> 'way' as way, sums.*
from ledger_account account, terms_of(seller) terms, lateral (
    select coalesce(sum(open), 0)::bigint as open, coalesce(sum(due), 0)::bigint as due, coalesce(sum(paid_out), 0)::bigint as paid_out,
        coalesce(sum(due) filter (where shipped_at is null or shipped_at <= now() - make_interval(days => (terms ->> 'return_days')::integer)), 0)::bigint
            as payable
    from booking where booking.seller = account.seller and booking.currency = account.currency) sums;

-- The text never changes, so that a bank recognises a file that it gets twice.
create table bank_file (
    id uuid primary key,
    command_key text not null unique,
    content text not null,
    created_at timestamptz not null default now()
);

create table payout (
    id uuid primary key,
    seller text not null,
    currency char(3) not null,
    amount bigint not null check (amount > 0),
    -- What came back. A payout has failed when all of it has.
    returned bigint not null default 0 check (returned between 0 and amount),
    way text not null check (way in ('bank_file', 'stripe', 'by_hand')),
    state text not null check (state in ('planned', 'sent', 'paid', 'failed')),
    bank_file uuid,
    -- An IBAN, or the id of an account at Stripe.
    destination text not null,
    -- The id of Stripe's transfer.
    reference text,
    -- Why it failed, or why the last attempt had no result.
    reason text,
    created_at timestamptz not null default now(),
    attempts integer not null default 0,
    next_attempt_at timestamptz not null default now()
);
create index payout_of_seller on payout (seller, id);
create index payout_of_file on payout (bank_file) where bank_file is not null;
create index payout_to_send on payout (next_attempt_at) where way = 'stripe' and state in ('planned', 'sent');

-- Whoever makes a payout locks this row. A restored database may lack payouts that were sent, so it makes none until the owner has compared.
create table payout_guard (
    is_only boolean primary key default true check (is_only),
    -- A restore from a dump gives the table `payout` another number. `orders reconcile --since` sets null.
    checked_table bigint
);
insert into payout_guard (checked_table) values ('payout'::regclass::oid::bigint);

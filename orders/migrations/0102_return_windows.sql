-- The days in which the shoppers of a market can request a return. Older versions refuse fields in `setting` that they do not know.
-- Earlier rows stay, because an order keeps the days that its shopper was promised.
create table return_window (
    kind text not null default 'market' check (kind = 'market'),
    id text not null collate "C",
    since timestamptz not null default clock_timestamp(),
    -- Null: no limit.
    days integer check (days >= 0),
    primary key (id, since),
    foreign key (kind, id) references setting (kind, id) on delete cascade
);

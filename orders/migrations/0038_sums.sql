-- Sums of invoices minus credit notes, in minor units. The transaction that completes a document adds to them, so they are never behind, and no checkout
-- touches them. Their times are those of UTC, so they stay right when the shop changes its time zone.

-- The day of every time zone begins with a quarter of an hour.
create table sales_of_quarter (
    start timestamptz not null,
    currency char(3) not null,
    invoices bigint not null,
    credit_notes bigint not null,
    total bigint not null,
    tax bigint not null,
    refunds bigint not null,
    primary key (start, currency)
);

create table sales_of_country (
    day timestamptz not null,
    country text not null,
    currency char(3) not null,
    invoices bigint not null,
    total bigint not null,
    refunds bigint not null,
    primary key (day, country, currency)
);

create table sales_of_sku (
    sku text not null collate "C",
    day timestamptz not null,
    currency char(3) not null,
    units bigint not null,
    total bigint not null,
    -- Finds the latest title in `sold_goods`.
    last timestamptz not null,
    primary key (sku, day, currency) include (units, total, last)
);
create index sales_of_sku_by_rank on sales_of_sku (day, total desc) include (sku);

create function add_to_sales(documents document[]) returns void language plpgsql as $$
begin
    with signed as materialized (
        select taxed_at, currency, kind = 'invoice' as is_invoice, sign, total * sign as total, tax * sign as tax,
            coalesce(address ->> 'country', '') as country, content -> 'rows' as rows
        from unnest(documents), lateral (select case kind when 'invoice' then 1 else -1 end as sign) direction
    ), quarters as (
        insert into sales_of_quarter as known
        select date_bin('15 minutes', taxed_at, 'epoch'), currency, count(*) filter (where is_invoice), count(*) filter (where not is_invoice),
            sum(total), sum(tax), coalesce(sum(-total) filter (where not is_invoice), 0)
        from signed group by 1, 2 order by 1, 2
        on conflict (start, currency) do update set invoices = known.invoices + excluded.invoices, credit_notes = known.credit_notes + excluded.credit_notes,
            total = known.total + excluded.total, tax = known.tax + excluded.tax, refunds = known.refunds + excluded.refunds
    ), countries as (
        insert into sales_of_country as known
        select date_bin('24 hours', taxed_at, 'epoch'), country, currency, count(*) filter (where is_invoice), sum(total),
            coalesce(sum(-total) filter (where not is_invoice), 0)
        from signed group by 1, 2, 3 order by 1, 2, 3
        on conflict (day, country, currency) do update
        set invoices = known.invoices + excluded.invoices, total = known.total + excluded.total, refunds = known.refunds + excluded.refunds
    ), goods as (
        insert into sold_goods (taxed_at, currency, sku, title, units, total)
        select taxed_at, currency, good ->> 'sku', coalesce(good ->> 'title', ''), coalesce((good ->> 'quantity')::bigint, 0) * sign,
            ((good ->> 'net')::bigint + (good ->> 'tax')::bigint) * sign
        from signed, jsonb_array_elements(rows) good where good ->> 'what' = 'goods'
        returning taxed_at, currency, sku, units, total
    )
    insert into sales_of_sku as known
    select sku collate "C", date_bin('24 hours', taxed_at, 'epoch'), currency, sum(units), sum(total), max(taxed_at) from goods group by 1, 2, 3 order by 1, 2, 3
    on conflict (sku, day, currency) do update
    set units = known.units + excluded.units, total = known.total + excluded.total, last = greatest(known.last, excluded.last);
end $$;

drop function note_sold_goods cascade;

create function note_sales() returns trigger language plpgsql as $$
begin
    perform add_to_sales(array(select added::document from added where content is not null));
    return null;
end $$;
create trigger note_sales after insert on document referencing new table as added for each statement execute function note_sales();

-- A document of a former version gets its content once.
create function note_former_sale() returns trigger language plpgsql as $$
begin
    perform add_to_sales(array[new]);
    return null;
end $$;
create trigger note_former_sale after update on document for each row when (old.content is null and new.content is not null)
execute function note_former_sale();

delete from sold_goods;
select add_to_sales(array_agg(document)) from document where content is not null group by number / 1000;

-- What the edges have counted. Each run of an edge has rows of its own, so a repeated report counts once.
create table visits_of_quarter (
    start timestamptz not null,
    run bigint not null,
    visits bigint not null,
    home bigint not null,
    list bigint not null,
    product bigint not null,
    cart bigint not null,
    checkout bigint not null,
    filled_carts bigint not null,
    primary key (start, run)
);

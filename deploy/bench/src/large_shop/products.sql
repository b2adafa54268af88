-- Makes the copies $2 to $3 of the first $1 products. Each copy belongs to one of 24,000 invented product lines, whose name begins its title, its handle and
-- its SKUs. If $4, the copies also reserve their SKUs.
with originals as materialized (
    select row_number() over (order by number) - 1 as nth, content::text as text, '"' || (content ->> 'title') as title, '"' || handle as handle
    from product where number <= $1 and length(handle) < 60
), planned as materialized (
    select nth, nth % count as original, (nth / count + nth % count * 7919) % 24000 as line
    from (select count(*) from originals) known, generate_series($2::bigint - 1, $3::bigint - 1) nth
), copies as (
    insert into product (id, content_hash, content)
    select pg_temp.id_at(now() + planned.nth * interval '1 ms', 'product ' || planned.nth), '',
        replace(replace(text, title, '"' || initcap(name) || ' ' || substr(title, 2)), handle, '"' || name || '-' || substr(handle, 2))::jsonb
    from planned join originals on originals.nth = original, lateral (select
        substr('alarbebocacodadoelerfafigaguhaheidinjajokakulalimamonanuoporpapiraresasotativave', 1 + 2 * (line % 40)::int, 2)
            || substr('bamberdandelfinforgalgonlanlemmarmirnelnorranrissensoltarten', 1 + 3 * (line / 40 % 20)::int, 3)
            || substr('adaalaanaaraaviekoeliemaenoesaikailoinaireisoobaolaoneoraotoukaulaumiunausayaryelyonysayte', 1 + 3 * (line / 800)::int, 3) as name offset 0) invented
    returning id, content
)
insert into sku_for_sale select variant ->> 'sku', id from copies, jsonb_array_elements(content -> 'variants') variant where $4

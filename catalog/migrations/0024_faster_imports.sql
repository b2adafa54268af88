-- An import sends the words of its new products, because splitting them takes a quarter of an insert. All other writers get them as before.
alter table product alter words drop expression;
create function set_product_words() returns trigger language plpgsql as $$
begin
    new.words := to_tsvector('simple', translate(left(
        (new.content ->> 'title') || ' ' || (new.content ->> 'handle') || ' ' || coalesce(new.content ->> 'vendor', '') || ' '
            || jsonb_path_query_array(new.content, '$.variants[*].sku')::text,
        250000), '-+./@_<&', repeat(' ', 8)));
    if tg_when = 'AFTER' then
        update product set words = new.words where id = new.id and words <> new.words;
    end if;
    return new;
end $$;
create trigger words_of_new_product before insert on product for each row when (new.words is null) execute function set_product_words();
-- With a trigger before it, every update would lock the key `handle`, and so deadlock with new reviews.
create trigger words_of_changed_product after update of content on product for each row execute function set_product_words();
alter table product enable always trigger words_of_new_product, enable always trigger words_of_changed_product;

-- Lets an import skip a product if neither its rows nor its version have changed. Deleting rows only makes the next import slower.
-- There is no foreign key, because its check would take longer than the insert.
create table import_memo (
    product_id uuid primary key,
    version bigint not null,
    memo bytea not null
);

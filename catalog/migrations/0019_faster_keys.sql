-- These functions return the same keys as before, so their indexes stay. They have no query, because to start one for each product takes several
-- times as long as the rest.
create or replace function product_skus(content jsonb) returns text[] language plpgsql immutable parallel safe as $$
declare
    skus jsonb := jsonb_path_query_array(content, '$.variants[*].sku') || jsonb_path_query_array(content, '$.variants[*].original_sku');
    sku text;
    forms text[];
begin
    for nth in 0 .. coalesce(jsonb_array_length(skus), 0) - 1 loop
        sku := skus ->> nth;
        forms := array_append(forms, sku);
        if starts_with(sku, '0') then
            forms := array_append(forms, ltrim(sku, '0'));
        end if;
    end loop;
    return array_remove(array_remove(forms, null), '');
end $$;

-- The cast to `varchar(1)` keeps the first letter.
create or replace function with_initials(words tsvector) returns tsvector language plpgsql immutable parallel safe cost 1000 as $$
declare
    whole text[] := tsvector_to_array(words);
begin
    return array_to_tsvector(whole || whole::varchar(1)[]::text[]);
end $$;

set synchronous_commit = off;
set work_mem = '64MB';
set maintenance_work_mem = '512MB';
set jit = off;

-- Removes the indexes that enforce nothing, and returns the statements that make them again. To sort all rows once is several times as fast as to
-- insert each one.
create function pg_temp.drop_indexes(tables text[]) returns setof text language plpgsql as $$
declare
    index regclass;
begin
    for index in select indexrelid from pg_index where indrelid = any(tables::regclass[]) and not indisunique loop
        return next replace(pg_get_indexdef(index), ' ON ONLY ', ' ON ');
        execute format('drop index %s', index);
    end loop;
end $$;

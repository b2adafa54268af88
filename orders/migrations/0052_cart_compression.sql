-- A cart with a quote or with earlier checkouts is large enough to be compressed at each change. Stored carts stay as they are.
do $$ begin
    alter table cart alter record set compression lz4;
exception when feature_not_supported then
    null; -- This server has only its slower compression.
end $$;

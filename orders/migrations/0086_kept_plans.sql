-- Triggers call this for each event and each document. PostgreSQL would plan its read of a partitioned table for each call.
alter function is_test_order(uuid) set plan_cache_mode = force_generic_plan;

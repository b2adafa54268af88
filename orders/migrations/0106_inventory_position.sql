alter table rewind_guard
    -- The highest committed position of the inventory's log that `orders` has seen, as JSON.
    add column inventory_position text,
    -- `orders reconcile` raises it, and all instances then forget their positions.
    add column inventory_resets bigint not null default 0,
    -- The inventory's clock before the checkpoint. Orders that were acknowledged later have no earlier stamp.
    add column checked_log_time timestamptz;

-- What changes a shelf, apart from the many sales. A count from a file looks for it.
create index order_transition_goods_gone on order_transition (at)
    where change ->> 'kind' in ('shipped', 'handed_over', 'cancelled', 'cancelled_in_part');
create index stock_movement_of_shelf on stock_movement (sku, version)
    where movement ->> 'kind' in ('received', 'adjusted', 'counted', 'moved');

-- This has its own transaction, so that it locks nothing that a sale needs.
insert into late_write
select greatest(recorded_at, changed_at), placed_at, id
from shop_order left join (select order_id as id, max(at) as changed_at from order_transition group by order_id) history using (id)
where greatest(recorded_at, changed_at) > placed_at + interval '1 minute';

-- A restock does not wait behind a backlog of refunds. Older services still use the index `order_effect_pending`.
create index order_effect_due on order_effect (kind, next_attempt_at) where done_at is null;

-- `problem` with its code and parameters, for translation. Older services leave it empty.
alter table order_batch_item add column message jsonb;

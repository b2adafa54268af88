-- A catalog beside the primary takes the lease from one that is far from it.
alter table index_writer add column is_far boolean not null default false;

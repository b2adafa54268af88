-- Orders that staff prepare. A placed or deleted draft keeps its row without `content`, so that its link can say what became of it, and
-- its id is never used again.
create table draft_order (
    id uuid primary key,
    -- Each version has its own unit in the inventory.
    version bigint not null default 1,
    -- The payment link has it.
    secret uuid not null unique default gen_random_uuid(),
    content jsonb,
    follows uuid,
    -- The first order of the chain of `follows`.
    root uuid,
    order_id uuid unique,
    created_by text not null,
    created_at timestamptz not null default now()
);
create index draft_order_open on draft_order (created_at, id) where content is not null;
create index draft_order_by_root on draft_order (root) where root is not null;

-- Whoever records the order closes its draft, also a release that knows no drafts.
create function close_draft() returns trigger language plpgsql as $$
begin
    update draft_order set order_id = new.order_id, content = null
    where id = split_part(new.sku, '~', 2)::uuid and order_id is null;
    return null;
end $$;

create trigger close_draft after insert on order_item
    for each row when (new.position < 0 and new.sku like 'coupon:draft~%') execute function close_draft();

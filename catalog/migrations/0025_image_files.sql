-- The files below /images/. The folder of each catalog is a cache of this table. With an S3-compatible store, no row has content.
create table image_file (
    name text collate "C" primary key,
    -- Null marks a deleted file, so that no catalog stores its cached copy again.
    content bytea,
    -- The position of the last change. Catalogs follow it.
    sequence bigint not null
);
-- Images are compressed already.
alter table image_file alter column content set storage external;
create index image_file_stored on image_file (sequence) where content is not null;
create index image_file_deleted on image_file (sequence) where content is null;

-- Writers lock this row until their commit. So `sequence` has the order of the commits, and the shop writes one batch at a time.
create table image_counter (
    only_row boolean primary key default true check (only_row),
    last bigint not null
);
insert into image_counter (last) values (0);

-- Deletes all sizes of an image, also if they are still only in a folder.
create function delete_image(src text) returns void language plpgsql as $$
declare
    stem text := substring(src, '^/images/(.+)-1600[.]jpg$');
begin
    if stem is null then
        return;
    end if;
    with counter as (update image_counter set last = last + 3 returning last)
    insert into image_file (name, sequence)
    select format('%s-%s.jpg', stem, side), counter.last - nth + 1
    from counter, unnest(array[320, 800, 1600]) with ordinality as sizes (side, nth)
    on conflict (name) do update set content = null, sequence = excluded.sequence where image_file.content is not null;
end $$;

-- When an older catalog erases an account, it deletes only this row and the files in its folder.
create function delete_review_image() returns trigger language plpgsql as $$
begin
    perform delete_image(old.src);
    return null;
end $$;
create trigger image_of_deleted_review_picture after delete on review_picture for each row execute function delete_review_image();

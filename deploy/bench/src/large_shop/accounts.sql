-- Gives one of three people an account. The others are guests. Only the first people have ordered.
with people as (
    select person.* from generate_series(3, 3 * $1::bigint, 3) nth, pg_temp.person(nth) person order by id
), accounts as (
    insert into account (id, home, name) select id, 'eu', name from people
)
insert into contact (address, account_id) select address, id from people

-- Adds $1 reviews, most of them to a few products. One of a thousand waits for staff.
insert into review (id, product_id, shopper_id, stars, title, text, author, pictures, state, is_verified, created_at, updated_at)
select pg_temp.id_at(at, 'review ' || nth), ids[1 + floor(cardinality(ids) * pg_temp.chance(nth, 8) ^ 4)::int], person.id, 5 - floor(5 * pg_temp.chance(nth, 9) ^ 3),
    'As described', 'It came after two days, and looks like the picture.', person.name, '{}', case when nth % 1000 = 0 then 'pending' else 'published' end, true, at, at
from (select array(select id from product order by number limit 100000) as ids offset 0) products, generate_series(1, $1::bigint) nth,
    pg_temp.person(nth) person, lateral (select now() - pg_temp.age_of(nth, $1) as at) written

-- Messages stay for a week, so only the latest of $1 orders by $2 people until $3 have theirs. One of a hundred addresses does not exist.
insert into message (event_id, kind, channel, recipient, language, data, created_at, expires_at, done_at, outcome)
select order_id || ':' || version, kind, 'contact', address, 'en', jsonb_build_object('order_id', order_id), at, at, at,
    case when nth % 100 = 0 then 'bounced' else 'sent' end
from generate_series($1::bigint - $1 * 7 / 400, $1) nth, pg_temp.person(pg_temp.buyer_of(nth, $2)) person,
    lateral (select $3::timestamptz - pg_temp.age_of(nth, $1) as at) placed, pg_temp.id_at(at, 'order ' || nth) order_id,
    (values (1, 'order-placed'), (4, 'order-shipped'), (5, 'order-delivered')) events (version, kind)

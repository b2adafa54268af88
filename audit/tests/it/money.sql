-- Two orders of a seller, as `orders` records them. A gift card and a card paid the first one, whose seller got a payout before a refund.
-- The second one waited for a bank transfer, and too much came.
insert into shop_order (id, shopper_id, total_amount, currency, delivery_address, price, placed_at)
select id::uuid, gen_random_uuid(), 5000, 'EUR', '{}', jsonb_build_object('quote', quote::jsonb || '{"parts": [{"seller": "oilmill", "total": 5000}]}'), now()
from (values ('00000000-0000-7000-8000-000000000001', '{"to_pay": 4000}'),
             ('00000000-0000-7000-8000-000000000002', '{"to_pay": 5000, "pay_later": {}}')) orders (id, quote);
insert into order_item (order_id, position, sku, title, quantity, unit_amount) select id, 1, 'seller:oilmill:OIL', 'Oil', 1, 4500 from shop_order;
insert into order_item (order_id, position, sku, title, quantity, unit_amount) values ('00000000-0000-7000-8000-000000000001', -1, 'giftcard:a', '', 1000, 1);
insert into payment (order_id, provider, state, amount, currency) values ('00000000-0000-7000-8000-000000000001', 'stripe', 'captured', 4000, 'EUR');
insert into order_transition (order_id, version, change, status, actor) values
    ('00000000-0000-7000-8000-000000000001', 2, '{"kind": "paid"}', 'paid', 'payments'),
    ('00000000-0000-7000-8000-000000000001', 3, '{"kind": "refunded", "lines": [], "refund": 1500}', 'paid', 'staff'),
    ('00000000-0000-7000-8000-000000000002', 2, '{"kind": "paid", "amount": 5200}', 'paid', 'staff');
insert into awaited_payment (order_id, way, missing) values ('00000000-0000-7000-8000-000000000002', 'bank_transfer', -200);
insert into order_effect (id, order_id, version, kind, body) values
    (gen_random_uuid(), '00000000-0000-7000-8000-000000000001', 3, 'restock', '{"sku": "giftcard:a", "quantity": 1000}'),
    (gen_random_uuid(), '00000000-0000-7000-8000-000000000001', 3, 'refund', '{"amount": {"amount": 500}}');
insert into payout (id, seller, currency, amount, way, state, destination)
values ('00000000-0000-7000-8000-000000000003', 'oilmill', 'EUR', 4405, 'bank_file', 'paid', 'DE89370400440532013000');
insert into booking (kind, seller, currency, order_id, payout_id, payment, gift_cards, commission, commission_tax, due, paid_out) values
    ('paid', '', 'EUR', '00000000-0000-7000-8000-000000000001', null, 1000, -1000, 0, 0, 0, 0),
    ('paid', 'oilmill', 'EUR', '00000000-0000-7000-8000-000000000001', null, -5000, 0, 500, 95, 4405, 0),
    ('payout', 'oilmill', 'EUR', null, '00000000-0000-7000-8000-000000000003', 0, 0, 0, 0, -4405, 4405),
    ('refunded', '', 'EUR', '00000000-0000-7000-8000-000000000001', null, -1000, 1000, 0, 0, 0, 0),
    ('refunded', 'oilmill', 'EUR', '00000000-0000-7000-8000-000000000001', null, 1500, 0, -150, -28, -1322, 0),
    ('paid', 'oilmill', 'EUR', '00000000-0000-7000-8000-000000000002', null, -5000, 0, 500, 95, 4405, 0);
-- A gift card paid a third order, whose seller's part was cancelled before the first booking. So only the shop's part has one.
insert into shop_order (id, shopper_id, total_amount, currency, delivery_address, price, placed_at, recorded_at, version)
values ('00000000-0000-7000-8000-000000000004', gen_random_uuid(), 3000, 'EUR', '{}',
        '{"quote": {"to_pay": 0, "parts": [{"total": 1000}, {"seller": "oilmill", "total": 2000}]}}', now(), now() - interval '1 hour', 2);
insert into order_item (order_id, position, sku, title, quantity, unit_amount) values
    ('00000000-0000-7000-8000-000000000004', 1, 'CUP', 'Cup', 1, 1000),
    ('00000000-0000-7000-8000-000000000004', 2, 'seller:oilmill:OIL', 'Oil', 1, 2000),
    ('00000000-0000-7000-8000-000000000004', -1, 'giftcard:b', '', 3000, 0);
insert into order_transition (order_id, version, change, status, actor) values ('00000000-0000-7000-8000-000000000004', 2,
    '{"kind": "cancelled_in_part", "lines": [{"sku": "seller:oilmill:OIL", "quantity": 1}], "refund": 2000}', 'placed', 'staff');
insert into order_effect (id, order_id, version, kind, body)
values (gen_random_uuid(), '00000000-0000-7000-8000-000000000004', 2, 'restock', '{"sku": "giftcard:b", "quantity": 2000}');
insert into booking (kind, seller, currency, order_id, version, gift_cards, shop) values ('paid', '', 'EUR', '00000000-0000-7000-8000-000000000004', 2, -1000, 1000);

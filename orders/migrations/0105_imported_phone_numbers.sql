-- `contact` has the phone number only if the order has no email address.
create index imported_order_by_phone_number on imported_order ((content #>> '{customer,phone_number}'));

-- It guarded against releases up to 2eb37e8e, which no longer run on this schema.
drop trigger check_pay_back on order_transition;
drop function check_pay_back();

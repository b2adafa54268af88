-- Which e-mails the merchant wants. Without a row, all of them.
create table merchant_notifications (
    is_only boolean primary key default true check (is_only),
    new_order boolean not null,
    cancellation boolean not null,
    return_request boolean not null
);

-- It spared the relays of releases up to 2eb37e8e, which no longer run on this schema.
-- This has its own transaction, because a migration that locks two tables can deadlock with a change of an order.
drop trigger withhold_update on outbox;
drop function withhold_update();

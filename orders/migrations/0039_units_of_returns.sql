-- The versions of an order's return requests that still wait for units. It follows `Life::apply`: a unit that comes back goes to the oldest request that
-- expects its SKU, and a withdrawal takes units out of requests that the shop could decline.
create function open_returns(of_order uuid) returns setof integer language plpgsql stable as $$
declare
    step record;
    sku text;
    -- Units that the shopper has.
    held bigint;
    -- One element for each request that names the SKU.
    versions integer[];
    numbers integer[];
    withdrawals boolean[];
    expected bigint[];
    -- Units that requests no longer expect after this step.
    settled bigint;
    taken bigint;
begin
    for sku in
        select distinct line ->> 'sku' from order_transition, jsonb_array_elements(change -> 'lines') line
        where order_id = of_order and change ->> 'kind' = 'return_requested'
    loop
        held := 0;
        versions := '{}';
        numbers := '{}';
        withdrawals := '{}';
        expected := '{}';
        for step in
            select version, change ->> 'kind' as kind, (change ->> 'number')::integer as number,
                coalesce((change ->> 'is_withdrawal')::boolean, false) as is_withdrawal,
                (select coalesce(sum((line ->> 'quantity')::bigint), 0) from jsonb_array_elements(change -> 'lines') line where line ->> 'sku' = sku) as units
            from order_transition
            where order_id = of_order and change ->> 'kind' in ('shipped', 'handed_over', 'provided', 'return_requested', 'return_declined', 'returned')
            order by version
        loop
            settled := 0;
            if step.kind in ('shipped', 'handed_over', 'provided') then
                held := held + step.units;
            elsif step.kind = 'returned' then
                held := held - step.units;
                settled := step.units;
            elsif step.is_withdrawal then
                settled := greatest(0, step.units - greatest(0, held - (select coalesce(sum(units), 0) from unnest(expected) units)));
            end if;
            for nth in 1 .. cardinality(versions) loop
                if step.kind = 'return_declined' and numbers[nth] = step.number then
                    expected[nth] := 0;
                elsif not (step.is_withdrawal and withdrawals[nth]) then
                    taken := least(expected[nth], settled);
                    expected[nth] := expected[nth] - taken;
                    settled := settled - taken;
                end if;
            end loop;
            if step.kind = 'return_requested' then
                versions := versions || step.version;
                numbers := numbers || step.number;
                withdrawals := withdrawals || step.is_withdrawal;
                expected := expected || step.units::bigint;
            end if;
        end loop;
        return query select request.version from unnest(versions, expected) request (version, units) where request.units > 0;
    end loop;
end $$;

create or replace function note_open_returns() returns trigger language plpgsql as $$
begin
    delete from open_return where order_id = new.order_id;
    insert into open_return (order_id, version, at)
    select order_id, version, at from order_transition where order_id = new.order_id and version = any(array(select open_returns(new.order_id)));
    return null;
end $$;
drop function is_open_return;

-- The lists leave out older requests.
delete from open_return;
insert into open_return (order_id, version, at)
select order_id, version, at from order_transition
where change ->> 'kind' = 'return_requested' and at > now() - interval '90 days' and version = any(array(select open_returns(order_id)));

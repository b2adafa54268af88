-- A number from 0 to 1 that depends only on its arguments, so that two runs create the same shop.
create function pg_temp.chance(nth bigint, purpose bigint) returns float8 language sql immutable
    return (hashint8extended(nth, purpose) & 2147483647)::float8 / 2147483648;

-- The first choices are more common, as they are among real names.
create function pg_temp.pick(choices text[], chance float8) returns text language sql immutable
    return choices[1 + floor(cardinality(choices) * chance ^ 1.5)::int];

-- One of ten people gives a phone number instead of an e-mail address.
create function pg_temp.person(nth bigint) returns table (id uuid, name text, way text, address text) language sql immutable as $$
    select md5('person ' || nth)::uuid, given || ' ' || family,
        case when nth % 10 = 0 then 'phone_number' else 'email' end,
        case when nth % 10 = 0 then '+49151' || 20000000 + nth else lower(given || '.' || family) || nth || '@example.org' end
    from (select
        pg_temp.pick('{Anna,Lukas,Maria,Jonas,Sofia,Noah,Lena,Omar,Emily,Jules,Hana,Felix,Mira,Paul,Ida,David,Clara,Emil,Nora,Ben,Greta,Ivan,Julia,Karl,
                       Laura,Milan,Nina,Oskar,Petra,Rafael,Sara,Theo,Ulla,Victor,Wanda,Yusuf,Zoe,Amara,Bruno,Chiara}', pg_temp.chance(nth, 1)) as given,
        pg_temp.pick('{Stein,Berg,Wald,Linden,Eichen,Rosen,Hoch,Neu,Alt,Gold,Silber,Winter,Sommer,Falken,Hirsch,Wolf,Kirch,Muehl,Brand,Sand,Moos,Tannen,
                       Birken,Buch,Erlen,Hasel,Kron,Licht,Morgen,Nord,Ost,Rot,Schwarz,Weiss,Gruen,Blau,Eisen,Kupfer,Salz,Wein}', pg_temp.chance(nth, 2))
            || pg_temp.pick('{mann,er,bach,berg,feld,haus,hof,dorf,thal,burg,heim,brunn,meier,bauer,schmidt,hardt,stedt,ing,au,see,horst,kamp,rode,wald,
                              egg}', pg_temp.chance(nth, 3)) as family
        offset 0) names
$$;

-- An id that begins with its time, like those that the shop makes.
create function pg_temp.id_at(at timestamptz, name text) returns uuid language sql immutable
    return (lpad(to_hex((date_part('epoch', at at time zone 'UTC') * 1000)::bigint), 12, '0') || '7' || right(md5(name), 19))::uuid;

-- The orders are spread over the 400 days before the shop was filled.
create function pg_temp.age_of(nth bigint, total bigint) returns interval language sql immutable
    return interval '9600 hours' * ((total - nth)::float8 / total);

create function pg_temp.buyer_of(nth bigint, people bigint) returns bigint language sql immutable
    return 1 + floor(people * pg_temp.chance(nth, 4))::bigint;

-- Findings of `chaos audit` that an operator has accepted.
create table accepted_finding (
    -- KIND:SUBJECT
    name text primary key,
    reason text not null,
    accepted_at timestamptz not null default now()
);

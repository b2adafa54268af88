-- Staff tell their passkeys apart, so that they can remove a lost one.
alter table staff_passkey
    add column id uuid not null default gen_random_uuid(),
    add column device text not null default '';

-- The invitation of an owner who was locked out. While it waits, a start of the shop invites no new owner.
alter table staff_invitation add column is_recovery boolean not null default false;

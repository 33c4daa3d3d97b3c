-- Run once by an administrator of the ledger's database.
do $$ begin
  create role shop login password 'shop' in role escapement_app, escapement_dispatcher;
exception when duplicate_object then null; -- all databases of a server share the roles
end $$;
create schema authorization shop;
select escapement.grant_source('shop', '/shop');
select escapement.grant_kind('shop', 'booking.*');

select escapement.define_kind('booking.close');

-- The hotel promises that a call with the same idempotency key is done once.
select escapement.define_channel('hotel', 'IDEMPOTENT', interval '5 seconds');
select escapement.define_kind('booking.tell', p_channels => array['hotel']);

-- The hotel promises that a call with the same idempotency key is done once.
select escapement.define_channel('hotel', 'IDEMPOTENT', interval '5 seconds');

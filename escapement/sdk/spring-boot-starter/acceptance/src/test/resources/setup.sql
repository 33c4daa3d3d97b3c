select escapement.setup_application('shop', 'shop');
-- For the handlers that implement TransactionalHandler.
select escapement.define_kind('shop.legacy', p_queue => 'shop', p_backoff_base => '100 ms');
select escapement.define_kind('shop.killed-legacy', p_queue => 'killed', p_backoff_base => '100 ms',
  p_lease => '5 s');
select escapement.setup_application('invoicing', 'invoicing');

select escapement.set_limits(5000);
select escapement.set_tenant('vip', 7, p_reserved_tasks => 3);
select escapement.define_channel('other', 'OPAQUE', interval '1 second');
select escapement.define_kind('other.here', 'shop-front');
select escapement.define_kind('other.call', 'shop-front', p_channels => array['other']);
select escapement.define_kind('other.elsewhere');
select escapement.define_kafka_channel('kafka', '{shop.paid}', 'shop-front');

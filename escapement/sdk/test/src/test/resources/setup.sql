select escapement.define_kind('kit.test');

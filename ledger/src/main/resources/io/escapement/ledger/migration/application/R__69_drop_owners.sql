drop function if exists escapement.require_own_key_group, escapement.denied_kinds,
  escapement.covers_source;

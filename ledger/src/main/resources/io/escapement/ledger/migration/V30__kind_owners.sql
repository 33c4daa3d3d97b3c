-- See keys/R__key_names.sql. A null key_space is the name of the kind's group.
alter table escapement.kind add column key_space text, add column former_key_spaces text[],
  -- Only of a Kafka channel's kind: the topics that it may write; see define_kafka_channel().
  add column topics text[],
  -- Whether the outcome "done" has the result. Nullable, because earlier versions of store_kind() store null.
  add column publish_result boolean default false;
-- The application whose default this grant is. Null if an operator has named the pattern.
alter table escapement.kind_grant add column source text;
create index kind_grant_reduced on escapement.kind_grant (login) where not (may_enqueue and may_claim);
-- Whether the next declaration may take the kind over.
alter table escapement.kind_declaration add column released boolean not null default false;

update escapement.kind_grant g set source = a.source from escapement.application_login a
where a.login = g.login and g.may_enqueue = g.may_claim
  and (g.pattern = substr(a.source, 2) || '.*'
       or (g.pattern, a.source) in (select kind, source from escapement.kind_declaration))
  and not exists (select from escapement.operator_action o
                  where o.action = 'grant_kind' and o.target = g.login || '|' || g.pattern
                    and coalesce(o.reason, '') !~ '^(setup_application$|declared by )');

-- A login may still request the kinds of others that its default covered, and run those that it runs.
insert into escapement.kind_grant
select g.login, d.kind, true, exists (
    select from escapement.process p
    where (k.name = any(p.kinds) or array_remove(k.channels, 'local') && p.channels) and pg_has_role(
      to_regrole(quote_ident(p.login)), to_regrole(quote_ident(g.login)), 'member')), true
from escapement.kind_grant g, escapement.kind_declaration d join escapement.kind k on k.name = d.kind
where g.may_claim and g.pattern = split_part(d.kind, '.', 1) || '.*' and strpos(d.kind, '.') > 0
  and not starts_with(d.source || '/', g.source || '/')
  and (g.login, d.source) not in (table escapement.application_login)
on conflict do nothing;

-- The audit log names the groups that operators have set. A declared kind may have had the default.
update escapement.kind k set former_key_spaces = array(
  select distinct coalesce(substring(o.result, ', group (.*?)(?:, longest wait .*)?$'), k.name)
  from escapement.operator_action o
  where o.target = k.name and (o.action = 'set_key_mode' or o.action = 'declare_kind'
    and o.result = 'CHANGED' and not exists (select from escapement.kind where key_group = k.name)));

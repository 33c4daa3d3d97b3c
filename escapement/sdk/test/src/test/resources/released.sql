create role old login in role escapement_app, escapement_dispatcher;
create schema authorization old create table closed (booking int);
select escapement.grant_source('old', '/old');
select escapement.define_kind('old.close');

-- The channels that applications have declared; see R__34_channel_declarations.sql. A channel
-- without a row here is an operator's.
create table escapement.channel_declaration (
  channel    text primary key,
  -- Of the application. Null after reset_channel(), until the channel is declared.
  source     text,
  -- The columns of the table channel that an operator has set since.
  overridden text[] not null default '{}'
);

select escapement.setup_application('newsletter', 'secret');
create table newsletter.subscriber (address text primary key, active boolean not null);
alter table newsletter.subscriber owner to newsletter;

-- The seller for whom a colleague or an API key works. Null for those of the shop itself.
alter table staff add column seller text;
alter table api_key add column seller text;

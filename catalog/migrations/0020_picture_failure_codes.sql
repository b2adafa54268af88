-- `failure` with its code and parameters, for translation. Older services change only `failure`, so it counts only while its text is the same.
alter table picture_copy add column failure_message jsonb;

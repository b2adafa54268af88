-- Thousands of words begin with each letter, and the index would read the products of all of them. So it also has each first letter as a word.
create function with_initials(words tsvector) returns tsvector language sql immutable parallel safe cost 1000
    return array_to_tsvector(tsvector_to_array(words) || array(select left(word, 1) from unnest(tsvector_to_array(words)) word));
create index product_by_beginning on product using gin (with_initials(words));
drop index product_by_word;

-- Staff name tags in any case.
create index product_by_tag on product using gin ((lower(content ->> 'tags')::jsonb));

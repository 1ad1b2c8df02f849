-- Erases a learner's unsent, rejected and kept events. Enter the bare email address, the id, or both.
-- Finds only rows from AddAsync or TypedEvent.Create. If you insert other rows, use "webhook outbox erase" instead.
-- Prefer the id: an address matches only with the service's spelling of apostrophes and accents.
-- Each payload is cut off after the learner's fields, because a very large one is stored truncated.
-- A typed event can end with its user, so ,"data": first replaces its last brace.
CREATE OR REPLACE FUNCTION pg_temp.is_learner(payload bytea) RETURNS boolean LANGUAGE sql AS $$
  SELECT lower(trim(fields #>> '{user,email}')) = lower(nullif(trim(email), ''))
      OR trim(fields #>> '{user,id}') = nullif(trim(id), '')
  FROM (SELECT 'ann@example.com' AS email, '' AS id) learner,
    encode(payload, 'escape') escaped,
    concat(left(escaped, -1), CASE WHEN escaped LIKE '{"type":"%' THEN ',"data":' END) whole,
    split_part(split_part(split_part(whole, ',"custom_fields":{', 1), '},"lesson":{', 1), '},"data":', 1) head,
    CAST(CASE WHEN head <> whole AND strpos(head, '","data":') = 0
      THEN replace(convert_from(decode(head, 'escape'), 'UTF8'), '\u0000', '\u0020') || '}}' END AS json) fields
$$;

-- Makes the script fail if row-level security would hide rows from this user.
SET row_security = off;

DELETE FROM lesson_outbox WHERE pg_temp.is_learner(payload);

-- Skip this statement only if the table does not exist.
DELETE FROM lesson_outbox_kept WHERE pg_temp.is_learner(payload);

RESET row_security;

-- Erases a learner's unsent, rejected and kept events. Enter the bare email address, the id, or both.
-- Finds only rows from AddAsync or TypedEvent.Create. If you insert other rows, use "webhook outbox erase" instead.
-- Prefer the id: an address matches only with the service's spelling of apostrophes and accents.
-- Each payload is cut off after the learner's fields, because a very large one is stored truncated.
-- A typed event can end with its user, so ,"data": first replaces its last brace.
-- SQLite ignores the case of ASCII letters only.
DROP TABLE IF EXISTS temp.learner;
CREATE TEMP TABLE learner AS SELECT 'ann@example.com' AS email, '' AS id;

DELETE FROM lesson_outbox WHERE EXISTS (
  SELECT 1 FROM temp.learner, (
    SELECT substr(json, 1, instr(replace(replace(json, ',"custom_fields":{', '},"data":'), '},"lesson":{', '},"data":'),
      '},"data":') - 1) || '}}' AS fields
    FROM (SELECT CAST(substr(payload, 1, length(payload) - 1) AS text) || ',"data":' AS json))
  WHERE CASE WHEN json_valid(fields) THEN
    lower(trim(json_extract(fields, '$.user.email'))) = lower(nullif(trim(learner.email), ''))
    OR trim(json_extract(fields, '$.user.id')) = nullif(trim(learner.id), '') END);

-- Skip this statement only if the table does not exist.
DELETE FROM lesson_outbox_kept WHERE EXISTS (
  SELECT 1 FROM temp.learner, (
    SELECT substr(json, 1, instr(replace(replace(json, ',"custom_fields":{', '},"data":'), '},"lesson":{', '},"data":'),
      '},"data":') - 1) || '}}' AS fields
    FROM (SELECT CAST(substr(payload, 1, length(payload) - 1) AS text) || ',"data":' AS json))
  WHERE CASE WHEN json_valid(fields) THEN
    lower(trim(json_extract(fields, '$.user.email'))) = lower(nullif(trim(learner.email), ''))
    OR trim(json_extract(fields, '$.user.id')) = nullif(trim(learner.id), '') END);

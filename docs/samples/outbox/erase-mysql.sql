-- Erases a learner's unsent, rejected and kept events. Enter the bare email address, the id, or both.
-- Finds only rows from AddAsync or TypedEvent.Create. If you insert other rows, use "webhook outbox erase" instead.
-- Prefer the id: an address matches only with the service's spelling of apostrophes and accents.
-- Each payload is cut off after the learner's fields, because a very large one is stored truncated.
-- A typed event can end with its user, so ,"data": first replaces its last brace.
-- Write any backslash in the address or id twice. The statements can wait for open transactions that have added events.
SET NAMES utf8mb4;
SET @email = 'ann@example.com', @id = '';
SET @email = CAST(LOWER(NULLIF(TRIM(@email), '')) AS BINARY), @id = CAST(NULLIF(TRIM(@id), '') AS BINARY);

-- Keeps the statements from blocking the service's inserts.
SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED;

DELETE FROM lesson_outbox WHERE CASE WHEN NOT INSTR(SUBSTRING_INDEX(payload, '"user":{', 1), '","data":')
  AND (INSTR(payload, ',"custom_fields":{') OR INSTR(payload, '},"lesson":{') OR INSTR(payload, '},"data":')
    OR payload LIKE '{"type":"%}}') THEN
  @email = CAST(LOWER(TRIM(JSON_UNQUOTE(JSON_EXTRACT(CONVERT(CONCAT(
    SUBSTRING_INDEX(SUBSTRING_INDEX(SUBSTRING_INDEX(CONCAT(LEFT(payload, LENGTH(payload) - 1), ',"data":'),
      ',"custom_fields":{', 1), '},"lesson":{', 1), '},"data":', 1), '}}') USING utf8mb4),
    '$.user.email')))) AS BINARY)
  OR @id = CAST(TRIM(JSON_UNQUOTE(JSON_EXTRACT(CONVERT(CONCAT(
    SUBSTRING_INDEX(SUBSTRING_INDEX(SUBSTRING_INDEX(CONCAT(LEFT(payload, LENGTH(payload) - 1), ',"data":'),
      ',"custom_fields":{', 1), '},"lesson":{', 1), '},"data":', 1), '}}') USING utf8mb4),
    '$.user.id'))) AS BINARY) END;

-- Skip this statement only if the table does not exist.
DELETE FROM lesson_outbox_kept WHERE CASE WHEN NOT INSTR(SUBSTRING_INDEX(payload, '"user":{', 1), '","data":')
  AND (INSTR(payload, ',"custom_fields":{') OR INSTR(payload, '},"lesson":{') OR INSTR(payload, '},"data":')
    OR payload LIKE '{"type":"%}}') THEN
  @email = CAST(LOWER(TRIM(JSON_UNQUOTE(JSON_EXTRACT(CONVERT(CONCAT(
    SUBSTRING_INDEX(SUBSTRING_INDEX(SUBSTRING_INDEX(CONCAT(LEFT(payload, LENGTH(payload) - 1), ',"data":'),
      ',"custom_fields":{', 1), '},"lesson":{', 1), '},"data":', 1), '}}') USING utf8mb4),
    '$.user.email')))) AS BINARY)
  OR @id = CAST(TRIM(JSON_UNQUOTE(JSON_EXTRACT(CONVERT(CONCAT(
    SUBSTRING_INDEX(SUBSTRING_INDEX(SUBSTRING_INDEX(CONCAT(LEFT(payload, LENGTH(payload) - 1), ',"data":'),
      ',"custom_fields":{', 1), '},"lesson":{', 1), '},"data":', 1), '}}') USING utf8mb4),
    '$.user.id'))) AS BINARY) END;

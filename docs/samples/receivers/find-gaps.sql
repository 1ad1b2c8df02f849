-- Returns one row per gap. Pass the highest webhook-complete-until as the parameter.
-- To skip numbers that you have already checked, replace both zeros with the highest of them.
-- This also keeps the query fast on a large table.
WITH received AS (
  SELECT number FROM events WHERE number > 0 AND number <= :until
  UNION SELECT 0
  UNION SELECT :until + 1
), pairs AS (
  SELECT number, LEAD(number) OVER (ORDER BY number) AS next_number FROM received
)
SELECT number + 1 AS first_missing, next_number - 1 AS last_missing
FROM pairs WHERE next_number > number + 1;

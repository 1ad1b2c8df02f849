-- Resends kept events. Fails if row-level security would hide rows from this user.
SET row_security = off;
INSERT INTO lesson_outbox (id, subscription_id, event_id, payload, trace_parent)
SELECT id, subscription_id, event_id, payload, trace_parent FROM lesson_outbox_kept
WHERE received_at >= '2026-03-01 01:50:00+00'::timestamptz
  AND accepted -- for recreated subscriptions, instead: AND subscription_id IN ('customer-7', 'customer-8')
ON CONFLICT DO NOTHING;
RESET row_security;

CREATE TABLE IF NOT EXISTS lesson_outbox (
  id integer PRIMARY KEY AUTOINCREMENT,
  subscription_id text NOT NULL,
  event_id text NOT NULL,
  payload blob NOT NULL,
  trace_parent text,
  reason text,
  expires_at text
);
CREATE INDEX IF NOT EXISTS lesson_outbox_waiting ON lesson_outbox (id, subscription_id) WHERE expires_at IS NULL;

-- Holds accepted events, so that the outbox can resend them after a restore of the cluster.
CREATE TABLE IF NOT EXISTS lesson_outbox_kept (
  id integer PRIMARY KEY,
  subscription_id text NOT NULL,
  event_id text NOT NULL,
  payload blob NOT NULL,
  trace_parent text,
  accepted integer NOT NULL,
  received_at text NOT NULL
);
CREATE INDEX IF NOT EXISTS lesson_outbox_kept_received ON lesson_outbox_kept (received_at);

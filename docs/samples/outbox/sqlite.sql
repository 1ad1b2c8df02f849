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

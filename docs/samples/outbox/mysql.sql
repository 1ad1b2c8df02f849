CREATE TABLE IF NOT EXISTS lesson_outbox (
  id bigint NOT NULL AUTO_INCREMENT PRIMARY KEY,
  subscription_id varchar(128) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  event_id varchar(128) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  payload mediumblob NOT NULL,
  trace_parent varchar(55) CHARACTER SET ascii,
  reason text CHARACTER SET ascii,
  expires_at datetime,
  INDEX lesson_outbox_waiting (expires_at, id, subscription_id)
);

-- Holds accepted events, so that the outbox can resend them after a restore of the cluster.
CREATE TABLE IF NOT EXISTS lesson_outbox_kept (
  id bigint NOT NULL PRIMARY KEY,
  subscription_id varchar(128) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  event_id varchar(128) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  payload mediumblob NOT NULL,
  trace_parent varchar(55) CHARACTER SET ascii,
  accepted boolean NOT NULL,
  received_at datetime(3) NOT NULL,
  INDEX lesson_outbox_kept_received (received_at)
);

-- Insert one row per request, unless it is a test or the row already exists. For a duplicate, body can be NULL.
-- Ids are case-sensitive. On MySQL and MariaDB, add COLLATE ascii_bin after VARCHAR(128).
CREATE TABLE events (id VARCHAR(128) NOT NULL, number BIGINT NOT NULL, body TEXT, PRIMARY KEY (id, number));
CREATE INDEX events_by_number ON events (number);

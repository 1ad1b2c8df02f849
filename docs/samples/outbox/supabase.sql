-- Closes the outbox to Supabase's API roles, and opens it to a user named relay. Run it as the tables' owner.
REVOKE ALL ON lesson_outbox, lesson_outbox_kept FROM anon, authenticated;
ALTER TABLE lesson_outbox ENABLE ROW LEVEL SECURITY;
ALTER TABLE lesson_outbox_kept ENABLE ROW LEVEL SECURITY;

GRANT SELECT, INSERT, UPDATE, DELETE ON lesson_outbox, lesson_outbox_kept TO relay;
CREATE POLICY relay ON lesson_outbox FOR ALL TO relay USING (true);
CREATE POLICY relay ON lesson_outbox_kept FOR ALL TO relay USING (true);

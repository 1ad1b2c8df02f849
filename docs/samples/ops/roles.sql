-- Run once as an administrator, in the nodes' database. Choose your own passwords.
-- webhook_owner runs "webhook database migrate"; nodes connect as webhook_app.
CREATE ROLE webhook_owner LOGIN PASSWORD 'first-secret';
CREATE ROLE webhook_app LOGIN PASSWORD 'second-secret';
GRANT USAGE, CREATE ON SCHEMA public TO webhook_owner;
GRANT USAGE ON SCHEMA public TO webhook_app;
ALTER DEFAULT PRIVILEGES FOR ROLE webhook_owner IN SCHEMA public GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO webhook_app;
ALTER DEFAULT PRIVILEGES FOR ROLE webhook_owner IN SCHEMA public GRANT USAGE ON SEQUENCES TO webhook_app;

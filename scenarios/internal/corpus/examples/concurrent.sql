-- Statements for concurrent sessions on any table. Their results are not compared. guest becomes the name of a new role.
CREATE TABLE host (n1 int, n2 int, s1 text)
INSERT INTO host (n1, n2, s1) VALUES (1, 2, 'a')
SELECT * FROM host FOR UPDATE
SELECT * FROM host WHERE n1 > 1 FOR SHARE NOWAIT
SELECT * FROM host FOR NO KEY UPDATE SKIP LOCKED
EXPLAIN ANALYZE SELECT * FROM host a JOIN host b USING (n1) FOR UPDATE OF a FOR KEY SHARE OF b
LOCK host
LOCK host IN SHARE MODE
LOCK host IN ROW EXCLUSIVE MODE NOWAIT
TRUNCATE host CASCADE
UPDATE host SET n1 = n1 + 1
UPDATE host SET n1 = n2, n2 = n1
DELETE FROM host WHERE n1 > 2
INSERT INTO host TABLE host
CREATE INDEX CONCURRENTLY ON host (n1)
CREATE UNIQUE INDEX CONCURRENTLY ON host (n1)
CREATE UNIQUE INDEX CONCURRENTLY single ON host (s1) INCLUDE (n2)
CREATE INDEX CONCURRENTLY single ON host (n2)
DROP INDEX CONCURRENTLY IF EXISTS single
REINDEX TABLE CONCURRENTLY host
ALTER TABLE host ADD UNIQUE (n2)
ALTER TABLE host ADD PRIMARY KEY (n1)
ALTER TABLE host ALTER n2 TYPE numeric
ALTER TABLE host ADD COLUMN drawn float8 DEFAULT random()
ALTER TABLE host RENAME TO single
CREATE TABLE single AS TABLE host
CREATE TABLE referrer (parent int PRIMARY KEY REFERENCES host DEFERRABLE INITIALLY DEFERRED)
CREATE VIEW single AS SELECT n1, n2 FROM host
CREATE MATERIALIZED VIEW stored AS SELECT n1 FROM host
CREATE SEQUENCE single OWNED BY host.n1
CREATE SCHEMA single
CREATE TYPE single AS ENUM ('a')
CREATE OR REPLACE FUNCTION single(int) RETURNS bigint LANGUAGE sql BEGIN ATOMIC SELECT count(*) FROM host; END
DO $$ BEGIN CREATE OR REPLACE FUNCTION valid(anyelement) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT true'; ALTER TABLE host ADD CHECK (valid(n1)); END $$
DROP FUNCTION IF EXISTS valid CASCADE
DROP TABLE host CASCADE
DO $$ BEGIN CREATE ROLE guest; GRANT SELECT ON host TO guest; END $$
DO $$ BEGIN REVOKE ALL ON host FROM guest; DROP ROLE guest; END $$
GRANT UPDATE (n1) ON host TO PUBLIC
COMMENT ON TABLE host IS 'contended'
ANALYZE host
SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()
SELECT count(pg_terminate_backend(pid, 100)) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()
SELECT pid, pg_blocking_pids(pid), pg_isolation_test_session_is_blocked(pid, ARRAY[pg_backend_pid()]) FROM pg_stat_activity
SELECT locktype, relation::regclass, mode, granted, txid_current() FROM pg_locks
INSERT INTO host SELECT * FROM host LIMIT 1 ON CONFLICT DO NOTHING
ALTER TABLE host ADD EXCLUDE (n1 WITH =)
CREATE TABLE single (k serial)
CREATE DOMAIN single AS int
CREATE TABLE user_of_single (k single)
DROP TYPE IF EXISTS single CASCADE
DO $$ BEGIN CREATE ROLE guest; EXCEPTION WHEN duplicate_object THEN ALTER ROLE guest LOGIN; END $$
SELECT txid_current(), txid_current_snapshot(), txid_status(txid_current() - 1)
SELECT pg_cancel_backend(1)

CREATE ROLE amy; CREATE ROLE grp; CREATE ROLE shy NOINHERIT IN ROLE grp; CREATE ROLE hr CREATEROLE; CREATE ROLE boss SUPERUSER
CREATE SCHEMA closed; CREATE TABLE closed.t AS SELECT 1 AS a; CREATE VIEW through AS TABLE closed.t; GRANT SELECT ON closed.t, through TO amy
CREATE TABLE of_group (a int); GRANT SELECT ON of_group TO grp; CREATE TABLE shared (a int); GRANT ALL ON shared TO amy
CREATE TABLE private (a int); CREATE TABLE readable (a int); GRANT SELECT ON readable TO amy WITH GRANT OPTION; GRANT CREATE ON SCHEMA public TO amy
SET ROLE shy; TABLE of_group
  => error 42501
SET ROLE boss; TABLE private
  => a:
SET ROLE hr; ALTER ROLE boss SET search_path = closed
  => error 42501
SET ROLE hr; DROP ROLE boss
  => error 42501
SET ROLE amy
TABLE closed.t
  => error 42501
TABLE through
  => a: 1
CREATE TABLE alike (LIKE private)
  => error 42501
ALTER TABLE shared ADD b int
  => error 42501
DROP TABLE shared
  => error 42501
SET dialect = cockroachdb; DROP TABLE shared
  != error 42501
CREATE SEQUENCE s OWNED BY readable.a
  => error 55000
CREATE TABLE whole (k int) PARTITION BY LIST (k); RESET ROLE; CREATE TABLE closed.part PARTITION OF whole DEFAULT; SET ROLE amy
CREATE INDEX ON whole (k)
  => error 42501
RESET ROLE; GRANT CREATE ON SCHEMA closed TO amy; SET ROLE amy; CREATE TABLE closed.plain (k int)
CREATE TABLE closed.keyed (k int PRIMARY KEY)
  => error 42501
RESET ROLE; ALTER ROLE amy REPLICATION; SET ROLE amy; ALTER ROLE amy PASSWORD NULL
  => error 42501
-- An owner can give up privileges.
CREATE TABLE journal (a int); REVOKE DELETE ON journal FROM amy
DELETE FROM journal
  => error 42501
-- What a role has passed on, and its views, depend on its own privileges.
GRANT SELECT ON readable TO hr; CREATE VIEW copied AS TABLE readable; RESET ROLE
SELECT relacl FROM pg_class WHERE relname IN ('journal', 'readable') ORDER BY relname
  => relacl: {amy=arwDxt/amy}; {root=arwdDxt/root,amy=r*/root,hr=r/amy}
REVOKE SELECT ON readable FROM amy
  => error 2BP01
REVOKE SELECT ON readable FROM amy CASCADE; SELECT has_table_privilege('hr', 'readable', 'SELECT')
  => has_table_privilege: f
SET ROLE amy; TABLE copied
  => error 42501
-- These need no privilege on the sequence, schema or function that they use.
CREATE TABLE numbered (id int GENERATED ALWAYS AS IDENTITY); GRANT ALL ON numbered TO amy; SET LOCAL ROLE amy; INSERT INTO numbered DEFAULT VALUES
SET ROLE amy; SELECT nextval('numbered_id_seq')
  => error 42501
CREATE FUNCTION first() RETURNS int RETURN (TABLE closed.t); SET LOCAL ROLE amy; SELECT first()
  => first: 1
CREATE FUNCTION twice(int) RETURNS int IMMUTABLE RETURN $1 * 2; REVOKE ALL ON FUNCTION twice FROM public; CREATE INDEX ON numbered (twice(id)); SET LOCAL ROLE amy; DELETE FROM numbered
SET LOCAL ROLE amy; CREATE COLLATION own FROM "C"; DROP COLLATION own
-- The functions of an index run as the table's owner, whoever builds it. Others run as the user.
CREATE FUNCTION fails_as(int8, text) RETURNS int8 IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 / (current_user <> $2)::int; END'
CREATE FUNCTION caller() RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN current_user; END'
CREATE OPERATOR % (FUNCTION = fails_as, LEFTARG = int8, RIGHTARG = text)
CREATE TABLE hers (k int8 PRIMARY KEY, n int4); INSERT INTO hers VALUES (1, 1); ALTER TABLE hers OWNER TO amy
CREATE INDEX ON hers ((k % 'amy'::text))
  => error 22012
CREATE INDEX ON hers (k) WHERE fails_as(k, 'amy') > 0
  => error 22012
CREATE INDEX ON hers (fails_as(k, 'other'))
SELECT 1; CREATE INDEX ON hers (n) WHERE fails_as(k, 'other') > 0
ALTER TABLE hers ADD who text DEFAULT caller()
SELECT 1; ALTER TABLE hers ALTER n TYPE text USING caller()
ALTER TABLE hers ADD CHECK (k > 0)
SELECT n, who FROM hers
  => n|who: root|root
-- A foreign key needs its tables' owners to have USAGE on their schemas.
CREATE SCHEMA apart; CREATE TABLE apart.parent (k int PRIMARY KEY); INSERT INTO apart.parent VALUES (1); CREATE TABLE kid (k int REFERENCES apart.parent); ALTER TABLE apart.parent OWNER TO amy
INSERT INTO kid VALUES (1)
  => error 42501
DELETE FROM apart.parent
  => error 42501
UPDATE apart.parent SET k = 2
  => error 42501
CREATE TABLE later AS SELECT 1 AS k; ALTER TABLE later OWNER TO hr; GRANT USAGE ON SCHEMA apart TO hr; GRANT REFERENCES ON apart.parent TO hr; REVOKE hr FROM amy
SET LOCAL ROLE hr; ALTER TABLE later ADD FOREIGN KEY (k) REFERENCES apart.parent
  => error 42501
GRANT USAGE ON SCHEMA apart TO amy; INSERT INTO kid VALUES (1)
-- An owner who forces policies on herself cannot validate a foreign key to hidden rows.
ALTER TABLE later OWNER TO amy; ALTER TABLE apart.parent ENABLE ROW LEVEL SECURITY; ALTER TABLE apart.parent FORCE ROW LEVEL SECURITY; SET ROLE amy
ALTER TABLE later ADD FOREIGN KEY (k) REFERENCES apart.parent
  => error 23503
ALTER TABLE later ADD CONSTRAINT unchecked FOREIGN KEY (k) REFERENCES apart.parent NOT VALID
ALTER TABLE later VALIDATE CONSTRAINT unchecked
  => error 23503
CREATE POLICY shown ON apart.parent USING (k = 1); ALTER TABLE later VALIDATE CONSTRAINT unchecked; RESET ROLE
-- The user needs USAGE on the schemas of the partitions that are validated.
CREATE SCHEMA parts; CREATE TABLE divided (k int) PARTITION BY LIST (k); CREATE TABLE parts.one PARTITION OF divided DEFAULT; ALTER TABLE divided OWNER TO amy; ALTER TABLE parts.one OWNER TO amy
SET LOCAL ROLE amy; ALTER TABLE divided ADD FOREIGN KEY (k) REFERENCES apart.parent
  => error 42501
GRANT USAGE ON SCHEMA parts TO amy; SET LOCAL ROLE amy; ALTER TABLE divided ADD FOREIGN KEY (k) REFERENCES apart.parent
-- Only an admin can undo an admin's setting.
SET LOCAL log_statement = 'all'; SET LOCAL ROLE amy; RESET log_statement
  => error 42501
-- CockroachDB's CREATE on a table does not lead to its rows.
SET dialect = cockroachdb; GRANT CREATE ON private TO amy; SET ROLE amy; ALTER TABLE private OWNER TO amy
  != error 42501
SET dialect = cockroachdb; GRANT CREATE ON private TO amy; SET ROLE amy; ALTER TABLE private ADD CHECK (a > 0)
  != error 42501
-- Options that would have no effect are refused.
ALTER ROLE amy VIEWACTIVITY
  != error 0A000
CREATE DATABASE d CONNECTION LIMIT 1
  != error 0A000
CREATE DATABASE d ALLOW_CONNECTIONS false
  != error 0A000

-- Operations on objects that the other scripts lack. Each paragraph stands alone.
CREATE TYPE mood AS ENUM ('sad')
CREATE TABLE feeling (m mood, s text DEFAULT 'glad')
BEGIN
ALTER TYPE mood ADD VALUE 'glad'
INSERT INTO feeling VALUES ('sad')
INSERT INTO feeling VALUES ('glad')
SELECT s::mood, ARRAY['sad']::text[]::mood[] FROM feeling
SELECT ('{' || s || '}')::mood[] FROM feeling
COMMIT
CREATE TYPE span AS RANGE (subtype = float8, subtype_diff = float8mi, multirange_type_name = spans)
CREATE TYPE span2 AS RANGE (subtype_diff = float8mi)
CREATE TYPE span3 AS RANGE (subtype = nothing)
SELECT span(1, 2.5) * span(2, 3), upper(span(1, 2))
CREATE TYPE pair AS (m mood, n int)
CREATE DOMAIN moody AS mood CHECK (VALUE <> 'glad'::mood)
ALTER TABLE feeling ADD CHECK (m <> 'glad'::public.mood)
ALTER TYPE mood RENAME TO temper
DROP TYPE temper
DROP TYPE temper CASCADE
SELECT ROW(1)::pair, * FROM feeling

SELECT lo_from_bytea(4711, 'abcdef'), lo_create(4712)
SELECT lo_get(4711, 1, 3), lo_put(4712, 2, 'a')
SELECT lo_create(4711)
BEGIN
SELECT lo_open(4711, 393216)
SELECT lowrite(0, 'xy'), lo_tell(0), loread(0, 2), lo_lseek(0, -1, 2), lo_lseek64(0, 5000, 0), lowrite(0, 'z'), lo_tell64(0)
SELECT lo_lseek(0, -9000, 1)
SELECT lo_lseek(0, 0, 3)
SELECT lo_truncate(0, 4), lo_close(0), lo_open(4711, 262144)
SELECT lowrite(0, 'a')
SELECT loread(7, 1)
SELECT lo_open(4711, 0)
COMMIT
BEGIN READ ONLY
SELECT lo_put(4711, 0, 'a')
SELECT lo_create(4713)
ROLLBACK
SELECT lo_get(4711), lo_unlink(4712)

CREATE ROLE keeper CREATEROLE CREATEDB CONNECTION LIMIT 3
CREATE ROLE heir IN ROLE keeper
CREATE ROLE outsider NOSUPERUSER
CREATE SCHEMA kept AUTHORIZATION keeper
CREATE SCHEMA IF NOT EXISTS kept
CREATE SCHEMA kept
CREATE SCHEMA pg_kept
GRANT heir TO outsider WITH ADMIN OPTION
REVOKE ADMIN OPTION FOR heir FROM outsider
CREATE TABLE kept.counted (k serial PRIMARY KEY, n int)
ALTER TABLE kept.counted OWNER TO keeper
GRANT SELECT (n) ON kept.counted TO outsider
SET ROLE keeper
ALTER TABLE kept.counted OWNER TO outsider
ALTER ROLE heir CREATEDB
ALTER ROLE heir BYPASSRLS
CREATE COLLATION kept.plain (provider = icu, locale = 'en')
CREATE COLLATION IF NOT EXISTS kept.plain (provider = icu, locale = 'en')
CREATE COLLATION kept.odd (provider = other, locale = 'en')
CREATE COLLATION kept.odd (provider = icu)
SET ROLE heir
ALTER TABLE kept.counted OWNER TO heir
ALTER COLLATION kept.plain OWNER TO heir
ALTER COLLATION kept.absent OWNER TO heir
ALTER SCHEMA kept OWNER TO heir
RESET ROLE
DROP COLLATION IF EXISTS kept.absent
CREATE SCHEMA moved
ALTER TABLE kept.counted SET SCHEMA moved
INSERT INTO moved.counted (n) VALUES (1) RETURNING n
ALTER TABLE moved.counted RENAME TO counted
ALTER SCHEMA moved RENAME TO kept
ALTER SCHEMA moved OWNER TO outsider

CREATE DATABASE spare TEMPLATE template0 LC_COLLATE 'C' LC_CTYPE 'C' CONNECTION LIMIT -1 ALLOW_CONNECTIONS true IS_TEMPLATE false
CREATE DATABASE extra LC_COLLATE 'C.UTF-8' LC_CTYPE 'C.UTF-8' CONNECTION LIMIT -1 ALLOW_CONNECTIONS true IS_TEMPLATE false OWNER root
CREATE DATABASE extra
CREATE DATABASE second
ALTER DATABASE second RENAME TO extra
ALTER DATABASE second OWNER TO root
DROP DATABASE extra

CREATE TABLE owner (k int PRIMARY KEY, u int CONSTRAINT one UNIQUE DEFERRABLE, c int CONSTRAINT positive CHECK (owner.c > 0), d int CHECK (public.owner.d > 0))
CREATE TABLE owned (k int CONSTRAINT refers REFERENCES owner DEFERRABLE INITIALLY DEFERRED, n int)
CREATE FUNCTION ignore() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$
CREATE CONSTRAINT TRIGGER watches AFTER INSERT ON owned FOR EACH ROW EXECUTE FUNCTION ignore()
BEGIN ISOLATION LEVEL READ COMMITTED
INSERT INTO owned VALUES (1, 1), (2, 2)
INSERT INTO owner VALUES (1, 1, 1, 1)
DELETE FROM owned WHERE k = 2
COMMIT
BEGIN ISOLATION LEVEL READ COMMITTED
INSERT INTO owned VALUES (3, 3)
COMMIT
COMMENT ON CONSTRAINT positive ON owner IS 'a check'
COMMENT ON CONSTRAINT one ON owner IS 'a key'
ALTER TABLE owner RENAME CONSTRAINT one TO positive
ALTER TABLE owner RENAME CONSTRAINT one TO single
ALTER TABLE owned RENAME CONSTRAINT refers TO points
ALTER TABLE owned RENAME CONSTRAINT watches TO observes
ALTER TABLE owner DROP CONSTRAINT single
CREATE POLICY open ON owned TO root USING (n IN (SELECT k FROM owner))
CREATE POLICY shut ON owned AS RESTRICTIVE USING (n > 0)
COMMENT ON POLICY open ON owned IS 'a policy'

CREATE TABLE ledger (k int NOT NULL, n int) PARTITION BY RANGE (k)
CREATE TABLE ledger1 PARTITION OF ledger FOR VALUES FROM (0) TO (10)
CREATE TABLE account (k int PRIMARY KEY)
ALTER TABLE ledger ADD CONSTRAINT booked FOREIGN KEY (k) REFERENCES account
ALTER TABLE ledger1 ALTER CONSTRAINT booked DEFERRABLE
ALTER TABLE ledger ALTER CONSTRAINT booked DEFERRABLE
ALTER TABLE ledger ADD CONSTRAINT small CHECK (n < 100) NOT VALID
ALTER TABLE ledger VALIDATE CONSTRAINT small
ALTER TABLE ONLY ledger ADD COLUMN note text
ALTER TABLE ONLY ledger ADD CHECK (n > 0)
ALTER TABLE ONLY ledger DROP COLUMN n
ALTER TABLE ONLY ledger DROP CONSTRAINT small
ALTER TABLE ONLY ledger ALTER n SET NOT NULL
ALTER TABLE ONLY ledger ALTER n SET DEFAULT 1
ALTER TABLE ONLY ledger ADD PRIMARY KEY (k, n)
ALTER TABLE ledger1 ALTER k DROP NOT NULL
ALTER TABLE ledger1 NO INHERIT ledger
ALTER TABLE ledger DETACH PARTITION account

CREATE TABLE guarded (k int)
CREATE VIEW shown AS SELECT * FROM guarded
CREATE SEQUENCE unlockable
CREATE ROLE locker
GRANT SELECT ON shown TO locker
GRANT INSERT ON guarded TO locker
BEGIN
LOCK shown IN ACCESS SHARE MODE
LOCK unlockable
SET ROLE locker
LOCK shown IN ACCESS SHARE MODE
LOCK guarded IN ROW EXCLUSIVE MODE
LOCK guarded
RESET ROLE
SET transaction_isolation = 'repeatable read'
COMMIT
CHECKPOINT
CREATE PUBLICATION feed WITH (publish = 'insert')
ALTER PUBLICATION feed SET (publish = 'delete')
ALTER PUBLICATION feed RENAME TO news
DROP PUBLICATION news

CREATE TABLE shape (p point, b box)
INSERT INTO shape VALUES ('(1,2)', '(0,0),(3,4)')
SELECT p[0], p[2], b[1], b[5] FROM shape
UPDATE shape SET p[1] = 7 RETURNING p
UPDATE shape SET p[2] = 7
UPDATE shape SET p[NULL] = 7
CREATE AGGREGATE total(int8) (sfunc = int8pl, stype = int8, initcond = '0')
CREATE AGGREGATE longest(text) (sfunc = textcat, stype = text, finalfunc = length)
SELECT regexp_like(repeat(repeat('ab', 300), 300), '(a|b)*c?$'), regexp_instr(repeat(repeat('ab', 300), 300) || 'cd', '[c-d]+'), repeat(repeat('ab', 300), 300) ~ '(b|a)(c|d)'

CREATE ROLE reader CONNECTION LIMIT 2
CREATE TABLE secret (k serial PRIMARY KEY, n int CHECK (n > 0))
GRANT INSERT ON secret TO reader
SELECT lo_from_bytea(4720, 'a')
SET ROLE reader
INSERT INTO secret VALUES (1, 0)
SELECT lo_get(4720)
SELECT lo_unlink(lo_creat(-1))
RESET ROLE
CREATE SCHEMA vault
ALTER TABLE secret SET SCHEMA vault
GRANT SELECT (n) ON vault.secret TO reader
ALTER TABLE vault.secret OWNER TO reader
ALTER TABLE vault.secret RENAME TO secret
CREATE TYPE level AS ENUM ('low')
CREATE TYPE graded AS (l level, n int)
CREATE DOMAIN lowest AS level
DROP TYPE level CASCADE
SELECT ROW(1)::graded

CREATE TABLE spread (d date, t timestamp, z timestamptz, u uuid, b bytea) PARTITION BY HASH (d, t, z, u, b)
CREATE TABLE spread0 PARTITION OF spread FOR VALUES WITH (MODULUS 3, REMAINDER 0)
CREATE TABLE spread1 PARTITION OF spread FOR VALUES WITH (MODULUS 3, REMAINDER 1)
CREATE TABLE spread2 PARTITION OF spread FOR VALUES WITH (MODULUS 3, REMAINDER 2)
INSERT INTO spread VALUES ('2024-02-29', '1999-12-31 23:59', '2001-01-01 00:00+02', 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', 'ab'), ('infinity', '-infinity', NULL, NULL, '')
SELECT tableoid::regclass::text, d FROM spread
CREATE TABLE left_side (k int PRIMARY KEY)
CREATE TABLE right_side (k int PRIMARY KEY)
SELECT count(r.ctid) FROM left_side l, right_side r
SELECT count(*) FROM left_side l WHERE EXISTS (SELECT FROM right_side r WHERE r.ctid = l.ctid)
SELECT ctid FROM (SELECT 1) s
SELECT ctid

CREATE ROLE visitor
CREATE TABLE exhibit (k int PRIMARY KEY, n int) PARTITION BY LIST (k)
CREATE TABLE exhibit1 PARTITION OF exhibit DEFAULT
CREATE TABLE hall (k int PRIMARY KEY, n int)
CREATE VIEW tour AS TABLE hall
CREATE SCHEMA wing
CREATE FUNCTION quiet() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$
GRANT SELECT (n), REFERENCES (k) ON hall TO visitor
GRANT CREATE ON SCHEMA public TO visitor
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO visitor
ALTER DEFAULT PRIVILEGES IN SCHEMA wing GRANT USAGE ON SEQUENCES TO visitor
CREATE POLICY visits ON hall TO visitor USING (hall.n > 0)
COMMENT ON POLICY visits ON hall IS 'for visitors'
ALTER TABLE hall RENAME n TO size
SELECT has_any_column_privilege('visitor', 'hall', 'SELECT'), has_column_privilege('visitor', 'hall', 'size', 'SELECT'), has_column_privilege('visitor', 'hall', 1::int2, 'SELECT')
ALTER ROLE visitor SET work_mem = '8MB'
ALTER ROLE visitor IN DATABASE defaultdb SET work_mem = '9MB'
ALTER ROLE visitor RESET work_mem
ALTER ROLE visitor IN DATABASE defaultdb RESET ALL
ALTER ROLE absent_visitor SET work_mem = '8MB'
ALTER ROLE visitor IN DATABASE absent SET work_mem = '8MB'
ALTER ROLE visitor VALID UNTIL 'infinity' PASSWORD NULL
SET ROLE visitor
CREATE OR REPLACE VIEW tour AS TABLE hall
ALTER VIEW tour SET (security_barrier)
CREATE TRIGGER quiet AFTER INSERT ON absent EXECUTE FUNCTION quiet()
CREATE CONSTRAINT TRIGGER quiet AFTER INSERT ON hall FROM exhibit FOR EACH ROW EXECUTE FUNCTION quiet()
CREATE STATISTICS sizes ON k, size FROM hall
CREATE PUBLICATION everything FOR ALL TABLES
CREATE PUBLICATION something
CHECKPOINT
ALTER INDEX hall_pkey RENAME TO hall_key
COMMENT ON COLUMN hall.size IS 'foreign'
COMMENT ON SCHEMA wing IS 'foreign'
CREATE TABLE ticket (k int) PARTITION BY LIST (k)
ALTER TABLE ticket ADD COLUMN number serial
ALTER TABLE ticket ADD FOREIGN KEY (k) REFERENCES hall
ALTER DATABASE defaultdb SET work_mem = '8MB'
RESET ROLE
COMMENT ON COLUMN size IS 'unqualified'
COMMENT ON COLUMN hall.absent IS 'absent'
COMMENT ON COLUMN defaultdb.public.hall.size IS 'qualified'
COMMENT ON VIEW hall IS 'no view'
COMMENT ON DATABASE defaultdb IS 'this one'
COMMENT ON DATABASE absent IS 'absent'
COMMENT ON SCHEMA absent IS 'absent'
ALTER SCHEMA absent RENAME TO present
CREATE SCHEMA AUTHORIZATION visitor
CREATE SCHEMA lost AUTHORIZATION absent_visitor
CREATE DATABASE unowned OWNER absent_visitor
CREATE DATABASE foreign_text ENCODING 'LATIN1'
ALTER DATABASE defaultdb OWNER TO absent_visitor
CREATE TABLE wing.hall_pkey (k int)
ALTER TABLE hall SET SCHEMA wing
CREATE TYPE taken AS ENUM ()
ALTER TABLE hall RENAME TO taken
CREATE TYPE taken AS RANGE (subtype = int4)
CREATE TYPE flags AS RANGE (subtype = bool)
CREATE TABLE numbered (k serial)
ALTER SEQUENCE numbered_k_seq OWNER TO visitor

CREATE EXTENSION IF NOT EXISTS hstore
CREATE FUNCTION avals(anyelement) RETURNS text[] LANGUAGE sql IMMUTABLE AS $$ SELECT ARRAY['own'] $$
SELECT public.avals('a=>1'::hstore), public.avals(1)
SELECT ('a=>1'::hstore)['a']['b']
CREATE ROLE onlooker
CREATE TABLE watched (k int)
CREATE POLICY positive ON watched TO onlooker USING (k > 0)
SELECT polname, cardinality(polroles) FROM pg_policy
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO onlooker
SELECT defaclobjtype FROM pg_default_acl
ALTER ROLE onlooker VALID UNTIL 'never'
ALTER ROLE onlooker PASSWORD 'md50123456789abcdef0123456789abcdef'
CREATE OR REPLACE VIEW watched AS SELECT 1
CREATE MATERIALIZED VIEW snapshotted AS SELECT k FROM watched WITH NO DATA
REFRESH MATERIALIZED VIEW CONCURRENTLY snapshotted
REFRESH MATERIALIZED VIEW snapshotted
REFRESH MATERIALIZED VIEW CONCURRENTLY snapshotted
CREATE UNIQUE INDEX ON snapshotted (k)
REFRESH MATERIALIZED VIEW CONCURRENTLY snapshotted
REFRESH MATERIALIZED VIEW watched

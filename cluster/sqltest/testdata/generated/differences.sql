-- A row of an IN list that is not constant is outside the spans of the constant rows.
CREATE TABLE t (k int4 PRIMARY KEY, b bool, c int4)
CREATE INDEX ON t (b, k)
INSERT INTO t VALUES (3, false, 3), (4, false, 0), (5, true, 0)
SELECT k FROM t WHERE (b, k) IN ((true, 5), ('0'::interval IS NULL, 3)) ORDER BY k
  => k: 3; 5
SELECT k FROM t WHERE (b, k) IN ((true, 5), (false, c), (false, 4)) ORDER BY k
  => k: 3; 4; 5
-- The T of an ISO 8601 interval can be repeated.
SELECT 'PTT'::interval a, 'PT1HT1:2'::interval b
  => a|b: 00:00:00|02:02:00
SELECT 'PT1T'::interval
  => error 22007
-- Two fields for the day of the week.
SELECT to_date('2020 3 Tue', 'YYYY D Dy')
  => error 22007
SELECT to_date('2020 2 Tue', 'YYYY D Dy') a, to_date('2020 10 Tue 3', 'IYYY IW Dy ID') b
  => a|b: 2020-01-01|2020-03-04
-- A NaN may have a sign.
SELECT '-NaN'::float4 a, ' +nan'::float8 b
  => a|b: NaN|NaN
-- date_trunc takes an abbreviation whose offset has changed as the name of its zone.
SELECT date_trunc('day', '1995-07-28 12:00+00'::timestamptz, 'MSK') AT TIME ZONE 'UTC' a
  => a: 1995-07-27 20:00:00
-- The action of a foreign key adds to the depth of BEFORE triggers, but not of AFTER triggers.
CREATE TABLE child (k int4 REFERENCES t ON DELETE SET NULL); CREATE TABLE depths (timing text, depth int4)
CREATE FUNCTION log_depth() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO depths VALUES (TG_WHEN, pg_trigger_depth()); RETURN NEW; END'
CREATE TRIGGER a AFTER UPDATE ON child FOR EACH ROW EXECUTE FUNCTION log_depth(); CREATE TRIGGER b BEFORE UPDATE ON child FOR EACH ROW EXECUTE FUNCTION log_depth()
INSERT INTO child VALUES (3); DELETE FROM t WHERE k = 3
SELECT * FROM depths ORDER BY 1
  => timing|depth: AFTER|1; BEFORE|2
-- Every index that matches the target of ON CONFLICT is an arbiter.
CREATE TABLE u (a int4, b int4); CREATE UNIQUE INDEX ON u (a) WHERE b > 0; CREATE UNIQUE INDEX ON u (a) WHERE b < 9
INSERT INTO u VALUES (1, 0); INSERT INTO u VALUES (1, 0) ON CONFLICT (a) WHERE b > 0 AND b < 9 DO NOTHING
CREATE UNIQUE INDEX ON u (a)
INSERT INTO u VALUES (1, 10) ON CONFLICT (a) WHERE b > 0 DO NOTHING
INSERT INTO u VALUES (1, 10) ON CONFLICT (a) WHERE b > 0 DO UPDATE SET b = 5 RETURNING a, b
  => a|b: 1|5
-- DO UPDATE changes the row that the first arbiter with a conflict finds.
CREATE TABLE halves (k int4, j int4, a int4, b int4, PRIMARY KEY (k, j)); CREATE UNIQUE INDEX ON halves (a) WHERE b > 0; CREATE UNIQUE INDEX ON halves (a) WHERE b < 11
INSERT INTO halves VALUES (1, 2, 1, -1), (2, 1, 1, 12), (3, 3, 2, -1), (4, 4, 3, 5)
INSERT INTO halves VALUES (5, 5, 1, 5) ON CONFLICT (a) WHERE b > 1 AND b < 11 DO UPDATE SET b = halves.b + 1 RETURNING k, j, b
  => k|j|b: 2|1|13
INSERT INTO halves VALUES (5, 5, 2, 5), (6, 6, 4, 5), (7, 7, 5, 5) ON CONFLICT (a) WHERE b > 1 AND b < 11 DO UPDATE SET b = halves.b - 1
SELECT * FROM halves ORDER BY k
  => k|j|a|b: 1|2|1|-1; 2|1|1|13; 3|3|2|-2; 4|4|3|5; 6|6|4|5; 7|7|5|5
INSERT INTO halves VALUES (8, 8, 3, -1), (9, 9, 3, 12) ON CONFLICT (a) WHERE b > 1 AND b < 11 DO UPDATE SET b = 6
  => error 21000
INSERT INTO halves VALUES (8, 8, 6, -1), (9, 9, 6, -2) ON CONFLICT (a) WHERE b > 1 AND b < 11 DO UPDATE SET b = 6
  => error 21000
BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO halves VALUES (8, 8, 2, -5) ON CONFLICT (a) WHERE b > 1 AND b < 11 DO UPDATE SET b = 0; COMMIT
SELECT k, b FROM halves WHERE a = 2
  => k|b: 3|0
-- A WITH query that nothing reads does not run.
CREATE SEQUENCE unread
WITH c AS (SELECT nextval('unread')) SELECT 1 AS one
  => one: 1
WITH c AS (SELECT nextval('unread')), d AS (TABLE c) SELECT 1 AS one
  => one: 1
WITH c AS (SELECT nextval('unread') AS n), d AS (INSERT INTO u SELECT n + 10, 0 FROM c) SELECT 1 AS one
  => one: 1
SELECT nextval('unread')
  => nextval: 2
-- A composite value with NULL fields satisfies NOT NULL.
CREATE TYPE half AS (a int4, b text); CREATE TABLE filled (k int4 PRIMARY KEY, h half NOT NULL)
INSERT INTO filled VALUES (1, '(,)'), (2, '(1,)') ON CONFLICT DO NOTHING
INSERT INTO filled VALUES (1, NULL) ON CONFLICT DO NOTHING
  => error 23502
-- With a BEFORE ROW trigger, an UPDATE counts as one of each generated column.
CREATE TABLE sums (a int4, b int4, g int4 GENERATED ALWAYS AS (a + 1) STORED) PARTITION BY RANGE (a); CREATE TABLE all_sums PARTITION OF sums DEFAULT
CREATE TABLE fired (name text); CREATE FUNCTION log_name() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO fired VALUES (TG_NAME); RETURN NEW; END $$
CREATE TRIGGER of_g BEFORE UPDATE OF g ON sums EXECUTE FUNCTION log_name(); UPDATE sums SET b = 1
CREATE TRIGGER of_row BEFORE UPDATE ON sums FOR EACH ROW EXECUTE FUNCTION log_name(); UPDATE sums SET b = 2
ALTER TABLE sums DISABLE TRIGGER of_row; UPDATE sums SET b = 3
SELECT name FROM fired
  => name: of_g; of_g
-- WHEN sees the old value of a generated column that was added later, until a trigger has run.
CREATE TABLE grown (a int4); INSERT INTO grown VALUES (1); DELETE FROM fired
CREATE TRIGGER changed BEFORE UPDATE ON grown FOR EACH ROW WHEN (old.* IS DISTINCT FROM new.*) EXECUTE FUNCTION log_name()
ALTER TABLE grown ADD g int4 GENERATED ALWAYS AS (a + 1) STORED
UPDATE grown SET a = 1
CREATE TRIGGER always BEFORE UPDATE ON grown FOR EACH ROW EXECUTE FUNCTION log_name(); UPDATE grown SET a = 1
SELECT name FROM fired ORDER BY 1
  => name: always; changed
-- WHEN sees the generated value that the previous trigger has returned.
CREATE FUNCTION keep_old() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN OLD; END $$
CREATE TRIGGER back BEFORE UPDATE ON grown FOR EACH ROW EXECUTE FUNCTION keep_old(); DELETE FROM fired; UPDATE grown SET a = 2
SELECT name FROM fired
  => name: always
-- An index that only a partition has is no arbiter for a target.
CREATE TABLE spread (k int4, a int4, b int4) PARTITION BY RANGE (a); CREATE TABLE all_spread PARTITION OF spread DEFAULT
CREATE UNIQUE INDEX ON all_spread (a) WHERE b < 11; CREATE UNIQUE INDEX ON spread (a) WHERE b > 0
INSERT INTO spread VALUES (1, 1, -1), (2, 1, 12), (3, 2, -1)
INSERT INTO spread VALUES (4, 1, 5) ON CONFLICT (a) WHERE b > 0 AND b < 9 DO UPDATE SET b = spread.b * 2 RETURNING k
  => k: 2
INSERT INTO spread VALUES (4, 2, 5) ON CONFLICT (a) WHERE b > 0 AND b < 9 DO NOTHING
  => error 23505
INSERT INTO spread VALUES (4, 2, 5) ON CONFLICT DO NOTHING
-- Only a composite value can be expanded.
SELECT ROW((k).*) FROM spread
  => error 42809
-- Joins look a key up in a unique index, and then test the columns that only the row has.
CREATE TABLE accounts (k int4 PRIMARY KEY, email text, deleted bool, n int4); CREATE UNIQUE INDEX ON accounts (email) WHERE NOT deleted
INSERT INTO accounts SELECT i, 'e' || i / 2, i % 2 = 0, i FROM generate_series(1, 600) i; ANALYZE accounts
SELECT x, k FROM (VALUES ('e1'), ('e2'), ('none'), (NULL)) v (x) LEFT JOIN accounts ON email = x AND NOT deleted AND n > 3 ORDER BY 1
  => x|k: e1|NULL; e2|5; none|NULL; NULL|NULL
SELECT x FROM (VALUES ('e1', 3), ('e2', 3), ('none', 3)) v (x, y) WHERE EXISTS (SELECT FROM accounts WHERE email = x AND NOT deleted AND n > y)
  => x: e2
SELECT x FROM (VALUES ('e1', 3), ('e2', 3), ('none', 3)) v (x, y) WHERE NOT EXISTS (SELECT FROM accounts WHERE email = x AND NOT deleted AND n > y) ORDER BY 1
  => x: e1; none
INSERT INTO accounts VALUES (701, 'e1', false, 0), (702, 'e2', true, 0), (703, 'new', false, 0) ON CONFLICT (email) WHERE NOT deleted DO UPDATE SET n = -1 RETURNING k, n
  => k|n: 3|-1; 702|0; 703|0
-- The indexed expression of a missing row is not computed from NULLs.
CREATE TABLE handles (k int4 PRIMARY KEY, name text, n int4); CREATE UNIQUE INDEX ON handles (lower(name)); CREATE INDEX ON handles ((1 / coalesce(n, 0)))
INSERT INTO handles SELECT i, 'N' || i, i FROM generate_series(1, 600) i; ANALYZE handles
INSERT INTO handles VALUES (701, 'n1', 1), (702, 'new', 1) ON CONFLICT (lower(name)) DO UPDATE SET name = 'changed', n = -1 RETURNING *
  => k|name|n: 1|changed|-1; 702|new|1
INSERT INTO handles VALUES (2, 'n1', 1), (703, 'other', 1) ON CONFLICT (k) DO UPDATE SET name = 'N1', n = 1 RETURNING k
  => k: 2; 703
SELECT k FROM handles WHERE lower(name) IN ('n1', 'n2', 'changed') ORDER BY 1
  => k: 1; 2
-- A function of an extension that has exactly the types of the arguments wins against a polymorphic routine.
CREATE EXTENSION IF NOT EXISTS ltree; CREATE FUNCTION nlevel(anycompatible) RETURNS int4 LANGUAGE sql AS 'SELECT 7'
SELECT nlevel('a'::text), nlevel('a.b'::ltree)
  => nlevel|nlevel: 7|2
-- ON CONFLICT does not compute the generated columns of an update that does not happen.
CREATE TABLE shares (k int4 PRIMARY KEY, n int4, share int4 GENERATED ALWAYS AS (100 / coalesce(n, 0)) STORED, note text)
INSERT INTO shares (k, n) VALUES (1, 4) ON CONFLICT (k) DO UPDATE SET note = 'again' RETURNING *
  => k|n|share|note: 1|4|25|NULL
INSERT INTO shares (k, n) VALUES (1, 5), (2, 5) ON CONFLICT (k) DO UPDATE SET n = shares.n * 2 RETURNING *
  => k|n|share|note: 1|8|12|NULL; 2|5|20|NULL
-- A row may consist of defaults for generated columns alone.
CREATE TABLE doubles (k int4 DEFAULT 3, twice int4 GENERATED ALWAYS AS (k * 2) STORED); CREATE VIEW only_twice AS SELECT twice FROM doubles
INSERT INTO doubles (twice) VALUES (DEFAULT), (DEFAULT) RETURNING *
  => k|twice: 3|6; 3|6
INSERT INTO only_twice VALUES (DEFAULT) ON CONFLICT DO NOTHING RETURNING *
  => twice: 6
INSERT INTO doubles (twice, twice) VALUES (DEFAULT, DEFAULT)
  != error 55000
-- Only a negative integer of 32 bits wraps around as an OID, also for the types that show names.
CREATE TABLE ids (k int8); INSERT INTO ids VALUES (-5)
SELECT k::regclass FROM ids
  => error 22003
SELECT k::regtype FROM ids
  => error 22003
SELECT k::regproc FROM ids
  => error 22003
SELECT ARRAY[k]::regclass[] FROM ids
  => error 22003
SELECT ARRAY[k]::oid[] FROM ids
  => error 22003
SELECT (k + 5000000000)::regrole FROM ids
  => error 22003
SELECT k::int4::regclass, k::int4::regtype FROM ids
  => k|k: 4294967291|4294967291
-- A composite value with NULL fields is not NULL, and equals itself.
CREATE TYPE couple AS (a int, b text); CREATE TABLE couples (v couple NOT NULL, k int PRIMARY KEY); INSERT INTO couples VALUES ('(,)', 1), ('(,b)', 2)
SELECT couples::text FROM (VALUES (1)) one (k) LEFT JOIN couples USING (k)
  => couples: ("(,)",1)
SELECT k, (k, v) = (SELECT k, v FROM couples WHERE k = 2) AS same FROM couples ORDER BY k
  => k|same: 1|f; 2|t

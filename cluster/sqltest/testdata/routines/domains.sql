-- Domains: each way in which a value can reach one.
CREATE DOMAIN pos AS int CHECK (VALUE > 0)
CREATE DOMAIN small AS pos DEFAULT 3 CONSTRAINT below CHECK (VALUE < 10) NOT NULL
CREATE DOMAIN code varchar(3) DEFAULT 'abc'
CREATE DOMAIN short AS int[] CHECK (cardinality(VALUE) < 3)
CREATE TYPE box2 AS (w pos, h small)
CREATE DOMAIN pos AS int
  => error 42710
CREATE DOMAIN bad AS int CHECK (other > 0)
  => error 42703
CREATE DOMAIN bad AS int CHECK (VALUE + 1)
  => error 42804
CREATE DOMAIN bad AS int DEFAULT 'x'
  => error 22P02
CREATE DOMAIN bad AS int DEFAULT now()
  => error 42804
CREATE DOMAIN bad AS int UNIQUE
  => error 42601
CREATE DOMAIN bad AS record
  => error 42804
CREATE DOMAIN bad AS int NULL NOT NULL
  => error 42601
SELECT 1::pos, NULL::pos, 'abcd'::code, 2::pos - 5 AS diff, coalesce(NULL::pos, -1), '{1,NULL}'::pos[]
  => pos|pos|code|diff|coalesce|pos: 1|NULL|abc|-3|-1|{1,NULL}
SELECT 0::pos
  => error 23514
SELECT 0::small
  => error 23514
SELECT 10::small
  => error 23514
SELECT NULL::small
  => error 23502
SELECT '{1,0}'::pos[]
  => error 23514
SELECT '{1,2,3}'::short
  => error 23514
SELECT ROW(1, NULL)::box2
  => error 23502
SELECT '(0,1)'::box2
  => error 23514
SELECT CASE WHEN x > 0 THEN x::pos END FROM generate_series(0, 1) x
  => case: NULL; 1
SELECT x::pos FROM generate_series(1, 2) x GROUP BY x::pos ORDER BY 1
  => x: 1; 2
SELECT * FROM jsonb_to_record('{"a": 0}') AS x (a pos)
  => error 23514
SELECT jsonb_populate_record(NULL::box2, '{"w": 0, "h": 1}')
  => error 23514
CREATE TABLE bad (a pos GENERATED ALWAYS AS IDENTITY)
  => error 22023
SELECT 1::pos(3)
  => error 42601

CREATE TABLE t (id pos PRIMARY KEY, s small, c code, none code DEFAULT NULL, list pos[], b box2, twice pos GENERATED ALWAYS AS (id - 1) STORED)
INSERT INTO t (id) VALUES (2) RETURNING *
  => id|s|c|none|list|b|twice: 2|3|abc|NULL|NULL|NULL|1
INSERT INTO t (id) VALUES (1)
  => error 23514
INSERT INTO t (id, s) VALUES (3, NULL)
  => error 23502
INSERT INTO t (id, s) SELECT 3, 11
  => error 23514
INSERT INTO t (id, c) VALUES (3, 'abcd')
  => error 22001
INSERT INTO t (id, list) VALUES (3, ARRAY[0])
  => error 23514
INSERT INTO t (id, b) VALUES (3, (1, 10))
  => error 23514
INSERT INTO t (id) VALUES (2) ON CONFLICT (id) DO UPDATE SET s = 0
  => error 23514
UPDATE t SET s = s + 10
  => error 23514
UPDATE t SET list[1] = 0
  => error 23514
UPDATE t SET b.w = 1, b.h = 0
  => error 23514
UPDATE t SET s = DEFAULT, b = (1, 1) RETURNING s, b
  => s|b: 3|(1,1)
SELECT id FROM t WHERE id > -1 AND s <> 100
  => id: 2
CREATE DOMAIN required AS text NOT NULL
CREATE TABLE r (a int, b required)
INSERT INTO r (a) VALUES (1)
  => error 23502
CREATE TABLE child (p small REFERENCES t ON DELETE SET NULL)
INSERT INTO child VALUES (2)
DELETE FROM t
  => error 23502
DROP TABLE child
PREPARE q(pos) AS SELECT $1 AS x
EXECUTE q(1)
  => x: 1
EXECUTE q(0)
  => error 23514

ALTER TABLE t ADD later required
  => error 23502
ALTER TABLE r ADD later required
ALTER TABLE t ADD later small
ALTER TABLE t ADD plain int DEFAULT -1
ALTER TABLE t ALTER plain TYPE pos
  => error 23514
ALTER TABLE t ALTER plain TYPE pos USING 5
SELECT later, plain FROM t
  => later|plain: 3|5
ALTER TABLE t DROP plain
ALTER TABLE r DROP later

CREATE FUNCTION arg(x pos) RETURNS int RETURN x - 1
CREATE FUNCTION result(x int) RETURNS pos LANGUAGE sql AS 'SELECT x'
CREATE FUNCTION results(x int) RETURNS TABLE (a pos, b int) LANGUAGE sql AS 'SELECT x, x'
CREATE FUNCTION pl(x int) RETURNS pos LANGUAGE plpgsql AS $$ DECLARE v small := 1; BEGIN v := x; RETURN v - 1; END $$
CREATE FUNCTION same(x anyelement, y anyelement) RETURNS anyelement LANGUAGE sql AS 'SELECT y'
SELECT arg(1), result(1), pl(2), same(1::pos::int, -1)
  => arg|result|pl|same: 0|1|1|-1
SELECT arg(0)
  => error 23514
SELECT result(0)
  => error 23514
SELECT * FROM results(0)
  => error 23514
SELECT pl(10)
  => error 23514
SELECT pl(1)
  => error 23514
DO $$ DECLARE v small; BEGIN END $$
  => error 23502
DO $$ DECLARE b box2; BEGIN b := ROW(1, 1); b.w := 0; END $$
  => error 23514
DO $$ DECLARE r record; BEGIN SELECT id + 0 AS x INTO r FROM t; r.x := -1; END $$
CREATE FUNCTION spoil() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.s := 0; RETURN NEW; END $$
CREATE TRIGGER spoil BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION spoil()
UPDATE t SET c = 'x'
  => error 23514
DROP TRIGGER spoil ON t

-- Changes check the stored values.
ALTER DOMAIN pos ADD CHECK (VALUE < 100)
  => error 0A000
ALTER TABLE t DROP list, DROP b
ALTER DOMAIN pos ADD CHECK (VALUE <> 3)
  => error 23514
ALTER DOMAIN pos ADD CONSTRAINT not3 CHECK (VALUE <> 3) NOT VALID
SELECT 3::small
  => error 23514
ALTER DOMAIN pos VALIDATE CONSTRAINT not3
  => error 23514
ALTER DOMAIN pos ADD CONSTRAINT not3 CHECK (true)
  => error 42710
ALTER DOMAIN pos RENAME CONSTRAINT not3 TO never3
ALTER DOMAIN pos DROP CONSTRAINT not3
  => error 42704
ALTER DOMAIN pos DROP CONSTRAINT IF EXISTS not3
ALTER DOMAIN pos DROP CONSTRAINT never3
ALTER DOMAIN code SET NOT NULL
  => error 23502
ALTER DOMAIN required DROP NOT NULL
ALTER DOMAIN required SET DEFAULT 'new'
INSERT INTO r (a) VALUES (1) RETURNING b
  => b: new
ALTER DOMAIN required DROP DEFAULT
INSERT INTO r (a) VALUES (2) RETURNING b
  => b: NULL
BEGIN
ALTER DOMAIN required ADD CHECK (VALUE <> 'old')
SELECT 'old'::required
  => error 23514
ROLLBACK
SELECT 'old'::required
  => required: old
ALTER DOMAIN box2 SET NOT NULL
  => error 42809
DROP DOMAIN box2
  => error 42809

-- The names in a constraint do not depend on the search path, and follow their objects.
CREATE TYPE mood AS ENUM ('sad', 'glad')
CREATE FUNCTION allowed(mood) RETURNS bool IMMUTABLE RETURN $1 <> 'sad'::mood
CREATE DOMAIN happy AS text CHECK (allowed(VALUE::mood))
CREATE TABLE h (id int PRIMARY KEY, x happy, y int CHECK (y::pos < 5))
INSERT INTO h VALUES (1, 'glad', 1)
ALTER FUNCTION allowed RENAME TO permitted
ALTER TYPE mood RENAME TO feeling
ALTER DOMAIN pos RENAME TO positive
CREATE INDEX ON h (x)
ALTER TABLE h ADD z int DEFAULT random()
SET search_path = ''
INSERT INTO public.h VALUES (2, 'glad', 2)
INSERT INTO public.h VALUES (3, 'sad', 3)
  => error 23514
INSERT INTO public.h VALUES (3, 'glad', 0)
  => error 23514
RESET search_path
DROP FUNCTION permitted
  => error 2BP01
DROP FUNCTION permitted CASCADE
SELECT 'sad'::happy
  => happy: sad
DROP DOMAIN positive
  => error 2BP01
DROP DOMAIN happy, code CASCADE
SELECT id, y FROM h ORDER BY id
  => id|y: 1|1; 2|2
DROP TYPE box2
DROP DOMAIN short, small CASCADE
SELECT * FROM t
  => id|twice: 2|1

-- Composite types: values, columns, routines and changes of the definition.
CREATE TYPE mood AS ENUM ('sad', 'glad')
CREATE TYPE pair AS (n int, s varchar(3))
CREATE TYPE nest AS (p pair, m mood, list int[])
CREATE TYPE pair AS (n int)
  => error 42710
CREATE TYPE twice AS (a int, a int)
  => error 42701
CREATE TYPE pseudo AS (a record)
  => error 42P16
SELECT ROW(1, 'ab')::pair, '(2,"c d")'::pair, (ROW(3, 'long')::pair).s, pg_typeof(NULL::pair), pg_typeof(ARRAY[NULL::pair])
  => row|pair|s|pg_typeof|pg_typeof: (1,ab)|(2,"c d")|lon|pair|pair[]
SELECT ROW(1)::pair
  => error 42846
SELECT '(1,a,b)'::pair
  => error 22P02
SELECT (ROW(1, 'a')::pair).*
  => n|s: 1|a
SELECT (ROW(1, 'a')::pair).missing
  => error 42703
CREATE TYPE other AS (n int, s varchar(3))
SELECT (ROW(1, 'a')::pair)::other
  => error 42846

-- NULL fields are equal in values of a composite type, but not in row constructors.
SELECT ROW(1, NULL)::pair = ROW(1, NULL)::pair AS typed, ROW(1, NULL) = ROW(1, NULL) AS anonymous, NULL::pair = ROW(1, 'a')::pair AS missing
  => typed|anonymous|missing: t|NULL|NULL
SELECT '(1,)'::pair IN ('(1,)'::pair, '(2,)'::pair) a, '(1,)'::pair = ANY (ARRAY['(1,)'::pair]) b, '(1,)'::pair IN (SELECT '(1,)'::pair) c
  => a|b|c: t|t|t

CREATE TABLE t (id int PRIMARY KEY, p pair, n nest, ps pair[])
INSERT INTO t VALUES (1, (1, 'a'), ((2, 'b'), 'glad', ARRAY[1, 2]), ARRAY[(3, 'c')::pair, NULL]), (2, '(,)', NULL, '{}'), (3, NULL, '("(5,e)",sad,)', '{"(6,f)"}')
INSERT INTO t (id, p) VALUES (4, (1, 'long'))
  => error 22001
INSERT INTO t (id, p) VALUES (4, '(1,long)')
  => error 22001
SELECT * FROM t ORDER BY id
  => id|p|n|ps: 1|(1,a)|("(2,b)",glad,"{1,2}")|{"(3,c)",NULL}; 2|(,)|NULL|{}; 3|NULL|("(5,e)",sad,)|{"(6,f)"}
SELECT id, (p).n, ((n).p).s, (t.n).m, ps[1].s, p IS NULL AS a, p IS NOT NULL AS b, p IS NOT DISTINCT FROM NULL AS c FROM t ORDER BY id
  => id|n|s|m|s|a|b|c: 1|1|b|glad|c|f|t|f; 2|NULL|NULL|NULL|NULL|t|f|f; 3|NULL|e|sad|f|t|f|t
SELECT a.id, b.id FROM t a JOIN t b ON a.p = b.p ORDER BY 1
  => id|id: 1|1; 2|2
SELECT count(DISTINCT p), count(p) FROM t
  => count|count: 2|2
SELECT id, u.* FROM t, unnest(ps) AS u ORDER BY 1, 2
  => id|n|s: 1|3|c; 1|NULL|NULL; 3|6|f
SELECT to_jsonb(p), row_to_json(p)::jsonb ->> 's' AS s FROM t WHERE id = 1
  => to_jsonb|s: {"n": 1, "s": "a"}|a
SELECT * FROM jsonb_populate_record(NULL::pair, '{"n": 7}')
  => n|s: 7|NULL
UPDATE t SET p.n = 10, p.s = 'z', n.p.n = (p).n WHERE id IN (1, 3) RETURNING p, n
  => p|n: (10,z)|("(1,b)",glad,"{1,2}"); (10,z)|("(,e)",sad,)
UPDATE t SET p = (11, 'y') WHERE id = 2 RETURNING p
  => p: (11,y)
UPDATE t SET p.missing = 1
  => error 42703
UPDATE t SET id.n = 1
  => error 42804
UPDATE t SET p.s = 'long'
  => error 22001
INSERT INTO t (id, p) VALUES (2, (0, 'x')) ON CONFLICT (id) DO UPDATE SET p.s = (excluded.p).s RETURNING p
  => p: (11,x)
CREATE INDEX ON t (((p).n))
SELECT id FROM t WHERE (p).n = 11
  => id: 2
ANALYZE t
PREPARE q(pair) AS SELECT id FROM t WHERE p = $1
EXECUTE q('(11,x)')
  => id: 2
CREATE TABLE copied AS SELECT id, p FROM t
SELECT pg_typeof(p), p FROM copied WHERE id = 2
  => pg_typeof|p: pair|(11,x)
ALTER TABLE copied ADD q pair NOT NULL DEFAULT (NULL, NULL)
SELECT q FROM copied WHERE id = 2
  => q: (,)
DROP TABLE copied

-- A stored enum field keeps its label when labels are added before it.
ALTER TYPE mood ADD VALUE 'angry' BEFORE 'sad'
SELECT (n).m FROM t ORDER BY id
  => m: glad; NULL; sad

CREATE FUNCTION swap(p pair) RETURNS pair LANGUAGE sql AS 'SELECT length(p.s), p.n::text'
CREATE FUNCTION pairs(k int) RETURNS SETOF pair LANGUAGE plpgsql AS $$ DECLARE r pair; q pair%ROWTYPE; BEGIN FOR i IN 1..k LOOP r.n := i; q := r; RETURN NEXT q; END LOOP; END $$
SELECT swap((7, 'ab')), (swap(p)).s FROM t WHERE id = 2
  => swap|s: (2,7)|11
SELECT * FROM pairs(2)
  => n|s: 1|NULL; 2|NULL
SELECT swap(ROW(1, 'a')::other)
  => error 42883

-- The row of a table has the table's type.
CREATE TABLE a (x int)
CREATE TABLE b (x int)
INSERT INTO a VALUES (NULL)
CREATE FUNCTION which(a) RETURNS text RETURN 'a'
CREATE FUNCTION which(b) RETURNS text RETURN 'b'
SELECT which(a), pg_typeof(a), a = a AS same, ROW(1)::b FROM a
  => which|pg_typeof|same|row: a|a|t|(1)
CREATE TABLE holder (r a)
  != error 0A000
CREATE INDEX ON t (p)
  != error 0A000

ALTER TYPE other ADD ATTRIBUTE b bool, DROP ATTRIBUTE n, ALTER ATTRIBUTE s TYPE text
SELECT (ROW('long', true)::other).*
  => s|b: long|t
ALTER TYPE other ADD ATTRIBUTE self other[]
  => error 42P16
ALTER TYPE other DROP ATTRIBUTE missing
  => error 42703
ALTER TYPE pair ADD VALUE 'a'
  => error 42809
ALTER TYPE pair ALTER ATTRIBUTE n TYPE bigint
  => error 0A000
ALTER TYPE pair ADD ATTRIBUTE c int
  != error 0A000
ALTER TYPE pair RENAME ATTRIBUTE n TO k
  != error 2BP01
ALTER TYPE nest RENAME ATTRIBUTE m TO feeling
SELECT (n).feeling FROM t WHERE id = 1
  => feeling: glad

-- Stored casts follow the type to another name and schema.
CREATE VIEW v AS SELECT ROW(id, 'v')::pair AS p FROM t
CREATE SCHEMA s
ALTER TYPE pair RENAME TO couple
ALTER TYPE couple SET SCHEMA s
ALTER SCHEMA s RENAME TO z
SELECT p, pg_typeof(p) FROM v ORDER BY 1 LIMIT 1
  => p|pg_typeof: (1,v)|z.couple
DROP TYPE z.couple
  => error 2BP01
DROP TYPE nest CASCADE
DROP TYPE z.couple CASCADE
SELECT * FROM t ORDER BY id
  => id: 1; 2; 3
SELECT * FROM v
  => error 42P01
SELECT count(*) FROM pg_proc WHERE proname IN ('swap', 'pairs')
  => count: 0

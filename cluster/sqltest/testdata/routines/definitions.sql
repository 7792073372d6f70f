-- Invalid definitions.
CREATE TABLE t (k int PRIMARY KEY, v text)
CREATE FUNCTION f() RETURNS int AS 'SELECT 1'
  => error 42P13
CREATE FUNCTION f() RETURNS int LANGUAGE sql
  => error 42P13
CREATE FUNCTION f() LANGUAGE sql AS 'SELECT 1'
  => error 42P13
CREATE FUNCTION f() RETURNS int LANGUAGE nothing AS ''
  => error 42704
CREATE FUNCTION f() RETURNS int LANGUAGE c AS 'x'
  != error 0A000
CREATE FUNCTION f() RETURNS int LANGUAGE sql STABLE VOLATILE AS 'SELECT 1'
  => error 42601
CREATE FUNCTION f() RETURNS int LANGUAGE sql AS 'SELEC 1'
  => error 42601
CREATE FUNCTION f() RETURNS int LANGUAGE sql AS 'SELECT v FROM t'
  => error 42P13
CREATE FUNCTION f() RETURNS int LANGUAGE sql AS 'SELECT 1, 2'
  => error 42P13
CREATE FUNCTION f() RETURNS int LANGUAGE sql AS 'DELETE FROM t'
  => error 42P13
CREATE FUNCTION f() RETURNS t LANGUAGE sql AS 'SELECT 1'
  => error 42P13
CREATE FUNCTION f() RETURNS int LANGUAGE sql AS 'SELECT a FROM missing'
  => error 42P01
CREATE FUNCTION f(int) RETURNS int LANGUAGE sql AS 'SELECT $2'
  => error 42P02
CREATE FUNCTION f() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1 END'
  => error 42601
CREATE FUNCTION f() RETURNS int LANGUAGE plpgsql RETURN 1
  => error 42P13
CREATE FUNCTION f(a int, a int) RETURNS int RETURN 1
  => error 42P13
CREATE FUNCTION f(a int DEFAULT 1, b int) RETURNS int RETURN 1
  => error 42P13
CREATE FUNCTION f(a int DEFAULT 'x') RETURNS int RETURN 1
  => error 22P02
CREATE FUNCTION f(a int DEFAULT true) RETURNS int RETURN 1
  => error 42804
CREATE FUNCTION f(OUT a int DEFAULT 1) RETURN 1
  => error 42P13
CREATE FUNCTION f(VARIADIC a int) RETURNS int RETURN 1
  => error 42P13
CREATE FUNCTION f(VARIADIC a int[], b int) RETURNS int RETURN 1
  => error 42P13
CREATE FUNCTION f(OUT a int) RETURNS text RETURN 1
  => error 42P13
CREATE FUNCTION f(anyelement) RETURNS int RETURN 1
  => error 42P13
CREATE FUNCTION f(missing) RETURNS int RETURN 1
  => error 42704
CREATE FUNCTION f() RETURNS trigger LANGUAGE sql AS ''
  => error 42P13
CREATE FUNCTION f(int) RETURNS trigger LANGUAGE plpgsql AS 'BEGIN END'
  => error 42P13
CREATE FUNCTION f() RETURNS int ROWS 5 RETURN 1
  => error 22023
CREATE FUNCTION f() RETURNS int COST 0 RETURN 1
  => error 22023
CREATE FUNCTION f() RETURNS int SET nothing = 1 RETURN 1
  => error 42704
CREATE FUNCTION f() RETURNS void BEGIN ATOMIC CREATE TABLE x (); END
  => error 0A000
CREATE PROCEDURE f() LANGUAGE sql STRICT AS ''
  => error 42P13
CREATE FUNCTION missing.f() RETURNS int RETURN 1
  => error 3F000
SET check_function_bodies = off
CREATE FUNCTION early() RETURNS int LANGUAGE sql AS 'SELECT a FROM missing'
RESET check_function_bodies
SELECT early()
  => error 42P01
CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
SELECT stamp()
  => error 0A000

-- Replacing and altering. A function may share its name with a table.
CREATE FUNCTION t(a int, b int DEFAULT 1) RETURNS int RETURN 1
PREPARE p AS SELECT t(0)
EXECUTE p
  => t: 1
CREATE FUNCTION t(a int, b int) RETURNS int RETURN 2
  => error 42723
CREATE OR REPLACE FUNCTION t(a int, b int DEFAULT 1) RETURNS text RETURN 'x'
  => error 42P13
CREATE OR REPLACE FUNCTION t(c int, b int DEFAULT 1) RETURNS int RETURN 2
  => error 42P13
CREATE OR REPLACE FUNCTION t(a int, b int) RETURNS int RETURN 2
  => error 42P13
CREATE OR REPLACE PROCEDURE t(a int, b int) LANGUAGE sql AS ''
  => error 42809
CREATE OR REPLACE FUNCTION t(a int, b int DEFAULT 5) RETURNS int RETURN b
EXECUTE p
  => t: 5
BEGIN; CREATE OR REPLACE FUNCTION t(a int, b int DEFAULT 5) RETURNS int RETURN 6; EXECUTE p
  => t: 6
ROLLBACK; EXECUTE p
  => t: 5
ALTER FUNCTION t STRICT SET app.x = 1
SELECT t(NULL)
  => t: NULL
ALTER FUNCTION t SET nothing = 1
  => error 42704
ALTER PROCEDURE t(int, int) RENAME TO u
  => error 42809
ALTER FUNCTION t(int) RENAME TO u
  => error 42883
CREATE FUNCTION t(text) RETURNS int RETURN 1
ALTER FUNCTION t RENAME TO u
  => error 42725
DROP FUNCTION t
  => error 42725
DROP FUNCTION IF EXISTS t(bool), nothing, t(missing)
DROP ROUTINE t(a text), t(IN int, int, OUT text)
EXECUTE p
  => error 42883

-- Stored expressions do not depend on the search path, and follow a rename.
CREATE SCHEMA lib
CREATE FUNCTION lib.twice(int) RETURNS int IMMUTABLE RETURN $1 * 2
CREATE FUNCTION lib.quad(int) RETURNS int IMMUTABLE RETURN lib.twice(lib.twice($1))
CREATE FUNCTION lib.twice(text) RETURNS text IMMUTABLE RETURN $1 || $1
CREATE SEQUENCE seq
CREATE FUNCTION lib.next() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN RETURN nextval('public.seq'); END $$
SET search_path = public, lib
CREATE TABLE u (k int PRIMARY KEY DEFAULT twice(1), g int GENERATED ALWAYS AS (twice(k)) STORED, CHECK (twice(k) < 100))
INSERT INTO u VALUES (3), (4)
CREATE UNIQUE INDEX by_twice ON u (twice(k % 10))
CREATE INDEX small ON u (k) WHERE twice(k) < 7
CREATE VIEW doubled AS SELECT twice(k) AS d FROM u
ALTER TABLE u ADD n bigint DEFAULT next()
ALTER TABLE u ADD q int GENERATED ALWAYS AS (quad(k)) STORED
CREATE INDEX ON u ((k + next()))
  => error 42P17
ALTER TABLE u ADD bad bigint GENERATED ALWAYS AS (next()) STORED
  => error 42P17
RESET search_path
INSERT INTO u DEFAULT VALUES
SELECT k, g, q, n > 0 AS filled FROM u ORDER BY k
  => k|g|q|filled: 2|4|8|t; 3|6|12|t; 4|8|16|t
SELECT count(DISTINCT n) FROM u
  => count: 3
INSERT INTO u VALUES (50)
  => error 23514
INSERT INTO u VALUES (13)
  => error 23505
SELECT k FROM u WHERE lib.twice(k % 10) = 8
  => k: 4
ALTER FUNCTION lib.twice(int) VOLATILE
  != error 42P17
ALTER FUNCTION lib.twice(int) RENAME TO double
ALTER FUNCTION lib.double SET SCHEMA public
ALTER SCHEMA lib RENAME TO library
INSERT INTO u VALUES (5)
SELECT array_agg(d ORDER BY d), library.quad(1) FROM doubled
  => array_agg|quad: {4,6,8,10}|4
CREATE FUNCTION library.null_value() RETURNS int RETURN NULL::int
ALTER TABLE u ADD required int NOT NULL DEFAULT library.null_value()
  => error 23502

-- Dependencies.
DROP FUNCTION library.twice(text)
DROP FUNCTION double
  => error 2BP01
DROP FUNCTION double CASCADE
INSERT INTO u VALUES (50), (13)
SELECT * FROM doubled
  => error 42P01
SELECT library.quad(1)
  => error 42883
SELECT column_name, column_default IS NULL AS plain FROM information_schema.columns WHERE table_name = 'u' ORDER BY ordinal_position
  => column_name|plain: k|t; n|f
DROP SCHEMA library
  => error 2BP01
DROP SCHEMA library CASCADE
INSERT INTO u VALUES (60) RETURNING *
  => k|n: 60|NULL
CREATE FUNCTION counted() RETURNS bigint RETURN (SELECT count(v) FROM t)
CREATE FUNCTION loose() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM t'
CREATE FUNCTION rows_of_u() RETURNS SETOF u LANGUAGE sql AS 'TABLE u'
SET search_path = ''
SELECT public.counted()
  => counted: 0
SELECT public.loose()
  => error 42P01
RESET search_path
ALTER TABLE t DROP v
  => error 2BP01
DROP TABLE t
  => error 2BP01
DROP TABLE u
  => error 2BP01
DROP TABLE t, u CASCADE
SELECT counted()
  => error 42883
SELECT rows_of_u()
  => error 42883
SELECT loose()
  => error 42P01
CREATE TYPE mood AS ENUM ('sad')
CREATE FUNCTION moods(mood[]) RETURNS int RETURN 1
DROP TYPE mood
  => error 2BP01
DROP TYPE mood CASCADE
DROP FUNCTION moods
  => error 42883

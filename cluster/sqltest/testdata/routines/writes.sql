-- A volatile function sees earlier writes. The calling statement does not see the function's.
CREATE TABLE t (k int PRIMARY KEY, v int)
CREATE INDEX ON t (v)
CREATE FUNCTION put(k int) RETURNS int LANGUAGE sql AS 'INSERT INTO t VALUES (k, 0) RETURNING k'
CREATE FUNCTION seen_volatile() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM t'
CREATE FUNCTION seen_stable() RETURNS bigint LANGUAGE sql STABLE AS 'SELECT count(*) FROM t'
SELECT put(1), seen_volatile(), seen_stable()
  => put|seen_volatile|seen_stable: 1|1|0
SELECT p, (SELECT count(*) FROM t WHERE k <= p) AS seen FROM put(2) p
  => p|seen: 2|1
SELECT put(k + 10) FROM t ORDER BY k
  => put: 11; 12
SELECT count(*) FROM (SELECT put(k + 100) FROM t) s
  => count: 4
SELECT 1 AS one FROM put(3)
  => one: 1
SELECT put(4) FROM t WHERE k = 1
  => put: 4
SELECT put(5) FROM t WHERE k = 1
  => put: 5
SELECT array_agg(k ORDER BY k) FROM t
  => array_agg: {1,2,3,4,5,11,12,101,102,111,112}
INSERT INTO t VALUES (put(6) + 200, 1)
SELECT put(7), put(7)
  => error 23505
SELECT array_agg(k ORDER BY k) FROM t WHERE k IN (6, 7, 206)
  => array_agg: {6,206}
CREATE FUNCTION bump(int) RETURNS int LANGUAGE sql AS 'UPDATE t SET v = v + 1 WHERE k = $1 RETURNING v'
UPDATE t SET v = bump(k) + 5 WHERE k = 1
  => error 27000
UPDATE t SET v = bump(2) + 5 WHERE k = 1
SELECT k, v FROM t WHERE v > 0 AND k < 3 ORDER BY v
  => k|v: 2|1; 1|6
CREATE FUNCTION stable_write() RETURNS int LANGUAGE sql STABLE AS 'INSERT INTO t VALUES (50, 0) RETURNING k'
SELECT stable_write()
  => error 0A000
CREATE FUNCTION stable_ddl() RETURNS void LANGUAGE plpgsql STABLE AS 'BEGIN CREATE TABLE x (); END'
SELECT stable_ddl()
  => error 0A000
BEGIN READ ONLY
SELECT put(51)
  => error 25006
ROLLBACK
BEGIN; DECLARE c CURSOR FOR SELECT seen_stable() - (SELECT count(*) FROM t) AS more
INSERT INTO t VALUES (52, 0)
FETCH c
  => more: 0
ROLLBACK

-- An exception block undoes only its own writes, also inside a mutation.
CREATE TABLE log (n int PRIMARY KEY)
CREATE FUNCTION try(n int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log VALUES (n + 1000); INSERT INTO log VALUES (n % 2); RETURN n; EXCEPTION WHEN unique_violation THEN RETURN -n; END $$
TRUNCATE t
INSERT INTO t SELECT g, try(g) FROM generate_series(1, 3000) g
SELECT count(*), sum(v) FROM t
  => count|sum: 3000|-4501494
SELECT array_agg(n ORDER BY n) FROM log
  => array_agg: {0,1,1001,1002}
DO $$ BEGIN SET LOCAL app.x = 'a'; BEGIN SET LOCAL app.x = 'b'; PERFORM 1 / 0; EXCEPTION WHEN OTHERS THEN INSERT INTO log VALUES (ascii(current_setting('app.x'))); END; END $$
SELECT n FROM log WHERE n BETWEEN 90 AND 100
  => n: 97

-- DDL in a block or function.
DO $$ BEGIN CREATE TYPE e AS ENUM ('a'); EXCEPTION WHEN duplicate_object THEN NULL; END $$
DO $$ BEGIN CREATE TYPE e AS ENUM ('a'); EXCEPTION WHEN duplicate_object THEN NULL; END $$
DO $$ DECLARE n int := 2; BEGIN CREATE TABLE m (k int PRIMARY KEY); INSERT INTO m VALUES (n); ALTER TABLE m ADD c e DEFAULT 'a'; CREATE INDEX ON m (c); EXECUTE 'ALTER TABLE m ADD d int'; UPDATE m SET d = k + n; CREATE TABLE copy AS SELECT k, n AS n2 FROM m; END $$
SELECT * FROM m, copy
  => k|c|d|k|n2: 2|a|4|2|2
DO $$ BEGIN IF NOT EXISTS (SELECT FROM information_schema.columns WHERE table_name = 'm' AND column_name = 'z') THEN ALTER TABLE m ADD z int; END IF; END $$
DO $$ BEGIN ALTER TABLE m ADD y int; BEGIN ALTER TABLE m ADD x int; DROP TABLE copy; RAISE 'undo'; EXCEPTION WHEN OTHERS THEN ALTER TABLE m ADD w int; END; END $$
SELECT * FROM m, copy
  => k|c|d|z|y|w|k|n2: 2|a|4|NULL|NULL|NULL|2|2
DO $$ BEGIN CREATE TABLE gone (); RAISE 'undo'; END $$
  => error P0001
SELECT * FROM gone
  => error 42P01
CREATE FUNCTION make(name text) RETURNS bigint LANGUAGE plpgsql AS $$ DECLARE n bigint; BEGIN EXECUTE format('CREATE TABLE %I AS SELECT 1 a', name); EXECUTE format('SELECT count(*) FROM %I', name) INTO n; RETURN n; END $$
SELECT make('t' || g) FROM generate_series(1, 2) g
  => make: 1; 1
BEGIN; DO $$ BEGIN DROP TABLE t1; CREATE FUNCTION later() RETURNS int RETURN 1; PERFORM later(); END $$; ROLLBACK
SELECT * FROM t1
  => a: 1
SELECT later()
  => error 42883
DO $$ BEGIN VACUUM; END $$
  => error 25001
DO $$ BEGIN CREATE INDEX CONCURRENTLY ON m (d); END $$
  => error 25001
DO LANGUAGE sql 'SELECT 1'
  => error 0A000
DO LANGUAGE nothing 'x'
  => error 42704

-- Procedures.
TRUNCATE log
CREATE PROCEDURE note(n int DEFAULT 1) LANGUAGE sql AS 'INSERT INTO log VALUES (n)'
CALL note()
CALL note(n => 2)
SELECT note(3)
  => error 42809
CALL put(3)
  => error 42809
CALL nothing()
  => error 42883
CALL note((SELECT 1))
  => error 0A000
CREATE PROCEDURE swap(INOUT a int, INOUT b text, OUT c int) LANGUAGE plpgsql AS $$ BEGIN c := a; a := a + 1; b := b || '!'; END $$
CALL swap(1, 'x', NULL)
  => a|b|c: 2|x!|1
CREATE PROCEDURE one(INOUT a int) LANGUAGE sql AS 'SELECT a + 1'
CALL one(1)
  => a: 2
DO $$ DECLARE x int := 10; y text := ''; z int; BEGIN CALL swap(x, c => z, b => y); CALL note(x + z); END $$
CREATE PROCEDURE batches() LANGUAGE plpgsql AS $$ BEGIN FOR i IN 100..104 LOOP INSERT INTO log VALUES (i); IF i = 104 THEN RAISE 'late'; ELSIF i % 2 = 0 THEN COMMIT; ELSE ROLLBACK; END IF; END LOOP; END $$
BEGIN
CALL batches()
  => error 2D000
ROLLBACK
SELECT 1; CALL batches()
  => error 2D000
CREATE FUNCTION via_function() RETURNS void LANGUAGE plpgsql AS 'BEGIN CALL batches(); END'
SELECT via_function()
  => error 2D000
DO $$ BEGIN CALL batches(); EXCEPTION WHEN division_by_zero THEN NULL; END $$
  => error 2D000
DO $$ BEGIN CALL batches(); END $$
  => error P0001
SELECT array_agg(n ORDER BY n) FROM log
  => array_agg: {1,2,21,100,102}
CREATE PROCEDURE configured() LANGUAGE plpgsql SET app.x = 1 AS 'BEGIN COMMIT; END'
CALL configured()
  => error 2D000
CREATE FUNCTION commits() RETURNS void LANGUAGE sql AS 'COMMIT'
SELECT commits()
  => error 0A000
DO $$ BEGIN CREATE TABLE kept (a int); COMMIT; ALTER TABLE kept ADD b int; COMMIT AND CHAIN; DROP TABLE kept; ROLLBACK; END $$
SELECT * FROM kept
  => a|b:
-- A volatile function sees the rows that its statement has written so far.
CREATE TABLE ranks (k int PRIMARY KEY, n int)
CREATE FUNCTION next_rank() RETURNS int LANGUAGE sql AS 'SELECT coalesce(max(n), 0) + 1 FROM ranks'
INSERT INTO ranks SELECT k, next_rank() FROM generate_series(1, 3) k
UPDATE ranks SET n = next_rank()
SELECT array_agg(n ORDER BY n) FROM ranks
  => array_agg: {4,5,6}
-- So does one that returns a set, the argument of such a function, and a filter.
CREATE FUNCTION next_ranks() RETURNS SETOF int LANGUAGE sql AS 'SELECT coalesce(max(n), 0) + 1 FROM ranks'
INSERT INTO ranks SELECT k, next_ranks() FROM generate_series(11, 12) k RETURNING n
  => n: 7; 8
INSERT INTO ranks SELECT k, unnest(ARRAY[next_rank()]) FROM generate_series(13, 14) k RETURNING n
  => n: 9; 10
INSERT INTO ranks SELECT k, k FROM generate_series(15, 17) k WHERE next_rank() < 17 RETURNING n
  => n: 15; 16
CREATE VIEW ranked AS SELECT k FROM ranks
CREATE FUNCTION discard() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'
CREATE TRIGGER discard INSTEAD OF INSERT ON ranked FOR EACH ROW EXECUTE FUNCTION discard()
COPY ranked FROM STDIN /* 7|8 */ -- tag
  => COPY 2
BEGIN DEFERRABLE
COMMIT AND CHAIN
SHOW transaction_deferrable
  => transaction_deferrable: on
COMMIT
SHOW transaction_deferrable
  => transaction_deferrable: off

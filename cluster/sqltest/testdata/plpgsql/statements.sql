-- Variables, control flow and results.
CREATE TABLE t (k int PRIMARY KEY, v text)
INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, NULL)
DO $$ <<o>> DECLARE x int := 1; BEGIN DECLARE x int := x + 1; BEGIN o.x := 7; RAISE NOTICE '@% %', x, o.x; END; END $$
  => @2 7
DO $$ DECLARE n numeric(4, 1) := 1.26; i int := 2.5; s varchar(3) := 12; b bool := 'yes'::text; BEGIN RAISE NOTICE '@% % % %', n, i, s, b; END $$
  => @1.3 3 12 t
DO $$ DECLARE i int := 2147483647; BEGIN i := i + 1; END $$
  => error 22003
DO $$ DECLARE i int NOT NULL := 1; BEGIN i := NULL; END $$
  => error 22004
DO $$ DECLARE r t; BEGIN RAISE NOTICE '@%', r IS NULL; r.v := 'x'; RAISE NOTICE '@%', r; SELECT * INTO r FROM t WHERE false; RAISE NOTICE '@% %', r, FOUND; END $$
  => @t @(,x) @(,) f
DO $$ DECLARE a int[]; j jsonb; BEGIN a[3] := 1; a[1] := 2; j['x']['y'] := '1'; RAISE NOTICE '@% %', a, j; END $$
  => @{2,NULL,1} {"x": {"y": 1}}
DO $$ BEGIN <<o>> FOR i IN REVERSE 5..1 BY 2 LOOP FOR j IN 1..3 LOOP CONTINUE o WHEN j = 2; EXIT o WHEN i = 1; RAISE NOTICE '@% %', i, j; END LOOP; END LOOP; END $$
  => @5 1 @3 1
DO $$ BEGIN FOR i IN 2147483646..2147483647 LOOP RAISE NOTICE '@%', i; END LOOP; END $$
  => @2147483646 @2147483647
DO $$ DECLARE s int[]; BEGIN FOREACH s SLICE 1 IN ARRAY ARRAY[[1, 2], [3, 4]] LOOP RAISE NOTICE '@%', s; END LOOP; END $$
  => @{1,2} @{3,4}
DO $$ BEGIN CASE 3 WHEN 1, 2 THEN NULL; END CASE; END $$
  => error 20000
DO $$ DECLARE k int := 1; BEGIN PERFORM FROM t WHERE k = 1; END $$
  => error 42702
DO $$ DECLARE x int; BEGIN SELECT k INTO STRICT x FROM t; END $$
  => error P0003
DO $$ DECLARE x int; BEGIN UPDATE t SET v = v RETURNING k INTO x; END $$
  => error P0003
DO $$ DECLARE n int; BEGIN EXECUTE 'UPDATE t SET v = v WHERE k > $1' USING 1; GET DIAGNOSTICS n = ROW_COUNT; RAISE NOTICE '@% %', n, FOUND; END $$
  => @2 f
CREATE FUNCTION listed(low int) RETURNS TABLE (id int, name text) LANGUAGE plpgsql AS $$ BEGIN id := 0; RETURN NEXT; RETURN QUERY SELECT * FROM t WHERE k > low ORDER BY k; END $$
SELECT * FROM listed(1)
  => id|name: 0|NULL; 2|b; 3|NULL
CREATE FUNCTION mismatch() RETURNS SETOF int LANGUAGE plpgsql AS $$ BEGIN RETURN QUERY SELECT count(*) FROM t; END $$
SELECT mismatch()
  => error 42804
CREATE FUNCTION no_rows() RETURNS SETOF int LANGUAGE plpgsql AS $$ BEGIN RETURN QUERY SELECT 1 INTO made; END $$
SELECT no_rows()
  => error 42601

-- A handler undoes the writes of its block, but not its assignments.
DO $$ DECLARE x int := 1; BEGIN DELETE FROM t WHERE k = 3; BEGIN x := 2; DELETE FROM t; x := x / 0; EXCEPTION WHEN data_exception THEN RAISE NOTICE '@% % % %', x, SQLSTATE, SQLERRM, (SELECT count(*) FROM t); END; END $$
  => @2 22012 division by zero 2
DO $$ DECLARE c text; n text; BEGIN INSERT INTO t VALUES (1); EXCEPTION WHEN unique_violation THEN GET STACKED DIAGNOSTICS c = CONSTRAINT_NAME, n = TABLE_NAME; RAISE NOTICE '@% %', c, n; RAISE; END $$
  => @t_pkey t error 23505
DO $$ BEGIN ASSERT false; EXCEPTION WHEN OTHERS THEN NULL; END $$
  => error P0004
DO $$ BEGIN RAISE serialization_failure; EXCEPTION WHEN serialization_failure THEN RAISE NOTICE '@caught'; END $$
  => @caught
DO $$ BEGIN RAISE serialization_failure; END $$
  => error 40001

-- WHERE CURRENT OF finds the cursor through its variable.
DO $$ DECLARE low int := 0; c CURSOR FOR SELECT * FROM t WHERE k > low; BEGIN FOR r IN c LOOP UPDATE t SET v = v || r.k WHERE CURRENT OF c; END LOOP; END $$
DO $$ DECLARE c refcursor; x int; BEGIN OPEN c FOR SELECT k FROM t WHERE k = 2; FETCH c INTO x; DELETE FROM t WHERE CURRENT OF c; END $$
SELECT * FROM t
  => k|v: 1|a1
DO $$ DECLARE c CURSOR FOR SELECT k FROM t ORDER BY k; x int; BEGIN OPEN c; MOVE FORWARD ALL IN c; FETCH PRIOR FROM c INTO x; RAISE NOTICE '@%', x; END $$
  => @1
DO $$ DECLARE c NO SCROLL CURSOR FOR SELECT k FROM t; x int; BEGIN OPEN c; MOVE FORWARD ALL IN c; FETCH PRIOR FROM c INTO x; END $$
  => error 55000
DO $$ DECLARE c CURSOR (n int) FOR SELECT n; BEGIN OPEN c(1); RAISE NOTICE '@%', FOUND; END $$
  => @t

-- Transaction control.
DO $$ DECLARE c CURSOR FOR SELECT generate_series(5, 8) g; BEGIN FOR r IN c LOOP INSERT INTO t VALUES (r.g); IF r.g % 2 = 0 THEN COMMIT; ELSE ROLLBACK; END IF; END LOOP; INSERT INTO t VALUES (9), (9); END $$
  => error 23505
SELECT k FROM t ORDER BY k
  => k: 1; 6; 8
DO $$ BEGIN COMMIT; EXCEPTION WHEN division_by_zero THEN NULL; END $$
  => error 2D000

-- The result of a statement-level trigger is ignored.
CREATE FUNCTION one() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN ROW(1); END $$
CREATE TRIGGER one BEFORE DELETE ON t EXECUTE FUNCTION one()
DELETE FROM t WHERE k = 8

-- Views and standard bodies follow their schema.
CREATE SCHEMA before
CREATE TABLE before.u AS SELECT 1 AS x
CREATE VIEW uv AS SELECT x FROM before.u
CREATE FUNCTION ux() RETURNS int RETURN (SELECT x FROM before.u)
ALTER SCHEMA before RENAME TO later
SELECT x, ux() FROM uv
  => x|ux: 1|1
ALTER FUNCTION ux OWNER TO CURRENT_USER
ALTER FUNCTION ux RENAME TO ux
  => error 42723

-- The order of triggers, their variables, and the statements that fire them.
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF TG_LEVEL = 'ROW' THEN RAISE NOTICE '@%:%:%>%', TG_NAME, left(TG_OP, 1), OLD, NEW; RETURN coalesce(NEW, OLD); END IF; RAISE NOTICE '@%:%', TG_NAME, left(TG_OP, 1); RETURN NULL; END $$
CREATE TABLE t (k int PRIMARY KEY, v text)
CREATE TRIGGER bs BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON t EXECUTE FUNCTION note()
CREATE TRIGGER br BEFORE INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION note()
CREATE TRIGGER ar AFTER INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION note()
CREATE TRIGGER "as" AFTER INSERT OR UPDATE OR DELETE OR TRUNCATE ON t EXECUTE FUNCTION note()
INSERT INTO t VALUES (1, 'a'), (2, 'b') -- tag
  => @bs:I @br:I:<NULL>>(1,a) @br:I:<NULL>>(2,b) @ar:I:<NULL>>(1,a) @ar:I:<NULL>>(2,b) @as:I INSERT 0 2
UPDATE t SET v = v || v -- tag
  => @bs:U @br:U:(1,a)>(1,aa) @br:U:(2,b)>(2,bb) @ar:U:(1,a)>(1,aa) @ar:U:(2,b)>(2,bb) @as:U UPDATE 2
UPDATE t SET v = 'x' WHERE k = 1 RETURNING *
  => @bs:U @br:U:(1,aa)>(1,x) @ar:U:(1,aa)>(1,x) @as:U k|v: 1|x
UPDATE t SET v = 'x' WHERE false -- tag
  => @bs:U @as:U UPDATE 0
DELETE FROM t WHERE false -- tag
  => @bs:D @as:D DELETE 0
INSERT INTO t SELECT 1, 'a' WHERE false -- tag
  => @bs:I @as:I INSERT 0 0
INSERT INTO t SELECT * FROM t LIMIT 0 -- tag
  => @bs:I @as:I INSERT 0 0
INSERT INTO t VALUES (1, 'c'), (3, 'c'), (3, 'd') ON CONFLICT DO NOTHING -- tag
  => @bs:I @br:I:<NULL>>(1,c) @br:I:<NULL>>(3,c) @br:I:<NULL>>(3,d) @ar:I:<NULL>>(3,c) @as:I INSERT 0 1
INSERT INTO t VALUES (1, 'e'), (4, 'e') ON CONFLICT (k) DO UPDATE SET v = excluded.v -- tag
  => @bs:I @bs:U @br:I:<NULL>>(1,e) @br:U:(1,x)>(1,e) @br:I:<NULL>>(4,e) @ar:U:(1,x)>(1,e) @ar:I:<NULL>>(4,e) @as:U @as:I INSERT 0 2
INSERT INTO t VALUES (1, 'f'), (2, 'f') ON CONFLICT (k) DO UPDATE SET v = excluded.v WHERE t.k = 2 -- tag
  => @bs:I @bs:U @br:I:<NULL>>(1,f) @br:I:<NULL>>(2,f) @br:U:(2,bb)>(2,f) @ar:U:(2,bb)>(2,f) @as:U @as:I INSERT 0 1
INSERT INTO t VALUES (9, 'f'), (9, 'g') ON CONFLICT (k) DO UPDATE SET v = excluded.v
  => @bs:I @bs:U @br:I:<NULL>>(9,f) @br:I:<NULL>>(9,g) error 21000
UPSERT INTO t VALUES (1, 'e')
  != @bs:I @bs:U @br:I:<NULL>>(1,e) @br:U:(1,e)>(1,e) @ar:U:(1,e)>(1,e) @as:U @as:I
COPY t FROM STDIN /* 5 a|6 b|7 c */ -- tag
  => @bs:I @br:I:<NULL>>(5,a) @br:I:<NULL>>(6,b) @br:I:<NULL>>(7,c) @ar:I:<NULL>>(5,a) @ar:I:<NULL>>(6,b) @ar:I:<NULL>>(7,c) @as:I COPY 3
COPY t FROM STDIN /* */ -- tag
  => @bs:I @as:I COPY 0
WITH d AS (DELETE FROM t WHERE k = 7 RETURNING k) SELECT * FROM d
  => @bs:D @br:D:(7,c)><NULL> @ar:D:(7,c)><NULL> @as:D k: 7
WITH d AS (DELETE FROM t WHERE k = 6 RETURNING k) SELECT 1 AS unused
  => @bs:D @br:D:(6,b)><NULL> @ar:D:(6,b)><NULL> @as:D unused: 1
UPDATE t SET v = s.v FROM (VALUES (1, 'j')) s (k, v) WHERE s.k = t.k RETURNING t.v, s.k
  => @bs:U @br:U:(1,e)>(1,j) @ar:U:(1,e)>(1,j) @as:U v|k: j|1
DELETE FROM t USING (VALUES (5), (5)) s (k) WHERE s.k = t.k -- tag
  => @bs:D @br:D:(5,a)><NULL> @ar:D:(5,a)><NULL> @as:D DELETE 1
DELETE FROM t WHERE k BETWEEN 2 AND 2 -- tag
  => @bs:D @br:D:(2,f)><NULL> @ar:D:(2,f)><NULL> @as:D DELETE 1
DELETE FROM t WHERE k BETWEEN 3 AND 4 -- tag
  => @bs:D @br:D:(3,c)><NULL> @br:D:(4,e)><NULL> @ar:D:(3,c)><NULL> @ar:D:(4,e)><NULL> @as:D DELETE 2
DELETE FROM t -- tag
  => @bs:D @br:D:(1,j)><NULL> @ar:D:(1,j)><NULL> @as:D DELETE 1
TRUNCATE t
  => @bs:T @as:T

-- Without BEFORE ROW triggers, rows are written in batches.
DROP TRIGGER br ON t
INSERT INTO t VALUES (1, 'a'), (2, 'b') -- tag
  => @bs:I @ar:I:<NULL>>(1,a) @ar:I:<NULL>>(2,b) @as:I INSERT 0 2
INSERT INTO t VALUES (3, 'c') -- tag
  => @bs:I @ar:I:<NULL>>(3,c) @as:I INSERT 0 1
UPDATE t SET k = k + 10 WHERE k = 3 -- tag
  => @bs:U @ar:U:(3,c)>(13,c) @as:U UPDATE 1
UPDATE t SET v = 'x' WHERE false -- tag
  => @bs:U @as:U UPDATE 0
COPY t FROM STDIN /* 5 a|6 b|7 c */ -- tag
  => @bs:I @ar:I:<NULL>>(5,a) @ar:I:<NULL>>(6,b) @ar:I:<NULL>>(7,c) @as:I COPY 3
DELETE FROM t WHERE k = 1 -- tag
  => @bs:D @ar:D:(1,a)><NULL> @as:D DELETE 1
DELETE FROM t WHERE k > 2 AND k < 7 -- tag
  => @bs:D @ar:D:(5,a)><NULL> @ar:D:(6,b)><NULL> @as:D DELETE 2
DROP TRIGGER ar ON t
DROP TRIGGER bs ON t
DELETE FROM t -- tag
  => @as:D DELETE 3
UPSERT INTO t VALUES (1, 'a')
  != @as:U @as:I
DROP TRIGGER "as" ON t
DROP TRIGGER "as" ON t
  => error 42704
DROP TRIGGER IF EXISTS "as" ON t
DELETE FROM t

-- An AFTER trigger that fails undoes a statement that could have committed in one phase.
CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE EXCEPTION 'no'; END $$
CREATE TRIGGER f AFTER INSERT ON t FOR EACH ROW WHEN (new.v = 'bad') EXECUTE FUNCTION fail()
INSERT INTO t VALUES (1, 'bad')
  => error P0001
INSERT INTO t VALUES (2, 'good')
SELECT * FROM t
  => k|v: 2|good

-- A BEFORE trigger changes or skips a row. Checks, computed columns and indexes see the result.
CREATE TABLE b (k int PRIMARY KEY, v int NOT NULL CHECK (v < 100), twice int GENERATED ALWAYS AS (2 * v) STORED, u int UNIQUE)
CREATE INDEX ON b (v) WHERE v > 5
CREATE FUNCTION fix() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF NEW.v < 0 THEN RETURN NULL; END IF; NEW.v := coalesce(NEW.v, 0) + TG_ARGV[0]::int; NEW.u := NEW.v; RETURN NEW; END $$
CREATE TRIGGER fix BEFORE INSERT OR UPDATE ON b FOR EACH ROW EXECUTE FUNCTION fix(5)
INSERT INTO b (k, v) VALUES (1, NULL), (2, -1), (3, 3) RETURNING * -- tag
  => k|v|twice|u: 1|5|10|5; 3|8|16|8 INSERT 0 2
INSERT INTO b (k, v) VALUES (4, 96)
  => error 23514
INSERT INTO b (k, v) VALUES (4, 3)
  => error 23505
UPDATE b SET k = k WHERE k = 1 RETURNING *
  => k|v|twice|u: 1|10|20|10
SELECT k, u FROM b WHERE v > 5 ORDER BY v
  => k|u: 3|8; 1|10
SELECT k FROM b WHERE u = 10
  => k: 1
COPY b (k, v) FROM STDIN /* 5 -1|6 20|7 -1 */ -- tag
  => COPY 1
INSERT INTO b (k, v) VALUES (1, 30) ON CONFLICT (k) DO UPDATE SET v = excluded.v RETURNING *
  => k|v|twice|u: 1|40|80|40

-- WHEN and UPDATE OF.
CREATE TABLE w (k int PRIMARY KEY, a int, b int)
INSERT INTO w VALUES (1, 1, 1)
CREATE TRIGGER of_a AFTER UPDATE OF a ON w FOR EACH ROW EXECUTE FUNCTION note()
CREATE TRIGGER of_b BEFORE UPDATE OF b ON w EXECUTE FUNCTION note()
CREATE TRIGGER changed AFTER UPDATE ON w FOR EACH ROW WHEN (old.* IS DISTINCT FROM new.*) EXECUTE FUNCTION note()
UPDATE w SET a = a
  => @of_a:U:(1,1,1)>(1,1,1)
UPDATE w SET b = 2
  => @of_b:U @changed:U:(1,1,1)>(1,1,2)
CREATE FUNCTION is_big(int) RETURNS bool LANGUAGE sql AS 'SELECT $1 > 10'
CREATE TRIGGER big BEFORE INSERT ON w FOR EACH ROW WHEN (is_big(new.a)) EXECUTE FUNCTION note()
INSERT INTO w VALUES (2, 2, 2), (3, 30, 3)
  => @big:I:<NULL>>(3,30,3)
DROP FUNCTION is_big
  => error 2BP01
ALTER FUNCTION is_big RENAME TO is_large
ALTER TABLE w RENAME a TO c
INSERT INTO w VALUES (4, 40, 4)
  => @big:I:<NULL>>(4,40,4)
DROP FUNCTION is_large CASCADE
INSERT INTO w VALUES (5, 50, 5)
ALTER TABLE w DROP c
  => error 2BP01
ALTER TABLE w ADD d int DEFAULT 7
UPDATE w SET d = 8 WHERE k = 1
  => @changed:U:(1,1,2,7)>(1,1,2,8)
DROP FUNCTION note
  => error 2BP01

-- Modes.
CREATE TABLE m (k int)
CREATE TRIGGER o AFTER INSERT ON m EXECUTE FUNCTION note()
CREATE TRIGGER r AFTER INSERT ON m EXECUTE FUNCTION note()
CREATE TRIGGER a AFTER INSERT ON m EXECUTE FUNCTION note()
ALTER TABLE m ENABLE REPLICA TRIGGER r, ENABLE ALWAYS TRIGGER a
PREPARE add AS INSERT INTO m VALUES (1)
EXECUTE add
  => @a:I @o:I
SET session_replication_role = replica
EXECUTE add
  => @a:I @r:I
RESET session_replication_role
ALTER TABLE m DISABLE TRIGGER ALL
EXECUTE add
ALTER TABLE m ENABLE TRIGGER o
EXECUTE add
  => @o:I
SELECT tgname, tgenabled, pg_get_triggerdef(oid) FROM pg_trigger WHERE tgrelid = 'm'::regclass ORDER BY 1
  => tgname|tgenabled|pg_get_triggerdef: a|D|CREATE TRIGGER a AFTER INSERT ON public.m FOR EACH STATEMENT EXECUTE FUNCTION note(); o|O|CREATE TRIGGER o AFTER INSERT ON public.m FOR EACH STATEMENT EXECUTE FUNCTION note(); r|D|CREATE TRIGGER r AFTER INSERT ON public.m FOR EACH STATEMENT EXECUTE FUNCTION note()

-- The actions of foreign keys fire the triggers of the referencing table.
CREATE TABLE p (k int PRIMARY KEY)
CREATE TABLE c (k int PRIMARY KEY, p int REFERENCES p ON DELETE CASCADE ON UPDATE SET NULL)
INSERT INTO p VALUES (1), (2), (3), (4)
INSERT INTO c VALUES (1, 1), (2, 2), (3, 3)
CREATE TRIGGER br BEFORE UPDATE OR DELETE ON c FOR EACH ROW EXECUTE FUNCTION note()
CREATE TRIGGER ar AFTER UPDATE OR DELETE ON c FOR EACH ROW EXECUTE FUNCTION note()
CREATE TRIGGER "as" AFTER UPDATE OR DELETE ON c EXECUTE FUNCTION note()
CREATE TRIGGER tr AFTER TRUNCATE ON c EXECUTE FUNCTION note()
DELETE FROM p WHERE k = 1
  => @br:D:(1,1)><NULL> @ar:D:(1,1)><NULL> @as:D
UPDATE p SET k = 20 WHERE k = 2
  => @br:U:(2,2)>(2,) @ar:U:(2,2)>(2,) @as:U
UPDATE p SET k = k
DELETE FROM p WHERE k = 4
  => @as:D
TRUNCATE p CASCADE
  => @tr:T

-- Transition tables hold all rows of the statement, its cascades and its batches.
CREATE FUNCTION rows_of() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE o text; n text; BEGIN IF TG_OP <> 'INSERT' THEN SELECT string_agg(x::text, '' ORDER BY k) INTO o FROM old_rows x; END IF; IF TG_OP <> 'DELETE' THEN EXECUTE 'SELECT string_agg(x::text, '''' ORDER BY k) FROM new_rows x' INTO n; END IF; RAISE NOTICE '@%:%>%', TG_NAME, o, n; RETURN NULL; END $$
CREATE TABLE tree (k int PRIMARY KEY, up int REFERENCES tree ON DELETE CASCADE)
CREATE TRIGGER i AFTER INSERT ON tree REFERENCING NEW TABLE new_rows EXECUTE FUNCTION rows_of()
CREATE TRIGGER u AFTER UPDATE ON tree REFERENCING NEW TABLE new_rows OLD TABLE old_rows EXECUTE FUNCTION rows_of()
CREATE TRIGGER d AFTER DELETE ON tree REFERENCING OLD TABLE old_rows EXECUTE FUNCTION rows_of()
COPY tree FROM STDIN /* 1 1|2 1|3 2 */
  => @i:<NULL>>(1,1)(2,1)(3,2)
COPY tree FROM STDIN /* 11 13|12 13|13 13 */
  => @i:<NULL>>(11,13)(12,13)(13,13)
INSERT INTO tree VALUES (3, 1), (4, 1) ON CONFLICT (k) DO UPDATE SET up = excluded.up
  => @u:(3,2)>(3,1) @i:<NULL>>(4,1)
WITH a AS (INSERT INTO tree VALUES (5, 4)) INSERT INTO tree VALUES (6, 4)
  => @i:<NULL>>(5,4)(6,4)
DELETE FROM tree WHERE k = 1
  => @d:(1,1)(2,1)(3,1)(4,1)(5,4)(6,4)><NULL>
CREATE FUNCTION peek() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT count(*) FROM new_rows); END $$
CREATE FUNCTION calls_peek() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM peek(); RETURN NULL; END $$
CREATE OR REPLACE TRIGGER i AFTER INSERT ON tree REFERENCING NEW TABLE new_rows EXECUTE FUNCTION calls_peek()
INSERT INTO tree VALUES (1, 1)
  => error 42P01

-- INSTEAD OF triggers make a view writable.
CREATE TABLE base (k int PRIMARY KEY, v text)
CREATE VIEW loud AS SELECT k, upper(v) AS v FROM base
CREATE FUNCTION write_base() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN DELETE FROM base WHERE k = OLD.k; IF TG_OP = 'DELETE' THEN RETURN OLD; ELSIF NEW.v IS NULL THEN RETURN NULL; END IF; INSERT INTO base VALUES (NEW.k, lower(NEW.v)); NEW.v := upper(NEW.v); RETURN NEW; END $$
CREATE TRIGGER w INSTEAD OF INSERT OR UPDATE OR DELETE ON loud FOR EACH ROW EXECUTE FUNCTION write_base()
CREATE TRIGGER s AFTER INSERT OR UPDATE OR DELETE ON loud EXECUTE FUNCTION note()
INSERT INTO loud VALUES (1, 'Aa'), (2, NULL), (3, 'c') RETURNING * -- tag
  => @s:I k|v: 1|AA; 3|C INSERT 0 2
UPDATE loud SET v = v || 'x' WHERE k = 1 RETURNING * -- tag
  => @s:U k|v: 1|AAX UPDATE 1
DELETE FROM loud WHERE v = 'C' RETURNING * -- tag
  => @s:D k|v: 3|C DELETE 1
COPY loud FROM STDIN /* 4 D */ -- tag
  => @s:I COPY 1
INSERT INTO loud VALUES (5, 'e') ON CONFLICT DO NOTHING
  => @s:I
INSERT INTO loud VALUES (5, 'e') ON CONFLICT (k) DO NOTHING
  => error 42P10
SELECT * FROM base ORDER BY k
  => k|v: 1|aax; 4|d; 5|e
CREATE OR REPLACE VIEW loud AS SELECT k, upper(v) AS v FROM base WHERE k > 0
DELETE FROM loud -- tag
  => @s:D DELETE 3

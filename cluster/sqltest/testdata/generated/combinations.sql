-- A statement reports its own error after its trigger has changed the schema.
CREATE TABLE emptied (k int)
CREATE TABLE guarded (k int NOT NULL)
CREATE FUNCTION empty_other() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN TRUNCATE emptied; RETURN NEW; END $$
CREATE TRIGGER b BEFORE INSERT ON guarded FOR EACH ROW EXECUTE FUNCTION empty_other()
INSERT INTO guarded VALUES (NULL)
  => error 23502
DROP TRIGGER b ON guarded

-- RESTART also applies to a new sequence.
CREATE SEQUENCE restarted RESTART WITH 7
SELECT nextval('restarted')
  => nextval: 7
CREATE SEQUENCE beyond MAXVALUE 2 RESTART WITH 7
  => error 22023

-- An index or a generated column refuses a function before it calls it.
INSERT INTO guarded VALUES (0)
CREATE FUNCTION inverse(n int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN 1 / n; END $$
DO $$ BEGIN CREATE INDEX ON guarded (inverse(k)); END $$
  => error 42P17
ALTER TABLE guarded ADD g int NOT NULL GENERATED ALWAYS AS (inverse(k)) STORED
  => error 42P17

-- Generated columns.
CREATE TABLE plain (a int)
CREATE TABLE computing (own int, a int GENERATED ALWAYS AS (own + 1) STORED) INHERITS (plain)
ALTER TABLE plain ADD b int GENERATED ALWAYS AS (a + 1) STORED
  => error 42P17
INSERT INTO computing (own) VALUES (1)
UPDATE computing SET (own, a) = (5, DEFAULT) RETURNING a
  => a: 6

-- LIKE copies a deferrable primary key too.
CREATE TABLE deferring (k int PRIMARY KEY DEFERRABLE)
CREATE TABLE two_keys (LIKE deferring INCLUDING INDEXES, x int PRIMARY KEY)
  => error 42P16

-- A table without columns can have rows.
CREATE TABLE bare AS SELECT FROM generate_series(1, 2)
SELECT count(*) FROM bare
  => count: 2
DROP TABLE bare

-- No clause or argument is ignored.
SELECT make_interval(days => 2) FILTER (WHERE false)
  => error 42809
CREATE TYPE pair AS (n int)
CREATE FUNCTION n_of(pair) RETURNS int RETURN $1.n
CREATE CAST (pair AS int) WITH FUNCTION n_of(pair, int)
  != error 0A000

SELECT - -2147483648 AS n
  => n: 2147483648

CREATE SCHEMA named_twice
DROP SCHEMA named_twice, named_twice

-- The default of a new column needs EXECUTE even in an empty table.
CREATE ROLE column_adder
CREATE TABLE unfilled (k int)
ALTER TABLE unfilled OWNER TO column_adder
ALTER FUNCTION inverse IMMUTABLE
CREATE DOMAIN inverted AS int DEFAULT inverse(1)
REVOKE ALL ON FUNCTION inverse FROM public
SET ROLE column_adder
ALTER TABLE unfilled ADD n int GENERATED ALWAYS AS (inverse(k)) STORED
  => error 42501
ALTER TABLE unfilled ADD n inverted
  => error 42501
ALTER TABLE unfilled ADD n int DEFAULT inverse(1)
  => error 42501
RESET ROLE

-- With a BEFORE ROW trigger, an update recomputes each generated column, and fires its UPDATE OF triggers.
CREATE TABLE recomputed (n int, remark text, twice int GENERATED ALWAYS AS (2 * n) STORED); INSERT INTO recomputed VALUES (1, '')
CREATE FUNCTION refuse_change() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'changed'; END $$
CREATE TRIGGER watches AFTER UPDATE OF twice ON recomputed FOR EACH ROW EXECUTE FUNCTION refuse_change()
UPDATE recomputed SET remark = 'a'
CREATE FUNCTION raise_input() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.n := NEW.n + 1; RETURN NEW; END $$
CREATE TRIGGER raises BEFORE UPDATE ON recomputed FOR EACH ROW EXECUTE FUNCTION raise_input()
UPDATE recomputed SET remark = 'b'
  => error P0001

-- The index of a constraint goes only with its constraint.
CREATE TABLE constrained (k int CONSTRAINT one_each UNIQUE)
DROP INDEX one_each CASCADE
  => error 2BP01

-- A nested row keeps the fields of the base row for the keys that the JSON lacks.
CREATE TYPE inner_row AS (a text, b int); CREATE TYPE outer_row AS (i int, r inner_row)
SELECT r FROM jsonb_populate_record(ROW(1, ROW('x', 3)::inner_row)::outer_row, '{"r": {"a": "y"}}')
  => r: (y,3)
SELECT r FROM json_populate_record(ROW(1, ROW('x', 3)::inner_row)::outer_row, '{"r": {"a": null}}')
  => r: (,3)

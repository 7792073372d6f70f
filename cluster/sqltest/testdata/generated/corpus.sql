-- A statement that stores the rows of a query reports their number.
CREATE TABLE member AS SELECT 1 AS who UNION SELECT 2 -- tag
  => SELECT 2
CREATE TABLE IF NOT EXISTS member AS SELECT 1 -- tag
  => CREATE TABLE AS
CREATE MATERIALIZED VIEW unfilled AS SELECT 1 AS a WITH NO DATA -- tag
  => CREATE MATERIALIZED VIEW
DO $$ DECLARE n int; BEGIN CREATE TABLE copied AS TABLE member; GET DIAGNOSTICS n = ROW_COUNT; RAISE NOTICE '@%', n; END $$
  => @2
TRUNCATE copied -- tag
  => TRUNCATE TABLE
COMMENT ON TABLE copied IS 'empty' -- tag
  => COMMENT
CREATE ROLE viewer
CREATE ROLE viewers
GRANT viewers TO viewer -- tag
  => GRANT ROLE
DROP USER viewers -- tag
  => DROP ROLE

-- A view with TABLE follows changes of its table.
CREATE VIEW members AS SELECT 1 IN (TABLE member) AS found
ALTER TABLE member RENAME who TO id
ALTER TABLE member ADD extra int
ALTER TABLE member RENAME TO person
SELECT * FROM members
  => found: t

-- A view does not depend on what the policies of its tables read, unless it reads that itself.
CREATE TABLE allowed (id int)
CREATE POLICY listed ON person USING (id IN (SELECT id FROM allowed))
ALTER TABLE person ENABLE ROW LEVEL SECURITY
GRANT SELECT ON person, allowed TO viewer
GRANT CREATE ON SCHEMA public TO viewer
SET ROLE viewer
CREATE VIEW survives AS SELECT count(*) FROM person
CREATE VIEW dropped AS SELECT count(*) FROM person, allowed
RESET ROLE
DROP TABLE allowed CASCADE
SELECT * FROM survives
  => count: 0
SELECT to_regclass('dropped')
  => to_regclass: NULL

-- set_config accepts NULL. As the value, it resets the variable.
SELECT set_config('app.tenant', 'a', NULL)
  => set_config: a
SELECT set_config('app.tenant', NULL, false) = '' AS cleared
  => cleared: t
SELECT current_setting('app.tenant') = '' AS cleared
  => cleared: t
SELECT set_config(NULL, 'a', false)
  => error 22004

-- Clauses that cannot apply are refused.
SELECT * FROM unnest(DISTINCT ARRAY[1, 1])
  => error 42809
SELECT * FROM jsonb_to_record('{"x": 1}' ORDER BY 1) AS (x int)
  => error 42809
INSERT INTO copied VALUES (1) FOR UPDATE
  => error 0A000
SELECT * FROM members ORDER BY PRIMARY KEY members
  != error 42809
CREATE TABLE circular (g int GENERATED ALWAYS AS (g * 2) STORED)
  != error 42P16

SELECT 'a'::"char"
  => char: a
CREATE EXTENSION hstore
SELECT hstore(DISTINCT 'k', 'v')
  => error 42809

-- The columns of LIKE stay at their place.
CREATE TABLE counted (k int PRIMARY KEY, n int CHECK (n > 0))
CREATE TABLE mixed (first int, LIKE counted INCLUDING ALL, middle int, LIKE copied)
INSERT INTO mixed VALUES (0, 1, 2, 3, 4) RETURNING *
  => first|k|n|middle|who: 0|1|2|3|4
CREATE TABLE twice (LIKE counted INCLUDING INDEXES, x int PRIMARY KEY)
  => error 42P16

-- DO UPDATE evaluates its assignments only for rows that conflict.
CREATE SEQUENCE updates
INSERT INTO counted VALUES (1, 5) ON CONFLICT (k) DO UPDATE SET n = 1 / (excluded.n - 5)
INSERT INTO counted VALUES (0, 5), (1, 5), (2, 5) ON CONFLICT (k) DO UPDATE SET n = nextval('updates')
SELECT nextval('updates')
  => nextval: 2
INSERT INTO counted VALUES (1, 5) ON CONFLICT (k) WHERE missing > 1 DO NOTHING
  => error 42703

-- A zone on a partitioned table is refused at once, and not by every later change.
CREATE TABLE parted (k int) PARTITION BY LIST (k)
ALTER TABLE parted CONFIGURE ZONE USING num_replicas = 3
  != error 0A000
ALTER TABLE parted ADD n int

-- A view that does not read a column lets its type change.
CREATE TABLE prices (k int PRIMARY KEY, price int)
INSERT INTO prices VALUES (1, 2)
CREATE VIEW priced AS SELECT k FROM prices
ALTER TABLE prices ALTER price TYPE numeric(6, 2)
SELECT price FROM prices JOIN priced USING (k)
  => price: 2.00

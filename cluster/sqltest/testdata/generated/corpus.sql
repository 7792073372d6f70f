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
VALUES (1) ORDER BY PRIMARY KEY copied
  != error 0A000
SELECT count(*) OVER (ORDER BY PRIMARY KEY copied) FROM copied
  != error 0A000
SELECT array_agg(who ORDER BY PRIMARY KEY copied) FROM copied
  != error 0A000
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

-- LIKE cannot repeat the name of a column.
CREATE TABLE repeats (price text, LIKE prices)
  => error 42701
CREATE TABLE repeats (LIKE prices, LIKE prices)
  => error 42701

-- Conversions and functions for rare types.
SELECT '10.0.0.1'::inet::name AS i, pg_collation_for(NULL::text) AS c
  => i|c: 10.0.0.1|"default"
SELECT true::name AS b, to_json('7'::xid8) AS x, 'a:16383'::tsvector || 'a:1A b:1,2B' AS v
  => b|x|v: t|"7"|'a':16383 'b':16383
CREATE EXTENSION IF NOT EXISTS citext
SELECT translate('Abc'::citext, 'a'::text, '4') AS with_text, translate('Abc'::citext, 'a', '4') AS with_literal
  => with_text|with_literal: Abc|4bc

-- An untyped literal in a subquery or beside UNION is not cut or rounded to the type that it meets.
CREATE TABLE limited (s varchar(3) COLLATE "en-x-icu", a varchar(3)[], v varchar(3), n numeric(3, 1), b bit(2)[])
INSERT INTO limited (s) SELECT 'long'
  => error 22001
INSERT INTO limited (a) SELECT '{long}'
  => error 22001
INSERT INTO limited (b) SELECT '{101}'
  => error 22026
INSERT INTO limited (v, n) SELECT 'lon', '1.25'
SELECT v IN (SELECT 'long') AS v FROM limited
  => v: f
SELECT v, n FROM limited UNION ALL SELECT 'long', '1.25' ORDER BY 1
  => v|n: lon|1.3; long|1.25

-- Replacing a trigger enables it in the partitions too.
CREATE TABLE parted1 PARTITION OF parted DEFAULT
CREATE FUNCTION announce() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '@fired'; RETURN NEW; END $$
CREATE TRIGGER announces BEFORE INSERT ON parted FOR EACH ROW EXECUTE FUNCTION announce()
ALTER TABLE parted DISABLE TRIGGER announces
CREATE OR REPLACE TRIGGER announces BEFORE INSERT ON parted FOR EACH ROW EXECUTE FUNCTION announce()
INSERT INTO parted1 VALUES (1)
  => @fired

-- A definition names the schema of a range's constructor if the search path lacks it.
CREATE SCHEMA aside
SET search_path = aside
CREATE TYPE hours AS RANGE (subtype = time)
CREATE TABLE shifts (a time, b time, CONSTRAINT lasts CHECK (NOT isempty(hours(a, b))))
RESET search_path
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'lasts'
  => pg_get_constraintdef: CHECK ((NOT isempty(aside.hours(a, b))))

-- The grouped primary key determines the columns in windows and in functions that return rows.
CREATE TABLE grouped (k int PRIMARY KEY, a int, b int, c int, d int, e int)
INSERT INTO grouped VALUES (1, 2, 1, 5, 1, 1), (2, 1, 1, 6, 1, 2)
SELECT k, sum(c) FILTER (WHERE d = 1) OVER (PARTITION BY b ORDER BY a) FROM grouped GROUP BY k ORDER BY k
  => k|sum: 1|11; 2|6
SELECT generate_series(1, e) AS i FROM grouped GROUP BY k ORDER BY 1
  => i: 1; 1; 2
SELECT 1 ORDER BY PRIMARY KEY grouped
  != error 42703

-- It determines only the columns of its own table in FROM.
SELECT k, x.a FROM grouped x JOIN grouped y USING (k) GROUP BY k ORDER BY k
  => k|a: 1|2; 2|1
SELECT k, a FROM (SELECT x.k, y.a FROM grouped x, grouped y) s GROUP BY k
  => error 42803
SELECT k, a2 FROM (grouped x CROSS JOIN grouped y) j (k, a, b, c, d, e, k2, a2) GROUP BY k
  => error 42803
CREATE VIEW all_grouped AS SELECT * FROM grouped
SELECT k, a FROM all_grouped GROUP BY k
  => error 42803
CREATE VIEW grouped_by_key AS SELECT k, a FROM grouped GROUP BY k
ALTER TABLE grouped RENAME a TO renamed
SELECT * FROM grouped_by_key ORDER BY k
  => k|a: 1|2; 2|1

-- A sum of floats keeps the sign of zero, and reports an overflow.
CREATE TABLE floats (k int, x float8)
INSERT INTO floats VALUES (1, '-0'), (2, 1e308), (2, 1e308), (3, 'Infinity'), (3, 1)
SELECT k, sum(x) FROM floats WHERE k <> 2 GROUP BY k ORDER BY k
  => k|sum: 1|-0; 3|Infinity
SELECT sum(x) FROM floats WHERE k = 2
  => error 22003

-- The column of a view has the default of its domain, not that of its table.
CREATE DOMAIN seven AS int DEFAULT 7
CREATE TABLE defaulted (k int, shown seven DEFAULT 5, hidden seven DEFAULT 5)
CREATE VIEW partly AS SELECT k, shown FROM defaulted
INSERT INTO partly (k) VALUES (1)
CREATE VIEW only_key AS SELECT k FROM partly
INSERT INTO only_key VALUES (2)
SELECT * FROM defaulted ORDER BY k
  => k|shown|hidden: 1|7|5; 2|7|5
ALTER DOMAIN seven SET DEFAULT (NULL)
INSERT INTO partly (k) VALUES (3) RETURNING shown
  => shown: 5

-- A view of a temporary relation is temporary.
CREATE TEMP TABLE scratch (a int)
CREATE VIEW over_scratch AS TABLE scratch
CREATE VIEW over_both AS SELECT (SELECT a FROM over_scratch) FROM defaulted
CREATE VIEW over_neither AS TABLE defaulted
SELECT relname, relpersistence FROM pg_class WHERE relname LIKE 'over\_%' ORDER BY 1
  => relname|relpersistence: over_both|t; over_neither|p; over_scratch|t
CREATE VIEW public.qualified AS TABLE scratch
  => error 42P16
CREATE MATERIALIZED VIEW stored AS TABLE scratch
  => error 0A000

-- A primary key that is added later cannot repeat a column either.
CREATE TABLE keyless (a int, b int)
ALTER TABLE keyless ADD PRIMARY KEY (a, a)
  != error 42P17

-- NULL fields are equal in all rows except constructors, whether or not the row has a named type.
CREATE TABLE gaps (a int, b text)
INSERT INTO gaps VALUES (1, NULL)
SELECT s = s AS same, s <> s AS other, s IN (s) AS listed, s = ANY (ARRAY[s]) AS element, ROW(s.*) = ROW(s.*) AS built FROM (VALUES (1, NULL::int)) s
  => same|other|listed|element|built: t|f|t|t|NULL
SELECT g = g AS renamed, r = r AS nested, r IN (SELECT ROW(1, NULL::int)) AS selected FROM gaps g (x, y), (SELECT ROW(1, NULL::int) AS r) s
  => renamed|nested|selected: t|t|t
SELECT (ROW(a, b), 1) = (ROW(a, b), 1) AS inside, (ROW(a, b), b) = (ROW(a, b), b) AS beside, (a, b) = (SELECT a, b) AS query FROM gaps
  => inside|beside|query: t|NULL|NULL
SELECT ROW((s).*) = ROW((s).*) AS rebuilt, (SELECT s) = (SELECT s) AS queried, ROW(1, NULL::int) = ANY (ARRAY(SELECT s)) AS element FROM (VALUES (1, NULL::int)) s
  => rebuilt|queried|element: NULL|t|t
SELECT count(*) FROM (SELECT ROW(a, b) AS r FROM gaps) x JOIN (SELECT ROW(a, b) AS r FROM gaps) y USING (r)
  => count: 1
CREATE FUNCTION fail_update() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'changed'; END $$
CREATE TRIGGER changed AFTER UPDATE ON gaps FOR EACH ROW WHEN (old.* <> new.*) EXECUTE FUNCTION fail_update()
UPDATE gaps SET b = NULL
UPDATE gaps SET b = 'x'
  => error P0001

-- A malformed literal is refused even if no row needs it.
CREATE TYPE hours AS RANGE (subtype = time)
SELECT a FROM gaps WHERE a < 0 AND ''::hours IS NULL
  => error 22P02
SELECT CASE WHEN a < 0 THEN '[x,)'::daterange END FROM gaps
  => error 22007
SELECT CASE WHEN a < 0 THEN 'x'::interval END FROM gaps
  => error 22007
SELECT CASE WHEN a < 0 THEN '{x}'::date[] END FROM gaps
  => error 22007

-- ONLY in a view does not keep new rows from the partitions.
CREATE TABLE routed (k int) PARTITION BY LIST (k)
CREATE TABLE routed1 PARTITION OF routed DEFAULT
CREATE VIEW only_routed AS SELECT * FROM ONLY routed
INSERT INTO only_routed VALUES (1)
SELECT (SELECT count(*) FROM routed1) AS stored, (SELECT count(*) FROM only_routed) AS shown
  => stored|shown: 1|0

-- REFERENCES on the referenced columns suffices for a foreign key.
CREATE TABLE referenced (k int PRIMARY KEY, u int UNIQUE)
CREATE ROLE referrer
GRANT REFERENCES (k) ON referenced TO referrer
GRANT CREATE ON SCHEMA public TO referrer
SET ROLE referrer
CREATE TABLE by_key (k int REFERENCES referenced)
CREATE TABLE by_name (k int REFERENCES referenced (k))
CREATE TABLE by_other (u int REFERENCES referenced (u))
  => error 42501
RESET ROLE

SELECT '(1)'::record
  => error 0A000
SELECT 1::float(54)
  => error 22023

-- A row that moves must satisfy the policies after the triggers of its new partition.
CREATE TABLE moving (k int, n int) PARTITION BY LIST (k)
CREATE TABLE moving1 PARTITION OF moving FOR VALUES IN (1)
CREATE TABLE moving2 PARTITION OF moving DEFAULT
INSERT INTO moving VALUES (1, 0)
CREATE FUNCTION copy_key() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n := NEW.k; RETURN NEW; END'
CREATE TRIGGER copies BEFORE INSERT ON moving FOR EACH ROW EXECUTE FUNCTION copy_key()
ALTER TABLE moving ENABLE ROW LEVEL SECURITY
CREATE POLICY reads ON moving FOR SELECT USING (true)
CREATE POLICY updates ON moving FOR UPDATE USING (true) WITH CHECK (n <> 2)
GRANT ALL ON moving TO referrer
SET ROLE referrer
UPDATE moving SET k = 2
  => error 42501
UPDATE moving SET k = 3 RETURNING n
  => n: 3
RESET ROLE

CREATE TYPE several AS (n int)
CREATE FUNCTION each_of(several) RETURNS SETOF int LANGUAGE sql AS 'SELECT 1'
CREATE CAST (several AS int) WITH FUNCTION each_of(several)
  => error 42P17
ALTER INDEX referenced_u_key OWNER TO nobody_known
  => error 42704

-- An xid8 with a leading zero is octal or hexadecimal.
SELECT '0101'::xid8 a, '0x1F'::xid8 b, '0'::xid8 c
  => a|b|c: 65|31|0

-- A view does not show the tableoid of its table.
CREATE TABLE sharded (k int) PARTITION BY LIST (k)
CREATE TABLE shard PARTITION OF sharded DEFAULT
CREATE VIEW shards AS TABLE sharded
INSERT INTO shards VALUES (1) RETURNING tableoid
  != error 0A000
INSERT INTO shards VALUES (1) RETURNING k
  => k: 1

-- The expression of a new column is checked before it is evaluated, also in a transaction.
CREATE TABLE widened AS SELECT 1 AS k
BEGIN
ALTER TABLE widened ADD who numeric DEFAULT current_user::text
  => error 42804
ROLLBACK
BEGIN
ALTER TABLE widened ADD missing bit(3) GENERATED ALWAYS AS (k IS NULL) STORED
  => error 42804
ROLLBACK

-- SET DEFAULT fails if the default is the key that is lost, also where unchanged keys are not checked.
CREATE TABLE fallback (k int PRIMARY KEY)
INSERT INTO fallback VALUES (1)
CREATE TABLE falling (k int DEFAULT 1)
INSERT INTO falling VALUES (1)
ALTER TABLE falling ADD FOREIGN KEY (k) REFERENCES fallback ON DELETE SET DEFAULT ON UPDATE SET DEFAULT NOT VALID
UPDATE fallback SET k = 2
  => error 23503
DELETE FROM fallback
  => error 23503
DROP TABLE falling
CREATE TABLE falling (k int DEFAULT 1 REFERENCES fallback ON DELETE SET DEFAULT) PARTITION BY LIST (k)
CREATE TABLE fallen PARTITION OF falling DEFAULT
CREATE FUNCTION let_fall() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
CREATE TRIGGER falls BEFORE UPDATE ON falling FOR EACH ROW EXECUTE FUNCTION let_fall()
INSERT INTO falling VALUES (1)
DELETE FROM fallback
  => error 23503
-- The other keys of the row are not checked again.
DROP TABLE falling
CREATE TABLE falling (k int DEFAULT 2 REFERENCES fallback ON DELETE SET DEFAULT, other int)
CREATE TRIGGER falls BEFORE UPDATE ON falling FOR EACH ROW EXECUTE FUNCTION let_fall()
INSERT INTO fallback VALUES (2); INSERT INTO falling VALUES (1, 99)
ALTER TABLE falling ADD FOREIGN KEY (other) REFERENCES fallback ON DELETE SET DEFAULT NOT VALID
DELETE FROM fallback WHERE k = 1; TABLE falling
  => k|other: 2|99

-- ON UPDATE CASCADE passes on another form of an equal key.
CREATE EXTENSION IF NOT EXISTS citext
CREATE TABLE spelled (x float8, n numeric, s citext, PRIMARY KEY (x, n, s))
CREATE TABLE respelled (x float8, n numeric, s citext, FOREIGN KEY (x, n, s) REFERENCES spelled ON UPDATE CASCADE)
INSERT INTO spelled VALUES ('-0', 1.0, 'a'); INSERT INTO respelled TABLE spelled
UPDATE spelled SET x = 0; TABLE respelled
  => x|n|s: 0|1.0|a
UPDATE spelled SET n = 1.00; TABLE respelled
  => x|n|s: 0|1.00|a
UPDATE spelled SET s = 'A'; TABLE respelled
  => x|n|s: 0|1.00|A
CREATE FUNCTION count_respelled() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '@%', (SELECT count(*) FROM changed); RETURN NULL; END $$
CREATE TRIGGER counts AFTER UPDATE ON respelled REFERENCING NEW TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION count_respelled()
UPDATE spelled SET n = 1.000
  => @1
UPDATE spelled SET n = 1.000
CREATE TABLE listed (a numeric[] PRIMARY KEY); CREATE TABLE relisted (a numeric[] REFERENCES listed ON UPDATE CASCADE)
INSERT INTO listed VALUES ('{1}'); INSERT INTO relisted TABLE listed; UPDATE listed SET a = '{1.0}'; TABLE relisted
  => a: {1.0}

-- A time zone that starts with a colon names a file.
SET timezone = '::1'
  => error 22023

-- Stored expressions have no parameters.
CREATE TABLE parameterized (a int CHECK ($1 > 0)) PARTITION BY RANGE (a)
  => error 42P02
CREATE TABLE parameterized (a int) PARTITION BY RANGE ((a + $1))
  => error 42P02
CREATE TABLE parameterized (a int DEFAULT $1) PARTITION BY RANGE (a)
  => error 42P02
CREATE DOMAIN parameterized AS int CHECK (VALUE > $1)
  => error 42P02

-- The predicate of an arbiter must follow from that of ON CONFLICT.
CREATE TABLE arbitrated (a int, b int); CREATE UNIQUE INDEX ON arbitrated (a) WHERE b > 0; CREATE UNIQUE INDEX ON arbitrated (a) WHERE b < 11
INSERT INTO arbitrated VALUES (1, 0)
INSERT INTO arbitrated VALUES (1, 0) ON CONFLICT (a) WHERE b > 0 AND b < 9 DO NOTHING
INSERT INTO arbitrated VALUES (1, 0) ON CONFLICT (a) WHERE b > 0 AND b < 12 DO NOTHING
  => error 23505
INSERT INTO arbitrated VALUES (1, -1) ON CONFLICT (a) WHERE b IN (-1, -2) DO UPDATE SET b = excluded.b RETURNING b
  => b: -1
INSERT INTO arbitrated VALUES (1, 0) ON CONFLICT (a) WHERE b <> 5 DO NOTHING
  => error 42P10
INSERT INTO arbitrated VALUES (1, 5) ON CONFLICT (a) WHERE b > 1 AND b < 11 DO UPDATE SET b = -5 RETURNING b
  => b: -5

-- The settings of PL/pgSQL.
DO $$ BEGIN END $$; SET plpgsql.extra_warnings = 'too_many_rows, shadowed_variables'; SHOW plpgsql.extra_warnings
  => plpgsql.extra_warnings: too_many_rows, shadowed_variables
SET plpgsql.extra_errors = 'too_few_rows'; SHOW plpgsql.extra_errors
  != plpgsql.extra_errors: too_few_rows
SET plpgsql.extra_errors = 'none'; RESET plpgsql.extra_warnings; RESET plpgsql.extra_errors

-- ctid can belong to an outer query, and a view has none.
CREATE TABLE repeated (k int PRIMARY KEY, v int); CREATE VIEW repeated_values AS SELECT v FROM repeated
INSERT INTO repeated VALUES (1, 7), (2, 7), (3, 8)
DELETE FROM repeated a WHERE EXISTS (SELECT FROM repeated b WHERE b.v = a.v AND b.ctid < a.ctid) RETURNING k
  => k: 2
DELETE FROM repeated a WHERE missing.ctid = a.ctid
  => error 42P01
DELETE FROM repeated USING repeated_values w WHERE w.ctid IS NULL
  != error 0A000

-- The catalog lists user-defined operators, casts and aggregates.
CREATE TYPE weight AS (grams int)
CREATE FUNCTION heavier(weight, weight) RETURNS weight STRICT RETURN ROW(greatest($1.grams, $2.grams))::weight
CREATE FUNCTION grams(weight) RETURNS int RETURN $1.grams
CREATE OPERATOR | (LEFTARG = weight, RIGHTARG = weight, FUNCTION = heavier)
CREATE OPERATOR @ (RIGHTARG = weight, FUNCTION = grams)
CREATE AGGREGATE heaviest(weight) (SFUNC = heavier, STYPE = weight, FINALFUNC = grams, INITCOND = '(0)')
CREATE AGGREGATE largest(int) (SFUNC = int4larger, STYPE = int)
CREATE CAST (weight AS int) WITH FUNCTION grams(weight) AS ASSIGNMENT
CREATE CAST (text AS weight) WITH INOUT
SELECT oprname, oprkind, oprleft::regtype, oprright::regtype, oprresult::regtype FROM pg_operator WHERE oprright = 'weight'::regtype ORDER BY 1
  => oprname|oprkind|oprleft|oprright|oprresult: @|l|-|weight|integer; ||b|weight|weight|weight
SELECT castsource::regtype, casttarget::regtype, castcontext, castmethod FROM pg_cast WHERE 'weight'::regtype IN (castsource, casttarget) ORDER BY 3
  => castsource|casttarget|castcontext|castmethod: weight|integer|a|f; text|weight|e|i
SELECT proname, aggtranstype::regtype, agginitval FROM pg_aggregate JOIN pg_proc p ON p.oid = aggfnoid WHERE proname IN ('heaviest', 'largest') ORDER BY 1
  => proname|aggtranstype|agginitval: heaviest|weight|(0); largest|integer|NULL

-- A text search trigger checks its arguments for each row.
CREATE TABLE searched (body text, config regconfig, words tsvector)
CREATE TRIGGER indexes BEFORE INSERT ON searched FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger_column(words, config, body)
INSERT INTO searched VALUES ('flying cats', 'english') RETURNING words
  => words: 'cat':2 'fli':1
INSERT INTO searched VALUES ('flying cats', NULL)
  => error 22004
CREATE OR REPLACE TRIGGER indexes BEFORE INSERT ON searched FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.simple', body)
INSERT INTO searched VALUES ('flying cats') RETURNING words
  => words: 'cats':2 'flying':1
CREATE OR REPLACE TRIGGER indexes AFTER INSERT ON searched FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.simple', body)
INSERT INTO searched VALUES ('flying cats')
  != error 39P01

-- The lower bounds of array_fill are a list too.
SELECT array_fill(1, '{3,4}'::int[], '{{1,2}}'::int[])
  => error 2202E

-- The first result that repeats a constant key of grouping sets is that key.
SELECT '-2'::int2::int8 AS x, -2 AS other FROM (VALUES (1)) t (a) GROUP BY GROUPING SETS (a, '-2'::int2::int8) ORDER BY 1 NULLS FIRST
  => x|other: NULL|-2; -2|-2
SELECT 'a'::text AS x, 'a'::text AS y, a FROM (VALUES (1)) t (a) GROUP BY GROUPING SETS (a, 'a'::text) ORDER BY 3 NULLS LAST
  => x|y|a: NULL|a|1; a|a|NULL
SELECT DISTINCT 'a'::text AS x, a FROM (VALUES (1)) t (a) GROUP BY GROUPING SETS (a, 'a'::text) ORDER BY a NULLS LAST, 'a'::text
  => x|a: NULL|1; a|NULL
SELECT 'a' AS x, a FROM (VALUES (1)) t (a) GROUP BY GROUPING SETS (a, 'a'::text) ORDER BY 2 NULLS LAST
  => x|a: a|1; a|NULL
SELECT DISTINCT 'a'::text AS x, a FROM (VALUES (1)) t (a) GROUP BY GROUPING SETS (a, 1) ORDER BY a NULLS LAST, 'a'::text
  => x|a: NULL|1; a|NULL
SELECT (SELECT o.x FROM (VALUES (1)) t (a) GROUP BY GROUPING SETS (a, coalesce(NULL, o.x)) ORDER BY a NULLS LAST LIMIT 1) AS x FROM (VALUES (7)) o (x)
  => x: 7

-- A check cannot have the name of an exclusion constraint.
CREATE TABLE excluding (r int4range, CONSTRAINT apart EXCLUDE USING gist (r WITH &&))
ALTER TABLE excluding ADD CONSTRAINT apart CHECK (r IS NOT NULL)
  => error 42710

-- A parameter is one value, so a NULL field of it equals another NULL.
PREPARE equal_rows AS SELECT $1 = (1, NULL::int), (1, NULL::int) <> $2, $3 IN ((1, NULL::int), (4, 5))
EXECUTE equal_rows ((1, 2), (1, 2), (1, NULL::int))
  => ?column?|?column?|?column?: f|t|t
PREPARE matching_rows AS SELECT CASE (1, NULL::int) WHEN $1 THEN 1 ELSE 0 END, NULLIF($2, (1, NULL::int))
EXECUTE matching_rows ((1, NULL::int), (1, NULL::int))
  => case|nullif: 1|NULL
CREATE TYPE two AS (a int, b int); CREATE FUNCTION reflexive(r two) RETURNS text LANGUAGE sql AS 'SELECT concat(r = r, ROW((r).*) = ROW((r).*))'
SELECT reflexive(ROW(1, NULL)::two)
  => reflexive: t

-- The alias of a scalar function stands for its value, and does not rename an OUT parameter.
SELECT *, e, e.value FROM jsonb_array_elements_text('[1]') AS e
  => value|e|value: 1|1|1
SELECT * FROM json_array_elements('[1]') WITH ORDINALITY AS e
  => value|ordinality: 1|1
SELECT to_jsonb(e.*), ROW(e.*) FROM jsonb_array_elements('[1]') AS e
  => to_jsonb|row: 1|(1)
SELECT * FROM jsonb_object_keys('{"a": 1}') AS e
  => e: a
SELECT e -> 'a' AS a FROM jsonb_array_elements('[{"a": 1}]') AS e GROUP BY value
  => a: 1
SELECT e, f, jsonb_array_elements FROM generate_series(1, 1) AS e (x), lower('A') AS f (y), jsonb_array_elements('[2]')
  => e|f|jsonb_array_elements: 1|a|2
SELECT e, s FROM generate_series(1, 1) WITH ORDINALITY AS e, (SELECT * FROM generate_series(1, 1) AS e (x)) AS s
  => e|s: 1|(1)
CREATE TYPE single AS (a int); CREATE FUNCTION singles() RETURNS SETOF single LANGUAGE sql AS 'SELECT 1'; CREATE FUNCTION ones() RETURNS TABLE (a int) LANGUAGE sql AS 'SELECT 1'
SELECT s, o, u FROM singles() AS s, ones() AS o, unnest(ARRAY[ROW(1)::single]) AS u
  => s|o|u: (1)|1|(1)
SELECT * FROM jsonb_array_elements('[1]') AS e (x jsonb)
  => error 42601

-- A row from JSON has to satisfy its domain.
CREATE TYPE bounds AS (low int, high int); CREATE DOMAIN ordered AS bounds CHECK ((VALUE).low <= (VALUE).high)
SELECT jsonb_populate_record(ROW(1, 2)::ordered, '{"high": 0}')
  => error 23514
SELECT count(*) FROM jsonb_populate_recordset(NULL::ordered, '[{"low": 1, "high": 0}]')
  => error 23514
SELECT *, json_populate_record(ROW(1, 2)::ordered, '{"low": 0}') AS r FROM jsonb_populate_record(ROW(1, 2)::ordered, '{"high": 3}')
  => low|high|r: 1|3|(0,2)

-- DROP may repeat a name.
CREATE COLLATION repeated (provider = icu, locale = 'de'); CREATE EXTENSION fuzzystrmatch
DROP COLLATION repeated, repeated; DROP EXTENSION fuzzystrmatch, fuzzystrmatch

-- A generated column cannot read the whole row.
CREATE TABLE entire (a int, missing bool GENERATED ALWAYS AS (entire IS NULL) STORED)
  => error 42P17
CREATE TABLE entire (missing bool GENERATED ALWAYS AS (entire IS NULL) STORED, entire int)
ALTER TABLE entire RENAME entire TO a
ALTER TABLE entire ADD b bool GENERATED ALWAYS AS (entire IS NULL) STORED
  => error 42P17

-- A default keeps its sequence under any search path.
CREATE SCHEMA tickets; SET search_path = tickets; CREATE SEQUENCE ticket; CREATE TABLE issued (a bigint DEFAULT nextval('ticket'), b bigint DEFAULT nextval('ticket'::regclass))
INSERT INTO issued DEFAULT VALUES
ALTER TABLE issued ADD c bigint DEFAULT nextval('ticket')
RESET search_path
INSERT INTO tickets.issued DEFAULT VALUES
CREATE SEQUENCE ticket START 100
INSERT INTO tickets.issued DEFAULT VALUES
SELECT count(*) FROM tickets.issued WHERE a + b + c < 100
  => count: 3

-- A DateStyle that names no order keeps the current one, also when a rollback restores it.
SET datestyle = 'DMY'; SET datestyle = 'ISO'
SELECT '1/2/2020'::date AS day, current_setting('datestyle') AS style
  => day|style: 2020-02-01|ISO, DMY
BEGIN; SET datestyle = 'MDY'; ROLLBACK
SELECT '1/2/2020'::date AS day
  => day: 2020-02-01
SET datestyle = 'MDY, YMD'
  => error 22023
RESET datestyle
SELECT '1/2/2020'::date AS day
  => day: 2020-01-02

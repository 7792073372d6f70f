-- Unusual and invalid definitions that the other scripts lack. Each paragraph stands alone.
CREATE TABLE described (k int, s varchar(9), b bit(3), d date DEFAULT '2020-01-01', i interval hour, CHECK (CASE WHEN k > 0 THEN s ELSE 'a' END NOT LIKE 'b%'), CHECK (k = ANY (ARRAY[1, 2]) OR k NOT BETWEEN 3 AND 4), CHECK (coalesce(k, 5000000000) > -k OR s IN ('a', 'b') OR k IN (1)), CHECK (CASE k WHEN 1 THEN true END OR b <> '101' OR s COLLATE "C" > 'a'), CHECK (extract(year FROM d) > 1e3 AND nullif(s, NULL::text) <> ALL (ARRAY['x']::text[])))
ALTER TABLE described ADD t timestamp DEFAULT timezone('UTC', '2020-01-01 00:00Z'::timestamptz), ADD a int[] DEFAULT ARRAY[1, 2], ADD u text DEFAULT current_user
CREATE INDEX ON described ((s || 'a') COLLATE "C", abs(k), abs(k + 1))
CREATE TABLE described_part (k int) PARTITION BY LIST ((k % 2))
CREATE TABLE described_null PARTITION OF described_part FOR VALUES IN (NULL)
ALTER TABLE described ADD CONSTRAINT deferred_key UNIQUE (k) DEFERRABLE, ADD CONSTRAINT plain_key UNIQUE (s), ADD CONSTRAINT small CHECK (k < 9)
ALTER TABLE described ADD CONSTRAINT own FOREIGN KEY (u) REFERENCES described (s) ON DELETE SET NULL (u)
ALTER TABLE described ADD FOREIGN KEY (u) REFERENCES described (absent)
ALTER TABLE described ADD FOREIGN KEY (u) REFERENCES described (s) ON DELETE SET NULL (k)
ALTER TABLE described ALTER CONSTRAINT small DEFERRABLE
ALTER TABLE described VALIDATE CONSTRAINT absent
ALTER TABLE described RENAME CONSTRAINT small TO tiny
ALTER TABLE described ADD EXCLUDE (k WITH =) NOT VALID
ALTER TABLE described ADD CONSTRAINT tiny PRIMARY KEY (k)
ALTER TABLE described ALTER k DROP EXPRESSION
COMMENT ON CONSTRAINT own ON described IS 'a reference'
COMMENT ON CONSTRAINT tiny ON described IS NULL
ALTER INDEX plain_key RENAME TO deferred_key
ALTER INDEX plain_key OWNER TO root
CREATE VIEW overnamed (a, b) AS SELECT 1
CREATE VIEW optioned WITH (absent) AS SELECT 1
CREATE VIEW optioned WITH (check_option = sideways) AS TABLE described
CREATE MATERIALIZED VIEW refreshed AS SELECT k FROM described
REFRESH MATERIALIZED VIEW CONCURRENTLY refreshed WITH NO DATA
DROP VIEW refreshed
DROP TYPE described
CREATE TYPE plain_key AS (k int)
CREATE TABLE unknowns AS SELECT 'a' AS s, NULL AS n

CREATE TABLE ranged (a int, b int, g int GENERATED ALWAYS AS (a) STORED) PARTITION BY RANGE (g)
CREATE TABLE ranged (a int, b int) PARTITION BY RANGE ((1))
CREATE TABLE ranged (a int NOT NULL, b int, CONSTRAINT positive CHECK (a > 0)) PARTITION BY RANGE (a, b)
CREATE TABLE ranged1 PARTITION OF ranged FOR VALUES FROM (NULL, 1) TO (2, 2)
CREATE TABLE ranged1 PARTITION OF ranged FOR VALUES FROM (MINVALUE, 1) TO (2, 2)
CREATE TABLE ranged1 PARTITION OF ranged (absent DEFAULT 1) DEFAULT
ALTER TABLE ranged ADD CHECK (b > 0) NO INHERIT
TRUNCATE ONLY ranged
CREATE TABLE candidate (a int)
ALTER TABLE ranged ATTACH PARTITION candidate DEFAULT
ALTER TABLE candidate ALTER a SET NOT NULL
ALTER TABLE ranged ATTACH PARTITION candidate DEFAULT
ALTER TABLE candidate ADD b text
ALTER TABLE ranged ATTACH PARTITION candidate DEFAULT
ALTER TABLE candidate ALTER b TYPE int USING 0
ALTER TABLE ranged ATTACH PARTITION candidate DEFAULT
ALTER TABLE candidate ADD CONSTRAINT positive CHECK (a > 1), ADD c int
ALTER TABLE ranged ATTACH PARTITION candidate DEFAULT
ALTER TABLE candidate DROP c
ALTER TABLE ranged ATTACH PARTITION candidate DEFAULT
CREATE TABLE ranged1 PARTITION OF ranged DEFAULT
ALTER TABLE ranged ADD CONSTRAINT pair UNIQUE (a, b) DEFERRABLE
BEGIN
SET CONSTRAINTS pair DEFERRED
INSERT INTO ranged VALUES (1, 1), (1, 1)
ALTER TABLE ranged1 DROP CONSTRAINT positive
SET CONSTRAINTS absent.pair IMMEDIATE
COMMIT
CREATE INDEX ranged_index ON ONLY ranged (b)
CREATE INDEX ranged1_index ON ranged1 (a)
CREATE INDEX candidate_index ON candidate (b)
ALTER INDEX ranged_index ATTACH PARTITION ranged1_index
ALTER INDEX ranged_index ATTACH PARTITION candidate_index
ALTER INDEX candidate_index ATTACH PARTITION ranged1_index
ALTER TABLE ranged ADD i int GENERATED ALWAYS AS IDENTITY
CREATE TABLE hashed (k int, b bool) PARTITION BY HASH (k)
CREATE TABLE hashed1 PARTITION OF hashed FOR VALUES WITH (MODULUS 2, REMAINDER 2)
CREATE TABLE hashed1 PARTITION OF hashed FOR VALUES WITH (MODULUS 2, REMAINDER 0) PARTITION BY LIST (b)
CREATE TABLE hashed2 PARTITION OF hashed FOR VALUES WITH (MODULUS 3, REMAINDER 1)
CREATE TABLE hashed_true PARTITION OF hashed1 FOR VALUES IN (true)
CREATE TABLE ancestor (a int, b int)
CREATE TABLE descendant () INHERITS (ancestor)
ALTER TABLE ONLY ancestor DROP b

CREATE TABLE counted (k int GENERATED ALWAYS AS IDENTITY, n int, s serial)
CREATE SEQUENCE falling INCREMENT -1 MINVALUE -2 OWNED BY public.counted.n
SELECT nextval('falling'), nextval('falling')
SELECT nextval('falling')
ALTER SEQUENCE falling OWNED BY NONE
ALTER SEQUENCE falling OWNED BY counted.absent
ALTER SEQUENCE falling OWNED BY counted_k_seq.last_value
ALTER SEQUENCE counted_k_seq OWNED BY counted.n
ALTER SEQUENCE counted RESTART
CREATE SEQUENCE low START 0
CREATE SEQUENCE uncached CACHE 0
CREATE SEQUENCE narrow AS int2 MAXVALUE 40000
CREATE SEQUENCE narrow AS int2 INCREMENT -1
ALTER SEQUENCE narrow AS int4
CREATE TABLE borrower (n int DEFAULT nextval('counted_s_seq'))
ALTER TABLE counted ALTER n SET DEFAULT nextval('counted_s_seq')
ALTER TABLE counted DROP s
ALTER TABLE counted DROP s CASCADE
CREATE TABLE counted_t_seq ()
ALTER TABLE counted ADD t serial
ALTER TABLE counted ADD u int GENERATED ALWAYS AS IDENTITY (AS int2)
CREATE TYPE suit AS ENUM ('a', 'a')
CREATE TYPE suit AS ENUM ('a', 'b')
CREATE TYPE suit AS ENUM ('c')
ALTER TYPE suit RENAME VALUE 'a' TO 'b'
ALTER TYPE suit ADD VALUE IF NOT EXISTS 'a'
ALTER TYPE suit ADD VALUE 'c' AFTER 'z'
ALTER TYPE suit OWNER TO root
CREATE TYPE card AS (s suit)
ALTER TYPE card ALTER ATTRIBUTE absent TYPE int
ALTER TYPE card RENAME ATTRIBUTE absent TO present
CREATE SCHEMA deck
CREATE DOMAIN trump AS suit DEFAULT 'a'::suit
ALTER DOMAIN trump SET SCHEMA deck
ALTER DOMAIN deck.trump OWNER TO root
CREATE COLLATION deck.sorted (provider = icu, locale = 'de@colNumeric=yes')
CREATE COLLATION unused (provider = icu, locale = 'de')
CREATE DOMAIN deck.title AS text COLLATE deck.sorted
DROP COLLATION deck.sorted
DROP COLLATION unused
DROP COLLATION unused
CREATE POLICY misplaced ON counted FOR SELECT WITH CHECK (true)
CREATE TABLE dropped (s text NOT NULL, j jsonb NOT NULL, b bool NOT NULL, u uuid NOT NULL, p point NOT NULL, k int)
INSERT INTO dropped VALUES ('', '1', true, 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '(0,0)', 1)
ALTER TABLE dropped DROP s
ALTER TABLE dropped DROP j
ALTER TABLE dropped DROP b
ALTER TABLE dropped DROP u
ALTER TABLE dropped DROP p
CREATE ROLE limited
CREATE TABLE guarded_rows (k int, n int)
GRANT SELECT (k) ON guarded_rows TO limited
CREATE POLICY own_rows ON guarded_rows TO limited USING (guarded_rows.n > 0)
COMMENT ON POLICY own_rows ON guarded_rows IS 'its own'
ALTER TABLE guarded_rows RENAME TO shielded_rows
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO limited
ALTER DEFAULT PRIVILEGES IN SCHEMA deck GRANT USAGE ON TYPES TO limited
COMMENT ON DATABASE defaultdb IS 'described'
SELECT shobj_description(oid, 'pg_database') FROM pg_database WHERE datname = current_database()

-- The contents of store-v1.zip. makestore.sh runs this script, and oldstore_test.go checks the result.
ALTER ROLE root PASSWORD 'test-password';
CREATE ROLE readers;
CREATE ROLE alice LOGIN PASSWORD 'test-password';
GRANT readers TO alice;
SET CLUSTER SETTING sql.stats.automatic_collection.enabled = false;
SET CLUSTER SETTING cluster.organization = 'old store';
SET CLUSTER SETTING version = '2'; -- version 1 stores this without effect

CREATE TYPE mood AS ENUM ('sad', 'glad');
ALTER TYPE mood ADD VALUE 'calm' BEFORE 'glad';
CREATE TYPE pair AS (a INT, b TEXT);
CREATE DOMAIN positive AS INT CHECK (VALUE > 0);
CREATE TABLE kinds (
  k positive PRIMARY KEY, b BOOL, i INT2, f FLOAT8, n NUMERIC(8, 3), s VARCHAR(9), raw BYTEA, d DATE, t TIME, tz TIMETZ,
  ts TIMESTAMP, at TIMESTAMPTZ, span INTERVAL, bits VARBIT, ip INET, u UUID, j JSONB, list INT[], m mood, p pair,
  r INT4RANGE, words TSVECTOR, place POINT,
  INDEX by_many (n DESC, s, d, at, span, ip, u, m), INVERTED INDEX by_json (j)
);
INSERT INTO kinds VALUES (1, true, -7, 1.5, 12.340, 'héllo', '\x00ff', '2024-02-29', '01:02:03.5', '01:02:03+05:30',
  '1969-07-20 20:17:40', '2024-02-29 12:00:00+02', '1 year 2 days 03:00', B'101', '192.0.2.1/24',
  '00112233-4455-6677-8899-aabbccddeeff', '{"a": [1, "x"]}', '{1,NULL,3}', 'calm', '(1,x)', '[1,5)', 'cat:1 fat:2', '(1,2)');
INSERT INTO kinds (k) VALUES (2);

CREATE SEQUENCE ids START 100 INCREMENT 5;
CREATE TABLE accounts (
  id INT PRIMARY KEY, name TEXT NOT NULL, balance INT CHECK (balance >= 0), doubled INT GENERATED ALWAYS AS (2 * balance) STORED,
  obsolete INT DEFAULT 1
);
INSERT INTO accounts (id, name, balance) SELECT i, 'Name' || i::TEXT, 10 * i FROM generate_series(1, 60) AS i;
ALTER TABLE accounts SPLIT AT VALUES (30);
CREATE UNIQUE INDEX by_name ON accounts (lower(name)) STORING (balance);
CREATE INDEX rich ON accounts (balance DESC) WHERE balance > 500;
CREATE INDEX sharded ON accounts (balance) USING HASH;
ALTER TABLE accounts ADD COLUMN currency TEXT NOT NULL DEFAULT 'EUR';
ALTER TABLE accounts DROP COLUMN obsolete;
COMMENT ON TABLE accounts IS 'a comment';
GRANT SELECT ON accounts TO readers;
ALTER TABLE accounts ENABLE ROW LEVEL SECURITY;
CREATE POLICY first_three ON accounts TO readers USING (id <= 3);
ALTER TABLE accounts CONFIGURE ZONE USING gc.ttlseconds = 777;
CREATE STATISTICS ids ON id FROM accounts;

CREATE TABLE audit (id INT PRIMARY KEY DEFAULT nextval('ids'), account INT REFERENCES accounts);
CREATE FUNCTION record_update() RETURNS TRIGGER LANGUAGE plpgsql AS $$
  BEGIN INSERT INTO audit (account) VALUES (NEW.id); RETURN NEW; END $$;
CREATE TRIGGER audited AFTER UPDATE ON accounts FOR EACH ROW EXECUTE FUNCTION record_update();
CREATE PROCEDURE deposit(who INT, amount INT) LANGUAGE sql AS 'UPDATE accounts SET balance = balance + amount WHERE id = who';
CREATE VIEW total AS SELECT count(*) AS accounts, sum(balance) AS balance FROM accounts;
CREATE MATERIALIZED VIEW first_total AS SELECT * FROM total;
CALL deposit(1, 5);
DELETE FROM accounts WHERE id = 60;

CREATE TABLE parts (k INT PRIMARY KEY) PARTITION BY HASH (k);
CREATE TABLE parts0 PARTITION OF parts FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE parts1 PARTITION OF parts FOR VALUES WITH (MODULUS 2, REMAINDER 1);
INSERT INTO parts SELECT generate_series(1, 8);
SELECT lo_from_bytea(4242, 'large object');
CREATE DATABASE other;
CREATE SCHEMA other.app;
CREATE TABLE other.app.notes AS SELECT 'a note' AS note;

-- The job that deletes this table's rows waits for the GC TTL.
CREATE TABLE dropped AS SELECT 1 AS k;
DROP TABLE dropped;

-- makestore.sh pauses a job that indexes this table, and leaves uncommitted writes in it.
CREATE TABLE pending (k INT PRIMARY KEY, v INT);
INSERT INTO pending VALUES (1, 10), (2, 20);

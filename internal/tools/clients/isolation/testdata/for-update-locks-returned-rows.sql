-- After cockroachdb/cockroach#121917. FOR UPDATE locks the rows that it returns, not all that it scans.
-- > first worker|5
-- > free|4
-- > by kind|3
-- > free|4
CREATE TABLE jobs (id int PRIMARY KEY, due int, kind text);
CREATE INDEX ON jobs (due);
INSERT INTO jobs SELECT i, 10 - i, 'k' || i FROM generate_series(1, 5) i;
BEGIN;
SELECT 'first worker', id FROM jobs ORDER BY due LIMIT 1 FOR UPDATE SKIP LOCKED;
\! psql -XAtq "$URL" -c "SELECT 'free', count(*) FROM (SELECT id FROM jobs FOR UPDATE SKIP LOCKED) j"
COMMIT;
BEGIN;
SELECT 'by kind', id FROM jobs WHERE kind = 'k3' FOR UPDATE;
\! psql -XAtq "$URL" -c "SELECT 'free', count(*) FROM (SELECT id FROM jobs FOR UPDATE SKIP LOCKED) j"
COMMIT;

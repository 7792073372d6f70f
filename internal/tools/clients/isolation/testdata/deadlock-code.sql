-- After openobserve/openobserve#13480. Two batches update the same rows in opposite order.
-- > ERROR:  40P01
-- > 2
\set VERBOSITY sqlstate
CREATE TABLE errors (id int PRIMARY KEY, n int);
INSERT INTO errors VALUES (1, 0), (2, 0);
BEGIN;
UPDATE errors SET n = n + 1 WHERE id = 1;
\! (psql -XAtq -v VERBOSITY=sqlstate "$URL" -c BEGIN -c 'UPDATE errors SET n = n + 1 WHERE id = 2' -c 'UPDATE errors SET n = n + 1 WHERE id = 1' -c COMMIT; touch ended) &
\! until psql -XAtq "$URL" -c 'SELECT granted FROM pg_locks' | grep -q f; do sleep 0.05; done
UPDATE errors SET n = n + 1 WHERE id = 2;
COMMIT;
\! until [ -e ended ]; do sleep 0.05; done
SELECT sum(n) FROM errors;

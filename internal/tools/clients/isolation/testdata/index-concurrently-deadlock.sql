-- After golang-migrate/migrate#960. One migrator holds an advisory lock and builds an index
-- CONCURRENTLY, while a second waits for the lock.
-- >
-- > ERROR:  deadlock detected
-- > f
-- > t
CREATE TABLE towns (name text);
SELECT pg_advisory_lock(7);
-- The first session that checks for a deadlock is its victim.
\! psql -XAtq "$URL" -c "SET deadlock_timeout = '1h'" -c 'SELECT pg_advisory_lock(7)' >/dev/null 2>&1 &
\! until psql -XAtq "$URL" -c 'SELECT granted FROM pg_locks' | grep -q f; do sleep 0.05; done
CREATE INDEX CONCURRENTLY towns_name ON towns (name);
SELECT indisvalid FROM pg_index WHERE indexrelid = 'towns_name'::regclass;
SELECT pg_advisory_unlock(7);

-- Migration tools and schedulers use LOCK TABLE as a mutex.
-- > ERROR:  could not obtain lock on relation "mutex"
-- > ERROR:  current transaction is aborted, commands ignored until end of transaction block
CREATE TABLE mutex (id int);
BEGIN;
LOCK TABLE mutex IN ACCESS EXCLUSIVE MODE;
\! psql -XAtq "$URL" -c 'SET client_min_messages = warning' -c BEGIN -c 'LOCK TABLE mutex IN ACCESS EXCLUSIVE MODE NOWAIT' -c "SELECT 'both hold the lock'" -c COMMIT
COMMIT;

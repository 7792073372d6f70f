-- An operator finds a blocked session, cancels its statement, and then ends it.
-- > active|Lock|transactionid|t|UPDATE t SET v = 2
-- > transactionid|ShareLock
-- > ERROR:  57014
-- > t|t
-- > FATAL:  57P01
-- > idle in transaction|t
-- > 1
-- > WARNING:  PID 1 is not a PostgreSQL backend process
-- > f
CREATE TABLE t (v int);
INSERT INTO t VALUES (0);
CREATE VIEW other AS SELECT * FROM pg_stat_activity WHERE application_name = 'other';
CREATE PROCEDURE await(statement text, event text) LANGUAGE plpgsql AS $$ BEGIN
  WHILE NOT EXISTS (SELECT FROM other WHERE query = statement AND wait_event_type = event) LOOP
    PERFORM pg_sleep(0.05), pg_stat_clear_snapshot();
  END LOOP;
END $$;
BEGIN;
UPDATE t SET v = 1;
\! PGAPPNAME=other psql -XAtq -v VERBOSITY=sqlstate "$URL" -c 'UPDATE t SET v = 2' -c 'UPDATE t SET v = 3' >messages 2>&1 &
CALL await('UPDATE t SET v = 2', 'Lock');
SELECT state, wait_event_type, wait_event, pg_backend_pid() = ANY (pg_blocking_pids(pid)), query FROM other;
SELECT locktype, mode FROM pg_locks WHERE NOT granted;
SELECT pg_cancel_backend(pid) AS canceled FROM other \gset
CALL await('UPDATE t SET v = 3', 'Lock');
\! cat messages
SELECT :'canceled', pg_terminate_backend(pid, 10000) FROM other;
\! until grep FATAL messages; do sleep 0.05; done
COMMIT;
\! PGAPPNAME=other psql -XAtq "$URL" -c BEGIN -c 'DELETE FROM t' -c '\! while [ -e messages ]; do sleep 0.05; done' >/dev/null 2>&1 &
CALL await('DELETE FROM t', 'Client');
SELECT state, pg_terminate_backend(pid) FROM other;
SELECT v FROM t FOR UPDATE;
\! rm messages
SELECT pg_terminate_backend(1);

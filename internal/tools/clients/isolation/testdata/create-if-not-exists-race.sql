-- After psycopg/psycopg2#1036. Two processes create the same table IF NOT EXISTS, and the second fails.
-- > ERROR:  duplicate key value violates unique constraint "pg_type_typname_nsp_index"
BEGIN;
CREATE TABLE IF NOT EXISTS settings (k text);
\! (psql -XAtq "$URL" -c 'CREATE TABLE IF NOT EXISTS settings (k text)'; touch ended) &
\! until psql -XAtq "$URL" -c 'SELECT granted FROM pg_locks' | grep -q f; do sleep 0.05; done
COMMIT;
\! until [ -e ended ]; do sleep 0.05; done

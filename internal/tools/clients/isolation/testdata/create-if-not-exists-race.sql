-- After psycopg/psycopg2#1036. Two processes create the same table IF NOT EXISTS, and the second fails.
-- > ERROR:  duplicate key value violates unique constraint "pg_type_typname_nsp_index"
BEGIN;
CREATE TABLE IF NOT EXISTS settings (k text);
\! psql -XAtq "$URL" -c 'CREATE TABLE IF NOT EXISTS settings (k text)' &
\! sleep 2
COMMIT;
\! sleep 2

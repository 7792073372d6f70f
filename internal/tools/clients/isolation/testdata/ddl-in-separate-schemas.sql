-- Transactions that create tables in different schemas do not conflict.
-- > second session goes on
-- > 0
-- > 4
CREATE SCHEMA one;
CREATE SCHEMA two;
BEGIN;
CREATE TABLE one.a (id int PRIMARY KEY);
\! psql -XAtq "$URL" -c "SET statement_timeout = '3s'" -c 'CREATE TABLE two.a (id int PRIMARY KEY)' -c "SELECT 'second session goes on'"
COMMIT;
BEGIN;
SELECT count(*) FROM one.a;
\! psql -XAtq "$URL" -c 'CREATE TABLE two.b (id int PRIMARY KEY)'
CREATE TABLE one.b (id int PRIMARY KEY);
COMMIT;
SELECT count(*) FROM information_schema.tables WHERE table_schema IN ('one', 'two');

-- A plain SELECT does not wait for another session's open transaction.
-- > 1
CREATE TABLE notes (id int PRIMARY KEY);
INSERT INTO notes VALUES (1);
BEGIN;
DELETE FROM notes;
INSERT INTO notes VALUES (2);
\! psql -XAtq "$URL" -c "SET statement_timeout = '3s'" -c 'SELECT id FROM notes'
ROLLBACK;

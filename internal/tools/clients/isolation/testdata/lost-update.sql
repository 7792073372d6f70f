-- After zitadel/nextgen#791. Two sessions increment a counter, and one increment is lost without an error.
-- > 1
CREATE TABLE hits (id int PRIMARY KEY, n int);
INSERT INTO hits VALUES (1, 0);
BEGIN;
SELECT n AS seen FROM hits \gset
\! psql -XAtq "$URL" -c 'UPDATE hits SET n = n + 1'
UPDATE hits SET n = :seen + 1;
COMMIT;
SELECT n FROM hits;

-- After frappe/frappe#40521. Reading, locking and changing a row needs no retry loop.
-- > 10
-- > 9
-- > 8
CREATE TABLE stock (id int PRIMARY KEY, n int);
INSERT INTO stock VALUES (1, 10);
BEGIN;
SELECT n FROM stock WHERE id = 1;
\! psql -XAtq "$URL" -c 'UPDATE stock SET n = n - 1 WHERE id = 1'
SELECT n FROM stock WHERE id = 1 FOR UPDATE;
UPDATE stock SET n = n - 1 WHERE id = 1;
COMMIT;
SELECT n FROM stock;

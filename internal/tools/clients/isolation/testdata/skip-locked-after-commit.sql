-- SKIP LOCKED finds a row whose commit has been acknowledged. This counts the misses in 40 tries.
-- > 0
CREATE TABLE jobs (id int PRIMARY KEY);
CREATE TABLE orders (id int PRIMARY KEY);
CREATE TABLE found (id int);
SELECT 'BEGIN', format('INSERT INTO orders VALUES (%s)', i), format('INSERT INTO jobs VALUES (%s)', i), 'COMMIT',
  format('INSERT INTO found SELECT id FROM jobs WHERE id = %s FOR UPDATE SKIP LOCKED', i) FROM generate_series(1, 40) i \gexec
SELECT 40 - count(*) AS missed FROM found;

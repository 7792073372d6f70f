CREATE TABLE tags (name varchar(10) PRIMARY KEY, price numeric(5,1), other int); PREPARE by_length AS SELECT name FROM tags; PREPARE by_scale AS SELECT price FROM tags
ALTER TABLE tags ALTER name TYPE varchar(20)
EXECUTE by_length
  => error 0A000
EXECUTE by_scale
  => price:
ALTER TABLE tags ALTER price TYPE numeric(6,2)
EXECUTE by_scale
  => error 0A000
PREPARE by_name AS SELECT * FROM tags; ALTER TABLE tags RENAME other TO another
EXECUTE by_name
  => error 0A000
CREATE TABLE members (seq bigserial PRIMARY KEY, email text); CREATE UNIQUE INDEX members_email ON members (email) INCLUDE (seq)
ALTER TABLE members DROP COLUMN seq
SELECT indexname FROM pg_indexes WHERE tablename = 'members'
  => indexname:
CREATE TABLE guests (seq int PRIMARY KEY, email text); CREATE INDEX ON guests (email) INCLUDE (seq)
ALTER TABLE guests DROP CONSTRAINT guests_pkey
ALTER TABLE guests DROP COLUMN seq
SELECT indexname FROM pg_indexes WHERE tablename = 'guests'
  => indexname:
CREATE MATERIALIZED VIEW m AS SELECT 1 AS a WITH NO DATA
REFRESH MATERIALIZED VIEW CONCURRENTLY m
  => error 0A000
REFRESH MATERIALIZED VIEW m; CREATE INDEX ON m (a); CREATE UNIQUE INDEX ON m ((a + 1)); CREATE UNIQUE INDEX ON m (a) WHERE a > 0
REFRESH MATERIALIZED VIEW CONCURRENTLY m
  => error 55000
CREATE UNIQUE INDEX ON m (a); SET client_min_messages = warning
REFRESH MATERIALIZED VIEW CONCURRENTLY m WITH NO DATA
  => error 42601
REFRESH MATERIALIZED VIEW CONCURRENTLY m
CREATE TABLE forest (id int, parent int, FOREIGN KEY (parent) REFERENCES forest (id), UNIQUE (id))
WITH RECURSIVE x (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM x WHERE n < 3 FOR UPDATE) SELECT * FROM x
  => error 0A000

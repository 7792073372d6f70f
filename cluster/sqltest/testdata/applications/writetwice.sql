-- A statement changes a row only once. A second change would start from the old values, and leave
-- wrong entries in the indexes.
CREATE TABLE t (k int PRIMARY KEY, v int UNIQUE, w int)
INSERT INTO t VALUES (1, 1, 1), (2, 2, 2), (3, 3, 3), (4, 4, 4)
WITH a AS (UPDATE t SET v = 10 WHERE k = 1 RETURNING k) UPDATE t SET v = v + 20 WHERE k IN (SELECT k FROM a UNION SELECT 4) RETURNING k
  => k: 4
WITH a AS (UPDATE t SET v = 20 WHERE k = 2 RETURNING k), b AS (DELETE FROM t WHERE k IN (SELECT k FROM a) RETURNING k) SELECT count(*) FROM b
  => count: 0
WITH a AS (DELETE FROM t WHERE k = 3 RETURNING k), b AS (UPDATE t SET w = 30 WHERE k IN (SELECT k FROM a) RETURNING k) SELECT count(*) FROM b
  => count: 0
SELECT * FROM t ORDER BY k
  => k|v|w: 1|10|1; 2|20|2; 4|24|4
SELECT v FROM t WHERE v > 0 ORDER BY v
  => v: 10; 20; 24
-- The skipped row fires no trigger.
CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE EXCEPTION 'fired'; END $$
CREATE TRIGGER refuses BEFORE DELETE ON t FOR EACH ROW EXECUTE FUNCTION refuse()
WITH a AS (UPDATE t SET w = 0 WHERE k = 2 RETURNING k), b AS (DELETE FROM t WHERE k IN (SELECT k FROM a) RETURNING k) SELECT count(*) FROM b
  => count: 0
-- Nor does it move to another partition.
CREATE TABLE p (k int, side int) PARTITION BY LIST (side)
CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1)
CREATE TABLE p2 PARTITION OF p DEFAULT
INSERT INTO p VALUES (1, 1)
WITH a AS (UPDATE p SET side = 2 WHERE k = 1 RETURNING k) UPDATE p SET side = 3 WHERE k IN (SELECT k FROM a)
SELECT * FROM p
  => k|side: 1|2
-- A cascade, an AFTER trigger and a volatile function read the new values, so they change the row again.
CREATE TABLE parent (id int PRIMARY KEY)
CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent ON DELETE CASCADE, n int UNIQUE)
INSERT INTO parent VALUES (1), (2)
INSERT INTO child VALUES (1, 1, 0), (2, 2, 10)
WITH a AS (UPDATE child SET n = 1 WHERE id = 1 RETURNING parent) DELETE FROM parent WHERE id IN (SELECT parent FROM a)
CREATE FUNCTION bump(int) RETURNS int LANGUAGE sql AS 'UPDATE child SET n = n + 100 WHERE id = $1 RETURNING n'
WITH a AS (UPDATE child SET n = n + 1 WHERE id = 2 RETURNING id) SELECT bump(id) FROM a
  => bump: 111
CREATE FUNCTION bump_after() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM bump(2); RETURN NULL; END $$
CREATE TRIGGER bumps AFTER INSERT ON parent FOR EACH ROW EXECUTE FUNCTION bump_after()
WITH a AS (UPDATE child SET n = n + 1 WHERE id = 2 RETURNING id) INSERT INTO parent SELECT id + 1 FROM a
SELECT id, n FROM child WHERE n >= 0
  => id|n: 2|212
-- A row is no duplicate of itself after a cascade or an upsert has changed its primary key.
CREATE TABLE tree (id int UNIQUE, up int REFERENCES tree (id) ON UPDATE CASCADE, v int UNIQUE DEFERRABLE, PRIMARY KEY (id, up))
INSERT INTO tree VALUES (1, 1, 1), (5, 5, 5)
UPDATE tree SET id = 2, v = 2 WHERE id = 1
UPDATE tree SET id = 3, v = 5 WHERE id = 2
  => error 23505
CREATE TABLE moved (k int PRIMARY KEY, v int UNIQUE DEFERRABLE)
INSERT INTO moved VALUES (9, 9)
WITH a AS (INSERT INTO moved VALUES (1, 1) RETURNING k) INSERT INTO moved SELECT k, 0 FROM a ON CONFLICT (k) DO UPDATE SET k = 2 RETURNING *
  != k|v: 2|1
WITH a AS (INSERT INTO moved VALUES (3, 9) RETURNING k) INSERT INTO moved SELECT k, 0 FROM a ON CONFLICT (k) DO UPDATE SET k = 4 RETURNING *
  != error 23505
-- The cascade may return through another table.
CREATE TABLE ring (id int UNIQUE, up int, v int UNIQUE DEFERRABLE, PRIMARY KEY (id, up))
CREATE TABLE link (id int PRIMARY KEY REFERENCES ring (id) ON UPDATE CASCADE)
INSERT INTO ring VALUES (1, 1, 1), (5, 5, 5)
INSERT INTO link VALUES (1), (5)
ALTER TABLE ring ADD FOREIGN KEY (up) REFERENCES link ON UPDATE CASCADE
UPDATE ring SET id = 2, v = 2 WHERE id = 1
UPDATE ring SET id = id + 10, v = 7
  => error 23505
SELECT * FROM ring ORDER BY id
  => id|up|v: 2|2|2; 5|5|5
-- Nor is it after a function or a trigger has changed that key.
CREATE TABLE shifted (k int PRIMARY KEY, v int UNIQUE DEFERRABLE)
CREATE FUNCTION shift(n int) RETURNS int LANGUAGE sql AS $$ UPDATE shifted SET k = k + 100 WHERE k = n - 1; SELECT n $$
INSERT INTO shifted SELECT shift(n), n FROM generate_series(1, 2) AS n
INSERT INTO shifted VALUES (5, 5) RETURNING shift(k + 1)
  => shift: 6
CREATE FUNCTION shift_previous() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM shift(NEW.k); RETURN NEW; END $$
CREATE TRIGGER shifts BEFORE INSERT ON shifted FOR EACH ROW EXECUTE FUNCTION shift_previous()
INSERT INTO shifted VALUES (11, 11), (12, 12)
INSERT INTO shifted VALUES (21, 21), (22, 21)
  => error 23505
CREATE OR REPLACE TRIGGER shifts AFTER INSERT ON shifted FOR EACH ROW EXECUTE FUNCTION shift_previous()
INSERT INTO shifted VALUES (31, 31), (32, 32)
SELECT k FROM shifted ORDER BY v
  => k: 101; 2; 105; 111; 12; 131; 32
-- Foreign keys and exclusion constraints also check the row as a function has left it.
CREATE TABLE adopted (k int PRIMARY KEY, up int REFERENCES shifted)
CREATE FUNCTION adopt(n int) RETURNS SETOF int LANGUAGE sql AS $$ UPDATE adopted SET up = n RETURNING up $$
INSERT INTO adopted VALUES (1, 999) RETURNING (SELECT count(*) FROM adopt(k + 1))
  => count: 1
INSERT INTO adopted VALUES (2, 999) RETURNING shift(0)
  => error 23503
CREATE TABLE booked (k int PRIMARY KEY, during int4range, EXCLUDE USING gist (during WITH &&) DEFERRABLE)
CREATE FUNCTION renumber() RETURNS int LANGUAGE sql AS $$ UPDATE booked SET k = k + 100; SELECT 0 $$
INSERT INTO booked VALUES (1, '[1,3)') RETURNING renumber()
  => renumber: 0
INSERT INTO booked VALUES (2, '[2,4)') RETURNING renumber()
  => error 23P01

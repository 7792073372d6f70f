-- A deferrable unique constraint is checked after its statement.
CREATE TABLE u (i int UNIQUE DEFERRABLE, s text)
INSERT INTO u VALUES (1, 'a'), (2, 'b'), (NULL, 'c'), (NULL, 'd')
UPDATE u SET i = i + 1
INSERT INTO u VALUES (2, 'e')
  => error 23505
INSERT INTO u VALUES (7, 'e'), (7, 'f')
  => error 23505
INSERT INTO u VALUES (2, 'e') ON CONFLICT DO NOTHING
  => error 55000
INSERT INTO u VALUES (2, 'e') ON CONFLICT (i) DO UPDATE SET s = 'x'
  => error 55000
CREATE TABLE r (i int REFERENCES u (i))
  => error 55000

-- When it is deferred, it is checked at commit or when it becomes immediate.
BEGIN
SET CONSTRAINTS u_i_key DEFERRED
INSERT INTO u VALUES (2, 'e')
SELECT s FROM u WHERE i = 2 ORDER BY s
  => s: a; e
DELETE FROM u WHERE s = 'a'
COMMIT
BEGIN
SET CONSTRAINTS ALL DEFERRED
INSERT INTO u VALUES (2, 'f')
COMMIT
  => error 23505
BEGIN
SET CONSTRAINTS ALL DEFERRED
INSERT INTO u VALUES (2, 'f')
SET CONSTRAINTS u_i_key IMMEDIATE
  => error 23505
ROLLBACK
SELECT * FROM u ORDER BY s
  => i|s: 3|b; NULL|c; NULL|d; 2|e
ALTER TABLE u RENAME CONSTRAINT u_i_key TO renamed
ALTER TABLE u DROP CONSTRAINT renamed
INSERT INTO u VALUES (2, 'f')
ALTER TABLE u ADD UNIQUE (i) INITIALLY DEFERRED
  => error 23505
ALTER TABLE u ADD PRIMARY KEY (i, s) DEFERRABLE
  => error 23502
ALTER TABLE u ADD PRIMARY KEY (s) DEFERRABLE INITIALLY DEFERRED

-- A deferrable primary key.
CREATE TABLE two (a int PRIMARY KEY DEFERRABLE, b int PRIMARY KEY)
  => error 42P16
ALTER TABLE u ADD PRIMARY KEY (s)
  => error 42P16
ALTER TABLE u ALTER s DROP NOT NULL
  => error 42P16
CREATE TABLE r (s text REFERENCES u)
  => error 55000
INSERT INTO u VALUES (1, NULL)
  => error 23502
INSERT INTO u VALUES (1, 'b')
  => error 23505
BEGIN
UPDATE u SET s = 'b' WHERE s = 'e'
UPDATE u SET s = 'e' WHERE i = 3
COMMIT
CREATE TABLE copied (LIKE u INCLUDING ALL, x int, UNIQUE (x, i) DEFERRABLE)
INSERT INTO copied VALUES (1, 'a'), (1, 'a')
  => error 23505
SELECT conname, contype, condeferrable, condeferred, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid IN ('u'::regclass, 'copied'::regclass) ORDER BY 1
  => conname|contype|condeferrable|condeferred|pg_get_constraintdef: copied_pkey|p|t|t|PRIMARY KEY (s) DEFERRABLE INITIALLY DEFERRED; copied_x_i_key|u|t|f|UNIQUE (x, i) DEFERRABLE; u_pkey|p|t|t|PRIMARY KEY (s) DEFERRABLE INITIALLY DEFERRED
SELECT indisunique, indisprimary, indimmediate, pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid = 'u'::regclass
  => indisunique|indisprimary|indimmediate|pg_get_indexdef: t|t|f|CREATE UNIQUE INDEX u_pkey ON public.u USING btree (s)
SELECT constraint_type, is_deferrable, initially_deferred FROM information_schema.table_constraints WHERE constraint_name = 'u_pkey'
  => constraint_type|is_deferrable|initially_deferred: PRIMARY KEY|YES|YES
ALTER TABLE u ALTER s TYPE char(1) USING 'x'
  => error 23505

-- DISABLE TRIGGER ALL turns off the table's own end of each foreign key.
CREATE TABLE p (k int PRIMARY KEY)
CREATE TABLE c (p int REFERENCES p ON DELETE CASCADE)
INSERT INTO p VALUES (1), (2), (3)
INSERT INTO c VALUES (1), (2), (3)
ALTER TABLE c DISABLE TRIGGER USER
INSERT INTO c VALUES (9)
  => error 23503
ALTER TABLE c DISABLE TRIGGER ALL
INSERT INTO c VALUES (9)
DELETE FROM p WHERE k = 1
ALTER TABLE c ENABLE TRIGGER ALL
ALTER TABLE p DISABLE TRIGGER ALL
INSERT INTO c VALUES (8)
  => error 23503
DELETE FROM p WHERE k = 2
ALTER TABLE p ENABLE TRIGGER ALL

-- So does session_replication_role, for all tables.
SET session_replication_role = replica
INSERT INTO c VALUES (7)
DELETE FROM p WHERE k = 3
SET session_replication_role = DEFAULT
INSERT INTO c VALUES (6)
  => error 23503
SELECT * FROM c ORDER BY 1
  => p: 2; 3; 7; 9

-- The owner of a table bypasses row-level security.
ALTER TABLE c ENABLE ROW LEVEL SECURITY
SELECT relrowsecurity, (SELECT count(*) FROM c) FROM pg_class WHERE relname = 'c'
  => relrowsecurity|count: t|4

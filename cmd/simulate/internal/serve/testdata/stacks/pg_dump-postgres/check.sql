-- Prints the data of schema.sql, and uses its sequences, triggers, functions and constraints.
SET timezone = 'UTC';
SELECT * FROM authors ORDER BY id;
SELECT * FROM books ORDER BY id;
SELECT * FROM shelves;
SELECT * FROM audit.log ORDER BY n;
SELECT * FROM works ORDER BY id;
SELECT * FROM audit.totals ORDER BY who;
SELECT * FROM popular ORDER BY author;
SELECT * FROM titles(1);
SELECT id FROM authors WHERE email = 'ANN@example.test';
SELECT description FROM pg_description WHERE description ~ '^(who|life|one row|in (eur|print)|for (URL|the q)|catches|fills)' ORDER BY description COLLATE "C";
BEGIN;
INSERT INTO authors (email) VALUES ('new') RETURNING id, "Full Name", active;
INSERT INTO books (author, title, pages) VALUES (3, 'New', 7) RETURNING id, ticket, stage, history, sheets, weight, facts, loan;
CALL retire(10);
SELECT n, verb, title FROM audit.log ORDER BY n;
SELECT count(*) FROM works;
ROLLBACK;
SELECT conname, contype, condeferred, convalidated FROM pg_constraint
  WHERE connamespace IN ('public'::regnamespace, 'audit'::regnamespace) ORDER BY conname;
SELECT indexname FROM pg_indexes WHERE schemaname = 'public' ORDER BY indexname;
SELECT total(mass + mass), max(mass::int) FROM early;
SELECT relname, relforcerowsecurity, reloptions FROM pg_class WHERE relname IN ('parcels', 'early') ORDER BY 1;
SELECT policyname, cmd, defaclacl, attacl FROM pg_policies, pg_default_acl, pg_attribute WHERE attrelid = 'parcels'::regclass AND attnum = 1;

CREATE ROLE staff; CREATE ROLE ann IN ROLE staff; CREATE ROLE auditor BYPASSRLS IN ROLE staff; GRANT CREATE ON SCHEMA public TO staff
ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON TABLES TO staff; ALTER DEFAULT PRIVILEGES GRANT USAGE ON SEQUENCES TO staff; ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM public
CREATE TABLE notes (id serial PRIMARY KEY, author text, body text); CREATE TABLE shares (note int); CREATE FUNCTION one() RETURNS int RETURN 1; CREATE VIEW every_note AS SELECT * FROM notes
INSERT INTO notes (author) VALUES ('ann'), ('bob'), ('cy'); INSERT INTO shares VALUES (2); ALTER TABLE notes ENABLE ROW LEVEL SECURITY
CREATE POLICY own ON notes TO staff USING (author = current_user); CREATE POLICY shared ON notes FOR SELECT USING (id IN (SELECT note FROM shares))
CREATE POLICY own ON notes USING (true)
  => error 42710
CREATE POLICY bad ON notes FOR INSERT USING (true)
  => error 42601
ALTER TABLE notes RENAME author TO writer; ALTER TABLE shares RENAME TO links; ALTER TABLE links RENAME note TO id
ALTER TABLE notes DROP writer
  => error 2BP01
DROP TABLE links
  => error 2BP01
SELECT writer FROM notes WHERE id = 3
  => writer: cy
SET ROLE ann
SELECT writer FROM notes WHERE id = 3
  => writer:
SELECT one()
  => error 42501
SELECT id, (SELECT count(*) FROM every_note) FROM notes ORDER BY id
  => id|count: 1|3; 2|3
INSERT INTO notes (writer) VALUES ('ann') RETURNING id
  => id: 4
INSERT INTO notes (writer) VALUES ('bob')
  => error 42501
UPDATE notes SET body = 'b' -- tag
  => UPDATE 2
UPDATE notes SET writer = 'bob'
  => error 42501
INSERT INTO notes VALUES (2, 'ann') ON CONFLICT (id) DO UPDATE SET writer = 'ann'
  => error 42501
CREATE TABLE mine AS SELECT * FROM notes; CREATE MATERIALIZED VIEW kept AS SELECT * FROM notes; SELECT (SELECT count(*) FROM mine), count(*) FROM kept
  => count|count: 3|3
ALTER TABLE mine ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; SELECT count(*) FROM mine
  => count: 0
CREATE POLICY loop ON mine USING (EXISTS (SELECT FROM mine)); SELECT * FROM mine
  => error 42P17
SET LOCAL row_security = off; SELECT * FROM notes
  => error 42501
SET ROLE auditor; SELECT count(*) FROM notes
  => count: 4
RESET ROLE; CREATE POLICY blind ON notes FOR UPDATE USING (true); ALTER VIEW every_note SET (security_invoker); DROP TABLE links CASCADE; SET ROLE ann
UPDATE every_note SET body = 'c' -- tag
  => UPDATE 4
UPDATE every_note SET body = body -- tag
  => UPDATE 2
-- Cached plans, routines, COPY and foreign keys.
RESET ROLE; CREATE ROLE board; CREATE TABLE vault (k int PRIMARY KEY, x int, note int REFERENCES notes ON DELETE CASCADE); INSERT INTO vault VALUES (1, 0, 4), (2, 1, 1); ALTER TABLE vault ENABLE ROW LEVEL SECURITY; CREATE POLICY some_rows ON vault USING (x > 0); CREATE POLICY all_rows ON vault TO board USING (true)
CREATE FUNCTION visible() RETURNS int8 LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(*) FROM vault); END'; CREATE FUNCTION total() RETURNS int8 SECURITY DEFINER RETURN visible(); GRANT EXECUTE ON FUNCTION visible, total TO ann; PREPARE point AS SELECT x FROM vault WHERE k = $1
EXECUTE point(1)
  => x: 0
EXECUTE point(1)
  => x: 0
SET ROLE ann
EXECUTE point(1)
  => x:
EXECUTE point(2)
  => x: 1
EXECUTE point(1)
  => x:
SELECT visible(), total(), visible()
  => visible|total|visible: 1|2|1
SELECT k FROM vault WHERE 1 / x = 1
  => k: 2
COPY vault FROM STDIN /* 3 0 1 */
  => error 0A000
UPSERT INTO vault VALUES (1, 1, 1)
  != error 42501
INSERT INTO vault VALUES (3, 1, 3); DELETE FROM notes WHERE id = 4; SELECT total()
  => total: 2
SET LOCAL row_security = off; EXECUTE point(2)
  => error 42501
-- Privileges on columns.
RESET ROLE; REVOKE ALL ON notes FROM staff; GRANT SELECT (id, body), UPDATE (body), INSERT (writer) ON notes TO staff; SET ROLE ann
UPDATE notes SET body = 'd' WHERE id = 1 RETURNING body
  => body: d
INSERT INTO notes (writer) VALUES ('ann')
INSERT INTO notes (writer, body) VALUES ('ann', '')
  => error 42501
UPDATE notes SET writer = 'ann'
  => error 42501
UPDATE notes SET body = writer
  => error 42501
SELECT * FROM notes
  => error 42501
SELECT notes FROM notes
  => error 42501
SELECT 1 FROM notes a JOIN notes b USING (writer)
  => error 42501
CREATE VIEW ids AS SELECT id FROM notes; DELETE FROM ids
  => error 42501
RESET ROLE
SELECT policyname, permissive, roles, cmd, with_check FROM pg_policies ORDER BY 1
  => policyname|permissive|roles|cmd|with_check: all_rows|PERMISSIVE|{board}|ALL|NULL; blind|PERMISSIVE|{public}|UPDATE|NULL; own|PERMISSIVE|{staff}|ALL|NULL; some_rows|PERMISSIVE|{public}|ALL|NULL
SELECT attname, attacl, has_column_privilege('ann', 'notes', attname, 'UPDATE') FROM pg_attribute WHERE attrelid = 'notes'::regclass AND attnum > 0 ORDER BY 1
  => attname|attacl|has_column_privilege: body|{staff=rw/root}|t; id|{staff=r/root}|f; writer|{staff=a/root}|f
SELECT defaclobjtype, defaclacl FROM pg_default_acl ORDER BY 1
  => defaclobjtype|defaclacl: S|{root=rwU/root,staff=U/root}; f|{root=X/root}; r|{staff=arwdDxt/root}

CREATE ROLE ann; CREATE SCHEMA mine AUTHORIZATION ann; CREATE TABLE member AS SELECT 'ann'::text AS who
CREATE TABLE note (id int PRIMARY KEY, who varchar, s text); CREATE INDEX ON note (s); INSERT INTO note VALUES (1, 'ann', '1'), (2, 'bob', 'hidden'); ANALYZE note
CREATE TABLE team_note AS TABLE note; CREATE VIEW guarded WITH (security_barrier) AS SELECT * FROM note WHERE lower(who) IN (TABLE member)
ALTER TABLE note ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON note USING (who = current_user); ALTER TABLE team_note ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON team_note USING (who IN (WITH member AS (TABLE member) TABLE member))
CREATE TABLE staff (id int PRIMARY KEY, pay varchar CHECK (lower(pay) = 'hidden'), n int CHECK (n > 0), UNIQUE (pay, n)); INSERT INTO staff VALUES (1, 'hidden', 1), (2, 'hidden', 2)
GRANT ALL ON note, team_note, guarded, member TO ann; GRANT SELECT (id), UPDATE (id, n) ON staff TO ann
CREATE FUNCTION detail(q text) RETURNS text LANGUAGE plpgsql AS 'DECLARE d text; BEGIN EXECUTE q; EXCEPTION WHEN OTHERS THEN GET STACKED DIAGNOSTICS d = PG_EXCEPTION_DETAIL; RETURN SQLSTATE || d; END'
CREATE FUNCTION reveal() RETURNS text SECURITY DEFINER RETURN (SELECT max(s) FROM note); REVOKE ALL ON FUNCTION reveal FROM public
CREATE FUNCTION members() RETURNS text SECURITY DEFINER SET search_path = public, pg_temp LANGUAGE sql AS 'TABLE member'
ALTER INDEX note_s_idx SPLIT AT VALUES ('hidden'); SELECT 1 AS split
  != split: 1
SET ROLE ann
-- Conditions do not see hidden rows.
SELECT id FROM note WHERE s > 'h' AND s < 'i' AND s::int = 1
  => id:
SELECT id FROM team_note WHERE s::int = 1
  => id: 1
SELECT id FROM guarded WHERE s::int = 1
  => id: 1
SELECT id FROM team_note WHERE s < 'h' OR current_user::text::int = 1
  != id: 1
UPDATE guarded SET s = s WHERE s::int = 1 -- tag
  => UPDATE 1
INSERT INTO note VALUES (2, 'ann', '') ON CONFLICT (id) DO UPDATE SET s = note.s::int
  => error 42501
INSERT INTO note VALUES (2, 'ann', '') ON CONFLICT (id) DO UPDATE SET s = '' WHERE note.s::int = 1
  != error 42501
INSERT INTO guarded VALUES (2, 'ann', '') ON CONFLICT (id) DO UPDATE SET who = 'ann' RETURNING s
  != error 42501
-- Comparisons still use indexes.
SELECT count(*) FROM [EXPLAIN SELECT * FROM note WHERE id = 1 AND s::int = 1] WHERE info LIKE '%scan note%[1]%'
  != count: 1
SELECT count(*) FROM [EXPLAIN SELECT s FROM staff INNER LOOKUP JOIN note USING (id)] WHERE info LIKE '%lookup%'
  != count: 1
-- Details name only what the role may read or has written.
SELECT detail('UPDATE staff SET n = -1 WHERE id = 1')
  => detail: 23514Failing row contains (id, n) = (1, -1).
SELECT detail('UPDATE staff SET id = NULL WHERE id = 1')
  => detail: 23502Failing row contains (id) = (null).
SELECT detail('UPDATE staff SET n = 2 WHERE id = 1')
  => detail: 23505
SELECT detail('UPDATE staff SET id = 2 WHERE id = 1')
  => detail: 23505Key (id)=(2) already exists.
SELECT detail('UPDATE note SET id = NULL')
  => detail: 23502
-- Statistics and keys contain values.
SELECT upper_bound FROM crdb_internal.show_histograms
  != upper_bound:
SHOW STATISTICS USING JSON FOR TABLE note
  != error 42501
SHOW KEYS FROM TABLE note
  != error 42501
SELECT max(start_key) FROM [SHOW RANGES FROM INDEX note@note_s_idx]
  != max: <insufficient privilege>
-- A schema change has no more privileges than its user.
CREATE TABLE mine.t (k int PRIMARY KEY, v text); INSERT INTO mine.t VALUES (1)
ALTER TABLE mine.t ADD c text DEFAULT reveal()
  => error 42501
ALTER TABLE mine.t ALTER v TYPE varchar USING (SELECT max(s) FROM note)
  => error 0A000
ALTER TABLE mine.t SPLIT AT SELECT s::int FROM note; SELECT 1 AS split
  != split: 1
-- The role's own objects do not replace those of stored queries and expressions.
CREATE FUNCTION mine.lower(varchar) RETURNS text IMMUTABLE RETURN 'ann'; SET search_path = mine, public; CREATE TEMP TABLE member AS SELECT 'bob' AS who
SELECT s FROM guarded UNION ALL SELECT s FROM team_note UNION ALL SELECT members()
  => s: 1; 1; ann
UPDATE staff SET n = 5 FROM mine.t WHERE id = k -- tag
  => UPDATE 1
-- A materialized view leaves nothing behind in the session that refreshes it.
CREATE FUNCTION mine.plant() RETURNS int LANGUAGE plpgsql AS 'BEGIN CREATE TEMP TABLE staff (); RETURN 1; END'; CREATE MATERIALIZED VIEW mine.m AS SELECT mine.plant() WITH NO DATA
RESET ROLE; REFRESH MATERIALIZED VIEW mine.m
  => error 42501

-- OR REPLACE concerns the schema in which the statement would create, and no other of the search path.
CREATE SCHEMA front; CREATE VIEW shown AS SELECT 'public'::text AS place
CREATE FUNCTION place() RETURNS text RETURN 'public'
SET search_path = front, public
CREATE OR REPLACE VIEW shown AS SELECT 'front'::text AS place
CREATE OR REPLACE FUNCTION place() RETURNS text RETURN 'front'
SELECT a.place AS a, b.place AS b, front.place() AS c, public.place() AS d FROM front.shown a, public.shown b
  => a|b|c|d: front|public|front|public
RESET search_path
CREATE TEMPORARY VIEW shown AS SELECT 'temporary'::text AS place
CREATE OR REPLACE VIEW shown AS SELECT 'replaced'::text AS place
SELECT a.place AS a, b.place AS b FROM shown a, public.shown b
  => a|b: temporary|replaced

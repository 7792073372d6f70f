-- Recursion ends with an error that a handler can catch.
CREATE FUNCTION depth(n int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN IF n = 1 THEN RETURN 1; END IF; RETURN depth(n - 1) + 1; END $$
SELECT depth(200)
  => depth: 200
SELECT depth(201)
  != error 54001
SELECT depth(0)
  => error 54001
DO $$ BEGIN PERFORM depth(0); EXCEPTION WHEN statement_too_complex THEN RAISE NOTICE '@too deep'; END $$
  => @too deep
CREATE PROCEDURE again() LANGUAGE plpgsql AS $$ BEGIN EXECUTE 'DO ''BEGIN CALL again(); END'''; END $$
CALL again()
  => error 54001

-- Endless loops obey statement_timeout, whatever their handlers are.
CREATE FUNCTION spin() RETURNS int LANGUAGE plpgsql IMMUTABLE AS $$ BEGIN LOOP END LOOP; END $$
SET statement_timeout = '30ms'
DO $$ BEGIN LOOP END LOOP; END $$
  => error 57014
SELECT spin()
  => error 57014
DO $$ BEGIN LOOP BEGIN PERFORM spin(); EXCEPTION WHEN OTHERS THEN NULL; END; END LOOP; END $$
  => error 57014
DO $$ BEGIN LOOP BEGIN PERFORM spin(); EXCEPTION WHEN query_canceled THEN NULL; END; END LOOP; END $$
  != error 57014
DO $$ BEGIN WHILE true LOOP COMMIT; END LOOP; END $$
  => error 57014
RESET statement_timeout

-- Values and results cannot grow without bound.
DO $$ DECLARE a int[] := ARRAY[1]; BEGIN a[2000000000] := 1; END $$
  => error 54000
CREATE FUNCTION endless() RETURNS SETOF text LANGUAGE plpgsql AS $$ DECLARE s text := repeat('x', 1000000); BEGIN LOOP RETURN NEXT s; END LOOP; END $$
SELECT count(*) FROM endless()
  != error 54000

package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

func TestQualifiedCallMeansRoutineAlthoughExtensionFitsBetter(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE EXTENSION hstore; CREATE SCHEMA own")
	s.run("CREATE FUNCTION own.avals(anyelement) RETURNS TEXT LANGUAGE sql AS $$ SELECT 'own' $$")
	s.expect("SELECT own.avals('a=>1'::hstore)", "avals\n  own\n")
}

// A stored expression gets the schema of the routine, also if the call means the extension's function.
func TestCallInSchemaOfExtensionMeansBetterMatch(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE EXTENSION hstore")
	s.run("CREATE FUNCTION avals(anyelement) RETURNS TEXT[] LANGUAGE sql IMMUTABLE AS $$ SELECT ARRAY['own'] $$")
	s.expect("SELECT public.avals('a=>1'::hstore)", "avals\n  {1}\n")
	s.run("CREATE TABLE t (k INT, v TEXT[] DEFAULT avals('a=>1'::hstore))")
	s.expect("INSERT INTO t (k) VALUES (1) RETURNING v", "v\n  {1}\n")
}

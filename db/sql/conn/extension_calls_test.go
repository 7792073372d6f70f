package conn_test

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

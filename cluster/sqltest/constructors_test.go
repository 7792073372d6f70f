package sqltest_test

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

func TestCastOfArrayConstructorConvertsEachItem(t *testing.T) {
	g := openGateway(t, sqltest.New(t, 1), 0, "")
	g.expect(t, "SET dialect = postgresql", "")
	g.expect(t, "SELECT ARRAY['-1.5', 4, NULL]::float4[] AS a", "a: {-1.5,4,NULL}")
	g.expect(t, "SELECT ARRAY['01', 2]::text[] AS a", "a: {01,2}")
}

func TestStarOfTableWithoutColumns(t *testing.T) {
	g := openGateway(t, sqltest.New(t, 1), 0, "")
	g.expect(t, "SET dialect = postgresql; CREATE TABLE t (); INSERT INTO t DEFAULT VALUES", "")
	g.expect(t, "SELECT t.*, 1 AS n FROM t", "n: 1")
	g.expect(t, "SELECT u.* FROM t", "error 42P01")
}

func TestValuesExpandsStarOfTable(t *testing.T) {
	g := openGateway(t, sqltest.New(t, 1), 0, "")
	g.expect(t, "SET dialect = postgresql; CREATE TABLE t AS SELECT 1 AS a, 2 AS b; CREATE TABLE bare AS SELECT", "")
	g.expect(t, "SELECT v.* FROM t, LATERAL (VALUES (t.*)) AS v", "column1|column2: 1|2")
	g.expect(t, "SELECT v.* FROM bare, LATERAL (VALUES (bare.*, 3)) AS v", "column1: 3")
	g.expect(t, "SELECT v.* FROM bare, LATERAL (VALUES (bare.*)) AS v", "error 0A000")
	g.expect(t, "INSERT INTO t VALUES (absent.*)", "error 42P01")
}

package memdb_test

import (
	"testing"

	"simulacrum/db/sql/memdb"
)

// TestNestedAggregates: finding the query that an aggregate belongs to does not double the work with each level of subqueries. If it did,
// this one would not end.
func TestNestedAggregates(t *testing.T) {
	x := "max(a)"
	for range 40 {
		x = "max((SELECT " + x + " FROM (VALUES (7)) AS v(a)))"
	}
	got, err := client{memdb.New()}.Exec("SELECT " + x + " FROM (VALUES (1)) AS v(a)")
	if err != nil || len(got.Rows) != 1 || got.Rows[0][0] != "7" {
		t.Errorf("got %+v, %v", got, err)
	}
}

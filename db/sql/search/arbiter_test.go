package search

import (
	"testing"

	"simulacrum/db/sql/build/testcat"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// TestUnfinishedIndexIsNoArbiter checks that ON CONFLICT cannot name a unique index that a job is building.
func TestUnfinishedIndexIsNoArbiter(t *testing.T) {
	c := testcat.New()
	if err := c.Exec("CREATE TABLE t (a INT PRIMARY KEY, b INT UNIQUE)"); err != nil {
		t.Fatal(err)
	}
	table, err := c.Table(tree.TableName{Table: "t"})
	if err != nil {
		t.Fatal(err)
	}
	table.Indexes[1].State = catalog.WriteOnly
	stmts, err := parser.Parse("INSERT INTO t VALUES (1, 1) ON CONFLICT (b) DO NOTHING")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Optimize(&Config{}, c, stmts[0].Tree); err == nil || sqlstate.CodeOf(err) != sqlstate.InvalidColumnReference {
		t.Errorf("got %v, want 42P10", err)
	}
}

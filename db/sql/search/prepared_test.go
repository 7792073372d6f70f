package search

import (
	"testing"

	"simulacrum/db/sql/internal/build/testcat"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/types"
)

// TestPreparedPlans: a plan that reads rows by their whole keys serves for all values; others are made for each.
func TestPreparedPlans(t *testing.T) {
	c := testcat.New()
	if err := c.Exec(`CREATE TABLE t (a INT PRIMARY KEY, b INT, INDEX (b)); CREATE TABLE p (a INT PRIMARY KEY);
		CREATE TABLE c (a INT PRIMARY KEY REFERENCES p ON DELETE CASCADE)`); err != nil {
		t.Fatal(err)
	}
	for sql, fixed := range map[string]bool{
		"SELECT b FROM t WHERE a = $1":          true,
		"INSERT INTO t VALUES ($1, 1)":          true,
		"UPDATE t SET b = $1 WHERE a = 4":       true,
		"DELETE FROM t WHERE a = $1":            true,
		"DELETE FROM p WHERE a = $1":            false, // cascades belong to one transaction
		"SELECT a FROM t WHERE b = $1":          false,
		"SELECT a FROM t WHERE a > $1 LIMIT 10": false,
	} {
		stmts, err := parser.Parse(sql)
		if err != nil {
			t.Fatal(err)
		}
		p, err := Prepare(&Config{}, c, stmts[0].Tree, nil)
		if err != nil {
			t.Fatal(err)
		}
		if len(p.Params) != 1 || p.Params[0].Family != types.IntFamily {
			t.Errorf("%s: $1 has the types %v", sql, p.Params)
		}
		one, err := p.Plan(&Config{}, c, []types.Datum{types.Int(1)})
		if err != nil {
			t.Fatal(err)
		}
		two, err := p.Plan(&Config{}, c, []types.Datum{types.Int(2)})
		if err != nil {
			t.Fatal(err)
		}
		if (one == two) != fixed {
			t.Errorf("%s: the plan is the same for all values: %v", sql, one == two)
		}
		if _, err := p.Plan(&Config{}, c, nil); err == nil && !fixed {
			t.Errorf("%s: planned without its value", sql)
		}
	}
}

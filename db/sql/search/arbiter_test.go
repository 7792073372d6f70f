package search

import (
	"strings"
	"testing"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build/testcat"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/plan"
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

// TestConflictSearchReadsOnlyItsKeys checks the plans for a tiny table. A scan would be cheaper, but
// would wait for the writers of unrelated rows.
func TestConflictSearchReadsOnlyItsKeys(t *testing.T) {
	s := newSession()
	if err := s.cat.Exec("CREATE TABLE t (k INT PRIMARY KEY, u INT UNIQUE, v INT)"); err != nil {
		t.Fatal(err)
	}
	if err := s.cat.ExecStatistics("t rows=2"); err != nil {
		t.Fatal(err)
	}
	for _, sql := range []string{
		"INSERT INTO t VALUES (0, 0, 0) ON CONFLICT (k) DO UPDATE SET v = t.v + 1",
		"INSERT INTO t VALUES (0, 0, 0) ON CONFLICT (u) DO UPDATE SET v = t.v + 1",
		"INSERT INTO t VALUES (0, 0, 0), (1, 1, 1) ON CONFLICT (k) DO NOTHING",
		"INSERT INTO t VALUES (0, 0, 0) ON CONFLICT DO NOTHING",
		"UPSERT INTO t VALUES (0, 0, 0)",
	} {
		_, p, err := s.plan(&s.cfg, sql)
		if err != nil {
			t.Fatal(err)
		}
		if got := text(plan.Explain(p, plan.Detail{})); strings.Contains(got, "scan t") {
			t.Errorf("%s scans the table:\n%s", sql, got)
		}
	}
}

package search

import (
	"strings"
	"testing"

	"simulacrum/db/sql/plan"
)

// newParentAndChild returns a session with two tables of the given sizes, and a foreign key between them.
func newParentAndChild(t *testing.T, childColumns, parentRows, childRows string) *session {
	t.Helper()
	s := newSession()
	for _, sql := range []string{"CREATE TABLE parent (k INT PRIMARY KEY)", "CREATE TABLE child (k INT PRIMARY KEY, " + childColumns + ")"} {
		if err := s.cat.Exec(sql); err != nil {
			t.Fatal(err)
		}
	}
	for _, statistics := range []string{"parent rows=" + parentRows, "child rows=" + childRows} {
		if err := s.cat.ExecStatistics(statistics); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// explainWithCascades returns the lines of a statement's plan, followed by those of its cascades.
func explainWithCascades(t *testing.T, s *session, sql string) []string {
	t.Helper()
	_, p, err := s.plan(&s.cfg, sql)
	if err != nil {
		t.Fatal(err)
	}
	lines := plan.Explain(p, plan.Detail{})
	for _, c := range p.Cascades {
		action, err := c.Plan(1)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, plan.Explain(action, plan.Detail{})...)
	}
	return lines
}

// TestForeignKeyReadsOnlyItsKeys checks the plans for tiny tables. A scan would be cheaper, but would
// wait for the writers of unrelated rows.
func TestForeignKeyReadsOnlyItsKeys(t *testing.T) {
	for _, action := range []string{"NO ACTION", "CASCADE", "SET NULL"} {
		s := newParentAndChild(t, "p INT REFERENCES parent ON DELETE "+action+" ON UPDATE "+action+", INDEX (p)", "2", "1")
		for _, s.cfg.RowLocks = range []bool{false, true} {
			for _, sql := range []string{
				"INSERT INTO child VALUES (0, 0)",
				"UPDATE child SET p = 0 WHERE k = 0",
				"DELETE FROM parent WHERE k IN (0, 1)",
				"UPDATE parent SET k = 2 WHERE k = 0",
			} {
				lines := explainWithCascades(t, s, sql)
				for _, line := range lines {
					if strings.Contains(line, " scan ") && !strings.Contains(line, "[") {
						t.Errorf("%s, row locks %t: %s scans a table:\n%s", action, s.cfg.RowLocks, sql, text(lines))
					}
				}
			}
		}
	}
}

// Without an index, a cascade has to scan the children. It must not also put them all into a hash table.
func TestCascadeWithoutIndexHashesItsKeys(t *testing.T) {
	s := newParentAndChild(t, "p INT REFERENCES parent ON DELETE CASCADE", "1000", "1000000")
	got := text(explainWithCascades(t, s, "DELETE FROM parent WHERE k = 0"))
	// The second input of a hash join is the one that it keeps.
	children, keys := strings.Index(got, "scan child"), strings.Index(got, "with-scan")
	if !strings.Contains(got, "(hash)") || children < 0 || keys < children {
		t.Errorf("want a hash join of the children with the deleted keys:\n%s", got)
	}
}

// Virtual columns and expression indexes put a projection above the scan, which a lookup join cannot have.
func TestCascadeLooksUpChildrenWithVirtualColumns(t *testing.T) {
	for _, extra := range []string{"x INT AS (k + 1) VIRTUAL", "INDEX ((k + p))"} {
		s := newParentAndChild(t, "p INT REFERENCES parent ON DELETE CASCADE ON UPDATE CASCADE, INDEX (p), "+extra, "1000", "1000000")
		for _, s.cfg.RowLocks = range []bool{false, true} {
			for _, sql := range []string{"DELETE FROM parent WHERE k = 0", "UPDATE parent SET k = 2 WHERE k = 0"} {
				if got := text(explainWithCascades(t, s, sql)); strings.Contains(got, "scan child") {
					t.Errorf("with %s, row locks %t: %s scans the children:\n%s", extra, s.cfg.RowLocks, sql, got)
				}
			}
		}
	}
}

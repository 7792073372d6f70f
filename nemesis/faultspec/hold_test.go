package faultspec

import "testing"

func TestParseHold(t *testing.T) {
	for _, text := range []string{
		"hold connections",
		`hold connections for 500ms matching "UPDATE"`,
		`hold connections before "UPDATE \"t\" SET a = ' after commit 3'" without ddl`,
		`hold connections for 1s before commit of "DELETE FROM t"`,
		`hold connections alone for exactly 1s before response to commit of "DELETE FROM t"`,
		`hold connections before commit of "DELETE FROM t" then before response to "TABLE t" without ddl`,
	} {
		if f, err := Parse(text); err != nil || f.Action != Hold || f.String() != text {
			t.Errorf("%s: got %s, %v", text, f, err)
		}
	}
	for _, rest := range []string{"for 0s", "for 2h", "for", `before ""`, "before UPDATE", "after commit 3", `matching "("`, `then before "a"`, "again", `before commit of "a" again`, `alone before "a" then before "b"`} {
		if f, err := Parse("hold connections " + rest); err == nil {
			t.Errorf("%s: parsed as %s", rest, f)
		}
	}
	if f, err := Parse("hold n1 for 4s"); err != nil || f.Action != ClusterFault {
		t.Errorf("the cluster's fault hold: got %s, %v", f, err)
	}
}

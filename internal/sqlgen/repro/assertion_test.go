package repro

import (
	"strings"
	"testing"
)

func rowsOf(words string) (r Result) {
	for word := range strings.FieldsSeq(words) {
		r.Rows = append(r.Rows, []string{word})
	}
	return r
}

func TestAssert(t *testing.T) {
	results := map[string]Result{
		"abb": rowsOf("a b b"), "bab": rowsOf("b a b"), "ab": rowsOf("a b"), "b": rowsOf("b"), "none": {Changed: 4},
		"pair": {Rows: [][]string{{"1", `x"`}}}, "failed": {Code: "23505"},
		"few": {Rows: [][]string{{"scan, rows 9.5"}}}, "many": {Rows: [][]string{{"scan, rows 10"}}},
	}
	for want, assertions := range map[string][]string{
		"holds": {"abb = bab", "abb = ab + b ordered", "abb - b = ab", "ab in bab", "bab[1:9] = ab ordered", "abb[5:2] = empty", "distinct(bab) = ab",
			"count(abb) = 3", "count(ab) <= count(abb)", `pair = "1 | x\""`, `code(failed) = "23505"`, `code(ab) = "00000"`, "affected(none) = 4", "estimate(few) <= estimate(many)"},
		"fails": {"abb = ab", "abb = bab ordered", "abb in ab", "b = empty", "distinct(abb) = abb", "count(abb) <= 2", "code(failed) = code(ab)",
			"affected(none) = 0", "estimate(many) <= estimate(few)"},
		"skipped": {"failed = ab", "affected(failed) = 1", "estimate(failed) <= 1"},
		"error": {"", "ab", "ab = ", "ab = typo", "ab = b b", "ab < b", "ab in b ordered", "sum(ab) = 1", "count(ab = 1", "ab[x:1] = b", `ab = "\q"`, "ab <= 1",
			"estimate(ab) <= 1", "failed = typo", strings.Repeat("count(", 40) + "b" + strings.Repeat(")", 40) + " = 1"},
	} {
		for _, assertion := range assertions {
			got := "holds"
			switch outcome, err := Assert(assertion, results); {
			case err != nil:
				got = "error"
			case outcome.Failure != "":
				got = "fails"
			case outcome.Skipped != "":
				got = "skipped"
			}
			if got != want {
				t.Errorf("%s: %s, want %s", assertion, got, want)
			}
		}
	}
}

func TestCutCluster(t *testing.T) {
	declared := Cluster{Regions: []Region{{"east", 3}, {"west", 1}}, Gateway: "n4", Knobs: []Knob{{"sql.lease", "6s"}}}
	c, rest, err := CutCluster("-- a comment\n" + declared.String() + "SELECT 1;\n.knob late 1\n")
	if err != nil || c.String() != declared.String() || rest != "SELECT 1;\n.knob late 1\n" {
		t.Errorf("got %v, %q, %v", c, rest, err)
	}
	for _, bad := range []string{".cluster", ".cluster east", ".cluster east:0", ".cluster east:27", ".cluster a:1 a:1", ".knob a 1", ".cluster a:1\n.knob a"} {
		if _, _, err := CutCluster(bad); err == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}

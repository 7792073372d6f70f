package queries

import (
	"testing"

	"simulacrum/internal/verdict/excuse"
)

// failingOnce fails its first statement with a data error.
type failingOnce struct {
	message string
	failed  bool
}

func (c *failingOnce) Exec(string) (Answer, error) {
	if c.failed {
		return Answer{}, nil
	}
	c.failed = true
	return Answer{Code: "22P02", Message: c.message}, nil
}

func TestErrorOnOneSideNeedsExcuse(t *testing.T) {
	for _, c := range []struct {
		sql, message string
		ok           bool
	}{
		{"SELECT a FROM t WHERE b AND a::INT8 > 0", "", true},
		{"SELECT a FROM t WHERE b", "", false},
		{"SELECT a::INT8 FROM t", "", false},
		{"SELECT a FROM t WHERE b AND a::INT8 > 0", excuse.Unreachable, false},
	} {
		for i, compare := range []func(*run, namedAnswer, namedAnswer, bool, string){(*run).agree, (*run).same} {
			r := &run{client: &failingOnce{message: c.message}}
			compare(r, r.try(c.sql), r.try(c.sql), false, "")
			if (r.finding == nil) != c.ok {
				t.Errorf("%+v, comparison %d: got %v", c, i, r.finding)
			}
		}
	}
}

// A reduction must not keep the failure by making the arm reachable.
func TestOnlyGuardedArmsAreFindings(t *testing.T) {
	for guard, want := range map[string]bool{`NUM_NONNULLS(t."a)") > 1`: true, "NUM_NONNULLS(a) > 0": false, "true": false} {
		r := &run{client: &failingOnce{message: excuse.Unreachable}}
		r.try("SELECT CASE WHEN " + guard + " THEN ('" + excuse.Unreachable + "' || a)::INT8 END FROM t")
		if (r.finding != nil) != want {
			t.Errorf("%s: got %v", guard, r.finding)
		}
	}
}

package scenarios

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/workloads/repro"
)

// loadShort returns a built-in scenario that ends soon.
func loadShort(t *testing.T, name string) *Scenario {
	s, err := Load(name)
	if err != nil {
		t.Fatal(err)
	}
	s.Duration, s.Faults.From, s.Faults.To = Duration(time.Second/10), 0, 0
	s.Checks.Liveness = s.Duration
	return s
}

// runFromText runs a scenario as it would be read from a kept file, and returns the verdict of a check too.
func runFromText(t *testing.T, s *Scenario, seed uint64, check string) (*Result, checker.Verdict) {
	t.Helper()
	s, err := Parse(s.String())
	if err != nil {
		t.Fatal(err)
	}
	r, err := rerun(s, seed)
	if err != nil {
		t.Fatal(err)
	}
	if i := slices.IndexFunc(r.Verdicts, func(v checker.Verdict) bool { return v.Check == check }); i >= 0 {
		return r, r.Verdicts[i]
	}
	return r, checker.Verdict{}
}

func TestNarrowedRoundsKeepTheirChoices(t *testing.T) {
	for _, name := range []string{"mvcc", "coordinator"} {
		s := loadShort(t, name)
		first, _ := runFromText(t, s, 1, "")
		narrowed := s.Spec()
		if !(reporter{first}).NarrowWorkload(narrowed, time.Hour) {
			t.Fatalf("%s has no round", name)
		}
		s = FromSpec(narrowed)
		s.Workload.Swarm += "removed: 1/2\n"
		if _, v := runFromText(t, s, 2, "swarm"); v.Valid != checker.Unknown || !strings.Contains(v.Summary, "swarm: removed;") {
			t.Errorf("%s: exactly the added line must be unfit: %+v", name, v)
		}
	}
}

func TestStoredComparisonReplacesGeneratedSQL(t *testing.T) {
	for _, name := range []string{"query-model", "schema-model"} {
		for value, want := range map[string]checker.Valid{"1": checker.OK, "2": checker.Violation} {
			s := loadShort(t, "query-model")
			s.Workload.Name = name
			narrowed := s.Spec()
			s.Workload.Comparison = &repro.Stored{Oracle: "model", Why: "wrong", Assertion: "step0 = " + repro.Literal([]string{"1"}),
				Setup: []string{"CREATE TABLE t (a INT PRIMARY KEY)", "INSERT INTO t VALUES (" + value + ")"}, Steps: []string{"SELECT a FROM t"}}
			r, v := runFromText(t, s, 1, "queries")
			if v.Valid != want || v.Unjudged {
				t.Errorf("%s with the value %s: %+v", name, value, v)
			}
			if (reporter{r}).NarrowWorkload(narrowed, 0) != (want == checker.Violation) {
				t.Errorf("%s with the value %s: exactly a failure must narrow the workload", name, value)
			}
		}
	}
}

func TestWrongNarrowingIsRefused(t *testing.T) {
	for _, c := range []struct {
		name, want string
		swarm      SQLText
		comparison *repro.Stored
	}{
		{"default", "cannot use it", "keys: 1/5", nil},
		{"mvcc", "a larger limit", "keys: 7/5", nil},
		{"mvcc", "cannot use it", "", &repro.Stored{Oracle: "a"}},
		{"query-model", "are required", "", &repro.Stored{Oracle: "a"}},
		{"query-model", "step1", "", &repro.Stored{Oracle: "a", Why: "b", Steps: []string{"SELECT"}, Assertion: "step1 = empty"}},
	} {
		s, err := Load(c.name)
		if err == nil {
			s.Workload.Swarm, s.Workload.Comparison = c.swarm, c.comparison
			_, err = Parse(s.String())
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

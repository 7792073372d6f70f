package dbtest

import (
	"crypto/rand"
	"database/sql"
	"fmt"
	"strings"
	"testing"

	"simulacrum/cluster/fixture"
	"simulacrum/internal/app/alwaysjudge"
	"simulacrum/simtest/dbtest/internal/bubble"
	"simulacrum/simtest/dbtest/internal/stepper"
	"simulacrum/simtest/run"
)

// withSuite calls test with a suite of two tables, and a function that runs one statement as a case.
func withSuite(t *testing.T, test func(s *suite, run func(statement string) *stepper.Outcome)) {
	s := &suite{t: t, states: map[string]initialState{}, cfg: Config{Seed: 1, Setup: func(db *sql.DB) error {
		_, err := db.Exec(`CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE "B" (id int PRIMARY KEY, n int UNIQUE); INSERT INTO "B" VALUES (1, 1)`)
		return err
	}}}
	restore := s.random.enable(t)
	defer restore()
	err := bubble.Watch(t, func(m *bubble.Monitor) {
		s.monitor = m
		test(s, func(statement string) *stepper.Outcome {
			s.runCase(func(t *testing.T, c *Cluster) {
				if _, err := c.DB("us-east").Exec(statement); err != nil {
					t.Error(err)
				}
			})
			return s.current.driver.outcome
		})
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestWrittenTablesAreChecked(t *testing.T) {
	withSuite(t, func(s *suite, run func(string) *stepper.Outcome) {
		snapshot := s.initialState(Topology{}).snapshot
		snapshot.Rows = snapshot.Rows[:len(snapshot.Rows)-1] // the index entry of the only row
		for statement, want := range map[string]string{
			"INSERT INTO a VALUES (1)":      "<nil>",
			`INSERT INTO "B" VALUES (2, 2)`: "has no entry for the row",
			"CREATE TABLE c (id int)":       "has no entry for the row",
		} {
			if got := fmt.Sprint(failedChecks(run(statement))); !strings.Contains(got, want) {
				t.Errorf("%s: got %s, want %s", statement, got, want)
			}
		}
	})
}

func TestCacheDoesNotChangeCases(t *testing.T) {
	withSuite(t, func(s *suite, run func(string) *stepper.Outcome) {
		want := run("SELECT 2").Hash
		s.cache = new(stepper.Cache)
		if first := run("SELECT 1"); run("SELECT 1") != first {
			t.Error("an equal case was simulated again")
		}
		if got := run("SELECT 2").Hash; got != want {
			t.Errorf("after a cached prefix the trace is %016x, want %016x", got, want)
		}
	})
}

func TestCacheDoesNotChangeRandomValues(t *testing.T) {
	withSuite(t, func(s *suite, _ func(string) *stepper.Outcome) {
		s.cache = new(stepper.Cache)
		var values [2]string
		for i := range values {
			s.runCase(func(*testing.T, *Cluster) { values[i] = rand.Text() })
		}
		if values[0] != values[1] {
			t.Errorf("got %q", values)
		}
	})
}

func TestUntouchedInvariantOnlyWarns(t *testing.T) {
	var c coverage
	untouched := run.Obligation{Kind: "invariant", Name: "SELECT n > 0 FROM other", Evidence: alwaysjudge.Evaluations{}.Evidence()}
	c.add(&stepper.Outcome{Statements: 1, Obligations: []run.Obligation{untouched}}, new(faultQueue))
	if err := c.check(); err != nil || !strings.Contains(c.String(), "not tested: "+untouched.Title()) {
		t.Errorf("got %v, and the summary %s", err, &c)
	}
}

func TestDamagedSnapshots(t *testing.T) {
	for data, want := range map[string]string{
		"{":                                 "not a snapshot",
		`{"Format": 2}`:                     "format 2",
		`{"Format": 1, "Rows": [{}]}`:       "damaged",
		`{"Format": 1, "Splits": ["////"]}`: "damaged",
		`{"Format": 1, "Placement": "x"}`:   "placement",
	} {
		if _, err := fixture.DecodeSnapshot([]byte(data)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", data, err, want)
		}
	}
}

package simtest

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/guarantee/guaranteetest"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/internal/analysis"
	"simulacrum/simtest/run"
)

// toyStore is a store in the test's memory, whose node n1 is down from 2 s to 4 s. Its clients
// overwrite one key, and write each other key once. Its fields remove a part of the test, or add a bug.
type toyStore struct {
	noFaults, noFinalReads, startsLate bool
	// The bugs.
	forgets, readsStale, appliesFailed, staysDown, failsOverSlowly, panics, diverges, failsCheck bool

	values   map[string]history.Value
	previous history.Value // of the hot key
	written  int64
}

func (s *toyStore) serves(now time.Duration) bool {
	const crash, restart, healing = 2 * time.Second, 4 * time.Second, 6 * time.Second
	isDown := s.staysDown && now > healing || s.failsOverSlowly && crash < now && now < restart || s.startsLate && now < healing+time.Second
	return !isDown
}

func (s *toyStore) do(t env.Task, c *Client, f history.F, key string) error {
	a := history.Action{F: f, Key: key}
	if f == history.Write {
		s.written++
		a.Arg = history.Int(s.written)
	}
	t.Sleep(time.Millisecond) // so that it begins after the last one has ended
	op := c.Begin("n2", a)
	t.Sleep(10 * time.Millisecond)
	if !s.serves(time.Duration(c.run.Sim.Now())) {
		c.Failed(op, errors.New("unavailable"))
		return errors.New("unavailable")
	}
	value, exists := s.values[key]
	if !exists {
		value = history.NoKey()
	}
	if f == history.Write {
		s.values[key] = a.Arg
		if key == "hot" && s.written < 20 {
			s.previous = value
		}
	} else {
		op.Actions[0].Result = value
	}
	if f == history.Read && key == "hot" && s.readsStale && s.written < 40 && !s.previous.IsNone() {
		op.Actions[0].Result = s.previous
	}
	if f == history.Write && key == "hot" && s.appliesFailed && s.written < 20 {
		c.Failed(op, errors.New("refused"))
		return nil
	}
	c.OK(op)
	return nil
}

func (s *toyStore) system(t *testing.T) *System {
	s.values = map[string]history.Value{}
	text := "at T+2s crash n1 for 2s"
	if s.noFaults {
		text = ""
	}
	plan, err := nemesis.ParsePlan(text)
	if err != nil {
		t.Fatal(err)
	}
	system := &System{Name: "toy", Duration: 8 * time.Second, Recovery: 1500 * time.Millisecond, Failover: 500 * time.Millisecond, Faults: []nemesis.Family{}, Plan: plan}
	system.Node = func(_ env.Task, e env.Env) error {
		hasRestarted := s.written > 0
		if hasRestarted && s.panics {
			s.panics = false
			panic("toy")
		}
		for key := range s.values {
			if s.forgets && key != "hot" {
				delete(s.values, key)
			}
		}
		return nil
	}
	system.Client = func(t env.Task, c *Client) error {
		pauses := c.Rand("pauses")
		for n := 0; t.Sleep(time.Duration(pauses.Int64N(int64(200*time.Millisecond)))) == nil && !c.Done(); n++ {
			s.do(t, c, history.Read, "hot")
			s.do(t, c, history.Write, "hot")
			if n%20 == 0 {
				s.do(t, c, history.Write, fmt.Sprint(c.Name(), "/", n))
			}
		}
		return nil
	}
	if !s.noFinalReads {
		system.Probe = func(t env.Task, c *Client, key string) error {
			t.Sleep(time.Second)
			return errors.Join(s.do(t, c, history.Read, key), s.do(t, c, history.Read, key))
		}
	}
	if s.diverges {
		system.Operator = &Operator{Replicas: &Replicas{State: func(_ env.Task, _ *Client, node string) ([]ReplicaState, error) {
			return []ReplicaState{{Position: 1, Digest: node}}, nil
		}}}
	}
	if s.failsCheck {
		system.Check = func(*history.History) []checker.Verdict {
			return []checker.Verdict{{Check: "mine", Valid: checker.Violation}}
		}
	}
	return system
}

// analyze returns a run of the store, and its analysis.
func (s *toyStore) analyze(t *testing.T) (*run.Result, *analysis.Document) {
	t.Helper()
	r, err := Systems{s.system(t)}.Run(run.Request{Scenario: "toy", Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	scenario := analysis.Scenario{Name: "toy", Runs: 1}
	scenario.Add(r)
	return r, analysis.New(analysis.Campaign{Scenarios: []analysis.Scenario{scenario}})
}

// rowsWith returns the guarantees of the rows that a function selects.
func rowsWith(d *analysis.Document, selects func(analysis.Row) bool) string {
	var names []string
	for _, row := range d.Matrix {
		if selects(row) {
			names = append(names, row.Guarantee)
		}
	}
	return strings.Join(names, ", ")
}

func TestBugViolatesWhatItsAnomalyRefutes(t *testing.T) {
	for want, store := range map[string]*toyStore{
		"Lost write: Linearizability, Durability":       {forgets: true},
		"Stale read: Linearizability":                   {readsStale: true},
		"G1a (aborted read): Linearizability":           {appliesFailed: true},
		"Slow failover: Bounded failover":               {failsOverSlowly: true},
		"Panic or unexpected exit: No unexpected exits": {panics: true},
		"Divergent replicas: Replica agreement":         {diverges: true},
		"Failed check mine: Check mine":                 {failsCheck: true},
		"No progress after healing: Recovery":           {staysDown: true},
	} {
		r, d := store.analyze(t)
		got := analysis.AnomalyOf(r) + ": " + rowsWith(d, func(row analysis.Row) bool { return row.All.Violated > 0 })
		_, violated, _ := strings.Cut(want, ": ")
		guaranteetest.WantViolated(t, r.Guarantees, violated)
		if got != want || r.Chart == nil || len(r.Chart.Faults) != 1 {
			t.Errorf("got %q, want %q and a chart with the faults\n%s", got, want, explain(r))
		}
	}
}

func TestHeldGoesWithItsEvidence(t *testing.T) {
	const all = "Linearizability, Durability, No unexpected exits, Bounded failover, Recovery"
	const undurable = "Linearizability, No unexpected exits, Bounded failover, Recovery"
	for _, c := range []struct {
		store         toyStore
		held, atCrash string
	}{
		{toyStore{}, all, all},
		{toyStore{noFaults: true}, "Linearizability, No unexpected exits", ""},
		{toyStore{noFinalReads: true}, undurable, undurable},
		{toyStore{noFinalReads: true, forgets: true}, undurable, undurable},
	} {
		r, d := c.store.analyze(t)
		held := rowsWith(d, func(row analysis.Row) bool { return row.All.Held > 0 })
		atCrash := rowsWith(d, func(row analysis.Row) bool { return row.Under[0].Held > 0 })
		if r.Exit != run.ExitOK || held != c.held || atCrash != c.atCrash {
			t.Errorf("held %q, and %q under the crash; want %q and %q\n%s", held, atCrash, c.held, c.atCrash, explain(r))
		}
		if want := int64(1500 * time.Millisecond); r.Parameters.Recovery != want {
			t.Errorf("the bound of recovery is %d, want %d", r.Parameters.Recovery, want)
		}
	}
}

func TestFailureCountsOnlyIfRequestsSucceededUnderFaults(t *testing.T) {
	r, d := (&toyStore{startsLate: true}).analyze(t)
	held := rowsWith(d, func(row analysis.Row) bool { return row.All.Held > 0 })
	if atCrash := rowsWith(d, func(row analysis.Row) bool { return row.Under[0].Held > 0 }); len(r.Exposures) != 1 || held == "" || atCrash != "" {
		t.Errorf("held %q, and %q under the crash\n%s", held, atCrash, explain(r))
	}
}

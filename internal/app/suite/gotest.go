package suite

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/racesearch"
	"simulacrum/nemesis/faultspec"
)

// checkTest is the name of the verdict on a Go test. Unlike a failed command, a failed test is always a
// finding: package testing cannot withdraw a failure, so control runs would only add more of them.
const checkTest = "test"

// TestRun is one run of a Go test in a search.
type TestRun struct {
	Name    string // of the subtest
	Cluster ClusterConfig
	Faults  []faultspec.Spec // for the log
	// Required is set if the search cannot continue without this run, so that -run must not exclude it.
	Required bool
	// Arm must be called before the test connects. It returns the URL that replaces that of the cluster.
	Arm func(Cluster) (url string, err error)
}

// TestFunc runs a Go test on a new cluster, and reports the verdicts of that cluster itself. It returns
// no cluster if the test was excluded or skipped, or if the cluster did not start.
type TestFunc func(TestRun) (_ Cluster, passed bool)

var errNotRun = errors.New("the test did not run")

// SearchTest is like Run with Config.EachCommit or Config.EachRace, but runs a Go test in place of a
// command. It fails t on what only the search can find, and if no run has tested anything.
func SearchTest(t *testing.T, config Config, test TestFunc) {
	t.Helper()
	r := &suiteRunner{planner: planner{Config: &config}, ctx: t.Context(), dir: t.TempDir(), test: test, phase: phaseNoFaults}
	r.upgradedPast = r.recordUpgradedSetup
	baseline, err := r.runSuite(1, nil)
	if err == nil {
		err = r.rerunSerializable(baseline)
	}
	if !reportRun(t, baseline, err) || baseline.finding() != nil {
		return
	}
	r.counts = baseline.counts
	r.phase = r.faultPhase()
	runs, _ := r.enumerated()
	tested := false
	for seed := uint64(1); seed <= runs; seed++ {
		s, err := r.runAndClassify(seed)
		ran := reportRun(t, s, err)
		tested = tested || !ran || r.couldFindBug(s) // a search that -run has narrowed claims nothing
	}
	switch {
	case tested:
	case r.EachRace:
		t.Error("no race was tested: the test must send requests that read and then write, or use two connections at the same time")
	case runs == 0:
		t.Error("vacuous: the test commits no write, so no connection was cut; it must connect to the session's URL")
	default:
		t.Error("vacuous: no run has reached its commit again, so no connection was cut")
	}
}

// couldFindBug reports whether a run has cut a connection, or has let two requests overlap.
func (r *suiteRunner) couldFindBug(s *session) bool {
	if !r.EachRace {
		return len(s.injected()) > 0
	}
	return slices.ContainsFunc(s.Verdicts, func(v checker.Verdict) bool {
		return (v.Check == racesearch.Check || v.Check == checkInterleavings) && !v.Unjudged
	})
}

// reportRun passes on what the search has added to the verdicts of a cluster, and reports whether the
// test has run.
func reportRun(t *testing.T, s *session, err error) (ran bool) {
	t.Helper()
	if errors.Is(err, errNotRun) {
		return false
	}
	if err != nil {
		t.Fatal(err)
	}
	name := s.trial.name
	for _, v := range s.Verdicts {
		switch {
		case v.Valid == checker.OK:
		case v.Check == checkDuplicates, v.Check == checkInterleavings:
			t.Errorf("%s: %s", name, cmp.Or(strings.Join(v.Details, ""), v.Summary))
		case v.Check == checkInjected: // which statements a test sends may depend on timing
			t.Logf("%s: the test did not reach its fault again", name)
		}
	}
	for _, v := range checker.Settle(nil, s.Remarks, s.trial.config.Waive) { // the test has reported the remarks of its cluster
		t.Errorf("%s: %s", name, v.Details[0])
	}
	for _, text := range slices.Concat(s.Remarks.Warnings(s.trial.config.Waive), s.Remarks.Details()) {
		t.Logf("%s: %s", name, text)
	}
	if s.underSerializable != "" {
		t.Logf("%s: %s", name, s.underSerializable)
	}
	return true
}

// subtestName returns the name of the subtest that runs a seed in the current phase.
func (r *suiteRunner) subtestName(seed uint64) string {
	switch {
	case r.phase == phaseNoFaults && r.EachRace:
		return "no hold"
	case r.phase == phaseNoFaults:
		return "nothing lost"
	case r.EachCommit:
		return r.faults(seed)[0].String()
	case seed == r.replaySeed():
		return "replay"
	}
	return fmt.Sprint("hold ", seed)
}

// runTest runs the trial's Go test, and adds the verdict on it to those of the cluster.
func (t *trial) runTest() (*session, error) {
	s := &session{trial: t, dir: t.cluster.Dir}
	// The search renames and removes the folders of its runs, although a Go test keeps its files elsewhere.
	if err := os.MkdirAll(s.dir, 0o755); err != nil {
		return nil, err
	}
	q := TestRun{Name: t.name, Cluster: t.cluster, Faults: t.faults}
	if t.cluster.Upgraded {
		q.Name += " serializable"
	} else {
		q.Required = len(t.faults) == 0 && !t.records
	}
	var counts *inject.Counts
	stopRecording := func() {}
	defer func() { stopRecording() }()
	q.Arm = func(db Cluster) (url string, err error) {
		if counts, err = t.arm(db); err != nil {
			return "", err
		}
		url, stopRecording, err = s.startRecording(db.URL())
		return url, err
	}
	db, passed := t.test(q)
	if db == nil {
		return nil, errNotRun
	}
	outcome, err := db.Stop()
	if err != nil {
		return nil, err
	}
	s.Result, s.counts = outcome.Result, *counts
	own := checker.Verdict{Check: checkTest, Valid: checker.OK}
	if !passed {
		own.Valid = checker.Violation
	}
	s.addVerdicts(own)
	return s, nil
}

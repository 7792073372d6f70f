package recheck

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// trialOf returns a run with the verdicts of the checks "a" and "b".
func trialOf(a, b string, reached ...string) *Trial {
	r := &run.Result{Verdicts: []run.Verdict{{Check: "a", Verdict: a}, {Check: "b", Verdict: b}}}
	r.Judge()
	return &Trial{Result: r, Reached: reached}
}

// keptFailure returns a failure of both checks in half of the runs, after one failing and one passing run.
func keptFailure() *spec.Origin {
	failing := trialOf(run.WordViolation, run.WordViolation, "probe: by chance")
	o := run.NewOrigin(failing.Result, spec.Build{})
	x := newContrast(o)
	x.add(failing, true)
	x.add(trialOf(run.WordOK, run.WordOK, "probe: by chance"), false)
	o.Rate = &spec.Rate{Runs: 60, Reached: 60, Failed: 30, EachRun: x.eachRun()}
	return o
}

func keptEvidence() *evidence {
	o := keptFailure()
	return newEvidence(o, o.Rate, func(string) bool { return false })
}

func TestFewRunsRequireNoProbe(t *testing.T) {
	if required := keptFailure().Rate.EachRun; slices.Contains(required, "probe: by chance") {
		t.Errorf("each run needs %q", required)
	}
}

func TestGoneNeedsVerdicts(t *testing.T) {
	passing, undecided, blind := trialOf(run.WordOK, run.WordOK), trialOf("unknown", run.WordOK), trialOf(run.WordOK, run.WordOK)
	vacuous := trialOf(run.WordOK, run.WordOK)
	vacuous.Result.Exit = run.ExitVacuous
	blind.Result.Verdicts[1].Unjudged = true
	for _, c := range []struct {
		name   string
		odd    *Trial
		oneIn  int
		isGone bool
	}{
		{"all pass", passing, 1, true},
		{"a rare run is undecided", undecided, 60, true},
		{"as many are undecided as failed", undecided, 2, false},
		{"as many skip as failed", &Trial{Result: passing.Result, Skipped: []string{"a"}}, 2, false},
		{"all are vacuous", vacuous, 1, false},
		{"the second check judges nothing", blind, 1, false},
	} {
		e := keptEvidence()
		for i := range 60 {
			if i%c.oneIn == 0 {
				e.add(c.odd)
			} else {
				e.add(passing)
			}
		}
		if e.refutesRate() != c.isGone {
			t.Errorf("%s: %s", c.name, e.describe())
		}
	}
}

func TestFolderDoesNotSkipAKeptFileWithoutSeed(t *testing.T) {
	file := filepath.Join(t.TempDir(), "kept.toml")
	if err := os.WriteFile(file, []byte("[origin]\noutcome = \"safety violation\"\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	if !mayHaveFailed(file) {
		t.Error("the file is skipped")
	}
}

func TestHoldAtARenamedWaitIsMissed(t *testing.T) {
	plan, err := nemesis.ParsePlan(`at wait "sync" any #1 hold for 1s`)
	if err != nil {
		t.Fatal(err)
	}
	for count, want := range []bool{true, false} {
		trial := trialOf(run.WordOK, run.WordOK)
		trial.details = &runDetails{outcome: &harness.Outcome{Faults: []nemesis.Report{{Fault: plan.Faults[0], Count: int64(count)}}}}
		if got := circumstancesOf(trial).lacks("wait: sync"); got != want {
			t.Errorf("a hold with %d effects: the circumstance is missing: %v", count, got)
		}
	}
}

func TestCheckThatFailuresLackIsNotRequired(t *testing.T) {
	x, cut := newContrast(keptFailure()), trialOf(run.WordViolation, run.WordOK)
	cut.Result.Verdicts = cut.Result.Verdicts[:1]
	x.add(cut, true)
	if got := x.basics(); !slices.Equal(got, []string{"check: a"}) {
		t.Errorf("each run needs %q", got)
	}
}

func TestOnlyTheFailuresChecksMustNotGiveUpOnACutRun(t *testing.T) {
	for check, want := range map[string]int{"a": 1, "other": 0} {
		trial := trialOf(run.WordOK, run.WordOK)
		trial.Result.Verdicts = append(trial.Result.Verdicts, run.Verdict{Check: "other", Verdict: run.WordOK})
		trial.details = &runDetails{outcome: &harness.Outcome{GaveUp: []string{check}}}
		e := keptEvidence()
		if e.add(trial); e.undecided != want {
			t.Errorf("%s gives up: %d runs are undecided, want %d", check, e.undecided, want)
		}
	}
}

func TestUsualPinMustStillBeReached(t *testing.T) {
	passing := trialOf(run.WordOK, run.WordOK)
	passing.details = &runDetails{outcome: &harness.Outcome{Reporter: &caseLog{}}}
	x := newContrast(keptFailure())
	x.add(trialOf(run.WordViolation, run.WordOK), true)
	x.add(passing, false)
	x.add(passing, false)
	if got := x.someRun(nil); !slices.Equal(got, []string{pinPrefix + "half of it"}) {
		t.Errorf("some run needs %q", got)
	}
}

// A check of liveness waits before it fails, and the system meanwhile reaches what no passing run does.
func TestProbesOfOvertimeAreNotRequired(t *testing.T) {
	timed := func(verdict string, end time.Duration, probes circumstances) *Trial {
		trial := trialOf(verdict, run.WordOK)
		trial.details = &runDetails{reached: probes, violatedAt: end, outcome: &harness.Outcome{End: sim.Time(end)}}
		return trial
	}
	failing := timed(run.WordViolation, 90*time.Second, circumstances{"probe: early": time.Second, "probe: late": time.Minute})
	for exit, want := range map[int][]string{run.ExitLiveness: {"probe: early"}, run.ExitSafety: {"probe: late", "probe: early"}} {
		x := newContrast(&spec.Origin{Outcome: run.Outcomes[exit]})
		x.add(failing, true)
		x.add(timed(run.WordOK, 30*time.Second, nil), false)
		if got := x.someRun(nil); !slices.Equal(got, want) {
			t.Errorf("a %s requires %q, want %q", run.Outcomes[exit], got, want)
		}
	}
}

func TestFreshSeedsPrecedeGuidedRuns(t *testing.T) {
	s := &search{Case: &Case{}, reduced: keptEvidence()}
	for range s.reduced.needed {
		if s.isGuided(7) {
			t.Fatalf("a run is guided after %d of %d fresh seeds", s.reduced.runs, s.reduced.needed)
		}
		s.reduced.add(trialOf(run.WordOK, run.WordOK))
	}
	if !s.isGuided(7) {
		t.Error("no run is guided after the fresh seeds")
	}
}

func TestModestShare(t *testing.T) {
	for budget, want := range map[time.Duration]time.Duration{time.Minute: 6 * time.Second, 15 * time.Minute: 40 * time.Second, time.Hour: 2 * time.Minute} {
		b := Budget{Clock: func() time.Duration { return 0 }, Deadline: budget}
		if got := b.modestShare(10, 40*time.Second).Deadline; got != want {
			t.Errorf("the share of %v is %v, want %v", budget, got, want)
		}
	}
}

func TestSymptomsAloneGiveNoRate(t *testing.T) {
	failure, rate := keptFailure(), &spec.Rate{Runs: 40, Reached: 40, Failed: 20}
	k := &kept{failure: failure, symptoms: []string{failure.Signatures[1]}, example: trialOf(run.WordOK, run.WordViolation)}
	if k.dropSymptoms(rate); rate.Failed != 0 || k.others != 20 || k.example != nil || len(failure.Signatures) != 1 {
		t.Errorf("%d runs count for the signatures %q", rate.Failed, failure.Signatures)
	}
}

func TestDoubts(t *testing.T) {
	const runs = 100
	exit := run.Doubt{Name: "early exit"}
	for _, c := range []struct {
		name        string
		doubt       run.Doubt
		before, now int // runs with the doubt
		gone        bool
	}{
		{"new", exit, 0, runs, false},
		{"in place of the failures", exit, 0, 50, false},
		{"more frequent", exit, 10, runs, false},
		{"as frequent as before", exit, 60, 65, true},
		{"too rare", exit, 0, 2, true},
		{"waived", run.Doubt{Name: "waived"}, 0, runs, true},
		{"another check", run.Doubt{Check: "panics"}, 0, runs, true},
		{"one symptom", run.Doubt{Check: "races", Reason: "lost update", Symptom: true}, 0, 1, false},
		{"symptom of another failure", run.Doubt{Check: "races", Reason: "write skew", Symptom: true}, 0, runs, true},
	} {
		trial := func(doubted bool) *Trial {
			trial := trialOf(run.WordOK, run.WordOK)
			if doubted {
				trial.Result.Doubts = []run.Doubt{c.doubt}
			}
			return trial
		}
		o := &spec.Origin{Check: "races", Reason: "lost update: SELECT n FROM t"}
		x := newContrast(o)
		for i := range runs {
			x.add(trial(i < c.before), false)
		}
		rate := &spec.Rate{Runs: runs, Reached: runs, Failed: runs / 2, Doubts: x.doubts}
		e := newEvidence(o, rate, func(name string) bool { return name == "waived" })
		for i := range runs {
			e.add(trial(i < c.now))
		}
		if e.refutesRate() != c.gone || strings.Contains(e.describe(), "to waived") == c.gone {
			t.Errorf("%s: %s", c.name, e.describe())
		}
	}
}

func TestKeptFilesInSubfolders(t *testing.T) {
	dir, kept := t.TempDir(), &fstest.MapFile{Data: []byte("[origin.rate]")}
	if err := os.CopyFS(dir, fstest.MapFS{"a/b/kept.toml": kept, "a/run/scenario.toml": kept, "a/shop.toml": {}}); err != nil {
		t.Fatal(err)
	}
	if got := keptFilesBelow(dir); len(got) != 1 || filepath.Base(got[0]) != "kept.toml" {
		t.Errorf("got %q", got)
	}
}

package recheck

import (
	"reflect"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/nemesis"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

func TestGoneNeedsEnoughSeedsOfTheOriginal(t *testing.T) {
	s := &search{Case: &Case{Origin: keptFailure(), Original: &form{}}, swept: keptEvidence()}
	s.Origin.Original = &spec.Original{Scenario: "test"}
	for runs := 1; runs <= minRuns; runs++ {
		s.swept.add(trialOf(run.WordOK, run.WordOK))
		var r Report
		s.conclude(&r, "simulate")
		if (r.Answer == Gone) != (runs == minRuns) {
			t.Errorf("after %d runs: %q: %s", runs, r.Answer, r.Reason)
		}
	}
}

func TestOrderNeedsAReadOfTheWrittenKey(t *testing.T) {
	op := func(f history.F, key string, call int64) history.Op {
		return history.Op{Call: call, Return: call + 2, Outcome: history.OK, Actions: []history.Action{{F: f, Key: key}}}
	}
	h := &history.History{Ops: []history.Op{op(history.Write, "x", 10), op(history.Read, "x", 20), op(history.Read, "y", 30)}}
	for at, want := range map[time.Duration]bool{5: false, 11: false, 15: true, 25: false} {
		c := circumstances{}
		c.addOrders(h, []nemesis.Report{{Fault: nemesis.Fault{Kind: nemesis.Crash}, Hits: []nemesis.Hit{{At: at, Count: 1}}}})
		if c.lacks("order: an acknowledged write, then crash, then a read of that key") == want {
			t.Errorf("a crash at %d gives %v", at, c)
		}
	}
}

func TestTimesFollowThePace(t *testing.T) {
	const second = spec.Duration(time.Second)
	former := spec.Pace{Ready: second, Interval: second}
	if _, differs := newRetiming(former, spec.Pace{Ready: second + second/10, Interval: second + second/10}); differs {
		t.Error("a tenth changes the times")
	}
	r, _ := newRetiming(former, spec.Pace{Ready: 3 * second, Interval: 2 * second})
	s := (&toy{}).scenario(t, "duration = '40s'\nfaults.to = '30s'").stoppedAt(10 * time.Second)
	s.spec.Faults.Plan = []string{"at T+500ms pause n1 for 1ms", "at T+6s crash n1 for 100ms times=2 every=1s"}
	s = s.retimed(r)
	const want = "at T+1.500s pause n1 for 1ms\nat T+13.000s crash n1 for 100ms times=2 every=4s\n"
	if got := s.spec.Plan().String(); got != want || s.until != 23*time.Second {
		t.Errorf("the run stops at %v, and its plan is\n%s", s.until, got)
	}
}

func TestRegressionTestAcceptsOnlyARareOriginalWithoutAnswer(t *testing.T) {
	for failed, want := range map[int]bool{0: true, 2: true, enoughFailures: false} {
		s := &search{Case: &Case{Origin: keptFailure(), Original: &form{}}, reduced: keptEvidence(), sweptRuns: minRuns}
		rate := &spec.Rate{Runs: 1000, Reached: 1000, Failed: failed}
		s.Origin.Original = &spec.Original{Scenario: "test", Rate: rate}
		s.swept = newEvidence(s.Origin, rate, nil)
		for range minRuns {
			s.reduced.add(trialOf(run.WordOK, run.WordOK))
			if s.swept != nil {
				s.swept.add(trialOf(run.WordOK, run.WordOK))
			}
		}
		var r Report
		s.conclude(&r, "simulate")
		if r.Answer == Gone || r.PassesAsTest() != want {
			t.Errorf("%d former failures: %q, passes %t: %s", failed, r.Answer, r.PassesAsTest(), r.Reason)
		}
	}
}

func TestGoneNeedsTheBranchesOfTheFailures(t *testing.T) {
	trial := func(verdict string, status run.Status) *Trial {
		t := trialOf(verdict, verdict)
		t.Result.Obligations = []run.Obligation{{Kind: "script", Name: "buy.sql", Evidence: run.Evidence{Status: status}}}
		return t
	}
	for _, c := range []struct {
		passedBefore, now run.Status
		gone              bool
	}{
		{run.StatusMet, run.StatusMet, true},
		{run.StatusMet, run.StatusPartlyMet, false},
		{run.StatusPartlyMet, run.StatusPartlyMet, true}, // only the bug led into the branch
	} {
		o := keptFailure()
		x := newContrast(o)
		x.add(trial(run.WordViolation, run.StatusMet), true)
		x.add(trial(run.WordOK, c.passedBefore), false)
		o.Rate.SomeRun = x.someRun(o.Rate.EachRun)
		e := newEvidence(o, o.Rate, func(string) bool { return false })
		for range minRuns {
			e.add(trial(run.WordOK, c.now))
		}
		if e.refutesRate() != c.gone || (len(e.gaps) == 0) != (c.now == run.StatusMet) {
			t.Errorf("%+v: %s; gaps: %v", c, e.describe(), e.gaps)
		}
	}
}

func TestAllowedFailureIsNotGone(t *testing.T) {
	type program struct {
		AllowExit []int `toml:"allow-exit"`
	}
	edit := difference{"program", reflect.ValueOf([]program{{}}), reflect.ValueOf([]program{{AllowExit: []int{1}}})}
	for check, gone := range map[string]bool{"panics": false, "register": true} {
		s := &search{Case: &Case{Origin: keptFailure(), Original: &form{}, tolerances: edit.tolerances([]string{check})}, swept: keptEvidence()}
		s.Origin.Original = &spec.Original{Scenario: "test"}
		for range minRuns {
			s.swept.add(trialOf(run.WordOK, run.WordOK))
		}
		var r Report
		s.conclude(&r, "simulate")
		if (r.Answer == Gone) != gone {
			t.Errorf("a failure of %s: %q: %s", check, r.Answer, r.Reason)
		}
	}
}

// An edit that can hide the failure from its check must not count as a fix.
func TestEditsThatTolerateAFailure(t *testing.T) {
	for key, check := range map[string]string{"client.no-effect": "register", "program.allow-exit-after": "panics"} {
		edit := difference{key, reflect.ValueOf("refused"), reflect.ValueOf(".*")}
		if got := edit.tolerances([]string{check}); len(got) != 1 {
			t.Errorf("an edit of %s gives the tolerances %v for %s, want that key", key, got, check)
		}
	}
}

package recheck

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/nemesis"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/internal/aim"
	"simulacrum/simtest/spec"
)

const crash, pause = "at T+3s crash n1 for 100ms", "at T+4s pause n1 for 100ms"

// newRand returns a stream for tests that hold for any stream, or that draw often enough to see all choices.
func newRand() *rand.Rand { return rand.New(rand.NewPCG(0, 0)) }

func TestCandidatesRangeFromTheSmallestFormToTheWholeRun(t *testing.T) {
	needsCrash := func(o *harness.Outcome) checker.Verdict {
		if !strings.Contains(o.Plan.String(), "crash") {
			return passes
		}
		return violationAt(o, 5*time.Second, "")
	}
	missesSLO := func(*harness.Outcome) checker.Verdict {
		return checker.Verdict{Check: harness.SLOCheck, Valid: checker.Violation}
	}
	early, late := failsAt(5*time.Second), failsAt(19*time.Second)
	for _, c := range []struct {
		name       string
		toy        toy
		text       string
		budget     time.Duration
		first, all []string // parts of the first form, and of all together
		isFallback bool     // of the last form
	}{
		{"shrunk", toy{check: needsCrash}, plan(crash, pause) + "requests = 'alike'", time.Hour,
			[]string{"crash", "!pause", `"alike"`, "stop early"}, []string{`requests = ""`}, false},
		{"violation after healing", toy{check: late}, "", 0, nil, []string{"!stop early"}, false},
		{"no section", toy{check: late, isPlain: true}, "", 0, []string{"until 0s"}, nil, false},
		{"an objective", toy{check: missesSLO}, "requests = 'fixed'", 0, []string{`"fixed"`}, []string{`!requests = ""`}, false},
		{"a case fails alone", toy{check: early, hasCases: true}, plan(crash), time.Hour, []string{`case = "failing"`, "!crash"}, []string{"!clients = 2"}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := c.toy.scenario(t, c.text)
			var texts []string
			forms := s.Candidates(replay(t, s), violated, WallBudget(c.budget))
			for _, form := range forms {
				texts = append(texts, textOf(form))
			}
			expectParts(t, texts[0], c.first...)
			expectParts(t, strings.Join(texts, ""), c.all...)
			if last := forms[len(forms)-1].(*scenario); last.isFallback != c.isFallback || last.until != 0 || last.isNarrowed() {
				t.Errorf("the last form is a fallback: %t\n%s", last.isFallback, textOf(last))
			}
			if n := len(texts) - 1; len(slices.Compact(slices.Sorted(slices.Values(texts[:n])))) < n {
				t.Error("two reduced forms are equal")
			}
		})
	}
}

func TestRewritesStayWithinWhatTheFailureAllows(t *testing.T) {
	type steps = []func(*rewriter)
	hasten, contend, addClients, lengthen := (*rewriter).hasten, (*rewriter).contend, (*rewriter).addClients, (*rewriter).lengthen
	halve, narrow, repeat, aim := (*rewriter).halve, (*rewriter).narrow, (*rewriter).repeatAll, (*rewriter).aimAll
	liveness, cut := func(w *rewriter) { w.isSafety = false }, func(w *rewriter) { w.until = 8 * time.Second }
	concentrate := func(w *rewriter) { w.concentrateOn(3 * time.Second) }
	for _, c := range []struct {
		name, text string
		steps      steps
		want       []string
	}{
		{"more load", plan(crash), steps{hasten, contend, addClients}, []string{`["hasten", "contend"]`, "clients = 2", `expect = "safe"`, "100ms drawn"}},
		{"no more load for liveness", "", steps{liveness, hasten, contend, addClients}, []string{"none"}},
		{"at most thrice the size", "", steps{addClients, addClients, lengthen, lengthen, lengthen}, []string{"clients = 2", `duration = "45s"`, "until 0s"}},
		{"half of the faults' time", plan(crash), steps{halve}, []string{`duration = "11s"`, `from = "2s"`, "until 0s", "stop early"}},
		{"half without faults", "", steps{halve}, []string{`duration = "10s"`, `from = "0s"`}},
		{"a narrowed run is whole", "", steps{cut, narrow}, []string{`case = "failing"`, "until 0s"}},
		{"rounds", plan(crash), steps{concentrate}, []string{"times=", "until 0s"}},
		{"no rounds without faults", "", steps{concentrate}, []string{"none"}},
		{"a clock fault stays", plan("at T+3s clock-step n1 by=100ms"), steps{repeat}, []string{"none"}},
		{"aimed at a role", plan(crash), steps{aim}, []string{"crash role:leader"}},
		{"no aim after the violation", plan("at T+9s crash n1 for 100ms"), steps{aim}, []string{"none"}},
		{"an objective", "slo.availability = '90%'", steps{hasten}, []string{"none"}},
		{"a session", "session = true", steps{hasten}, []string{"none"}},
	} {
		s := (&toy{check: failsAt(5 * time.Second), hasCases: true}).scenario(t, c.text)
		t.Run(c.name, func(t *testing.T) {
			expectParts(t, textOf(s.rewritten(newRand(), replay(t, s), c.steps...)), c.want...)
		})
	}
	s := (&toy{}).scenario(t, plan(crash))
	s.isSafety = false
	expectParts(t, textOf(s.rewritten(newRand(), replay(t, s), repeat)), "times=", `expect = "available"`)
}

func TestFaultsRecurAsTheirKindAllows(t *testing.T) {
	// The fault window is from T+4s to T+30s.
	inRounds := func(w *rewriter, f *nemesis.Fault) { *f = w.inRounds(*f, 10*time.Second, 2*time.Second) }
	throughout := (*rewriter).recurThroughout
	for _, c := range []struct {
		edit        func(*rewriter, *nemesis.Fault)
		fault, want string
	}{
		{inRounds, "at T+5s crash n1 for 1s", "at T+10.000s crash n1 for 1s times=11 every=2s"},
		{inRounds, `at probe "p" n1 #7 crash for 1s`, "#1 after T+9.000s"},
		{inRounds, "at T+5s crash n1 for 100ms times=2 every=1s", "times=21 every=1s"},
		{inRounds, "at T+5s crash n1 for 5s times=2 every=6s", "for 5s times=4 every=6s"},
		{inRounds, "at T+5s buggify all for 5s path=p", "for 20s path=p"},
		{inRounds, "at T+5s clock-step n1 by=1s", "!times"},
		{throughout, "at T+25s crash n1 for 9s", "for 9s"},
		{throughout, `at probe "p" n1 #7 crash for 1s`, "#1 after T+4.000s"},
		{throughout, "at T+25s buggify all for 1s path=p", "at T+25.000s"},
	} {
		f, err := nemesis.Parse(c.fault)
		if err != nil {
			t.Fatal(err)
		}
		c.edit(newTestRewriter(t, true), &f)
		expectParts(t, f.String(), c.want)
	}
}

func TestHoldAtAWaitOnARangeAppliesToAnyRange(t *testing.T) {
	for _, onRange := range []bool{false, true} {
		w := newTestRewriter(t, true)
		w.stored.Bounds = func() nemesis.Bounds { return nemesis.Bounds{Hooks: true} }
		w.stored.Scenario.Faults.Probes, w.stored.Plan.Faults[0].Drawn = true, true
		w.holdAt(aim.Wait{Name: "sync", OnRange: onRange})
		if strings.Contains(w.plan.String(), "on any") != onRange {
			t.Errorf("on a range %t: the plan is\n%s", onRange, w.plan)
		}
	}
}

// Guided runs and rewrites choose at random, and each choice must occur.
func TestVariationsAreDrawn(t *testing.T) {
	const draws = 32
	s := (&toy{check: failsAt(5 * time.Second)}).scenario(t, plan(crash, "at T+6s buggify all for 1s path=p"))
	guide := &search{Case: &Case{Subject: s, Origin: &spec.Origin{Aimed: []string{pause}, Guide: []string{"role: leader"}}}, replay: replay(t, s), rng: newRand()}
	var guided, rewritten []string
	for range draws {
		form, _ := guide.guided(2)
		f := form.(*scenario).spec.Faults
		guided = append(guided, fmt.Sprint(len(f.Forks), " forks ", f.Plan))
		if len(f.Forks) > 0 && f.Forks[0].At > 4*time.Second {
			t.Errorf("a mutation forks at %v, after the restart that reached the guide's probe", f.Forks[0].At)
		}
		w := &rewriter{scenario: s, rng: guide.rng, example: guide.replay.details, plan: s.spec.Plan()}
		w.aimAll()
		w.forcePaths()
		rewritten = append(rewritten, w.plan.String())
	}
	expectParts(t, strings.Join(guided, "\n"), "1 forks", "pause n1 for 100ms drawn", "pause n1 for 100ms times=")
	expectParts(t, strings.Join(rewritten, ""), "at T+3.000s crash", `at probe "writes"`, "for 1s path=p\n", "rate=")
}

func TestOnlyTheStoredSeedKeepsItsForks(t *testing.T) {
	const forked = "faults.forks = ['T+1s:7']\n"
	for _, c := range []struct {
		toy  toy
		text string
		seed uint64
		want []string
	}{
		{toy{}, forked, 1, []string{"T+1s:7", "!reseed"}},
		{toy{}, forked, 2, []string{"!T+1s:7", "reseed"}},
		{toy{isPlain: true}, forked, 2, []string{"!T+1s:7"}},
	} {
		trial, err := c.toy.scenario(t, c.text).Run(c.seed)
		if err != nil {
			t.Fatal(err)
		}
		expectParts(t, textOf(trial.Subject), c.want...)
	}
}

func TestFreshSeedsFollowThePaceOfThePresentBuild(t *testing.T) {
	const second = spec.Duration(time.Second)
	for _, c := range []struct {
		name string
		toy  toy
		text string
		want []string
	}{
		{"unchanged", toy{}, "", []string{"notes []", "!retime"}},
		{"later start", toy{delay: 2 * time.Second}, plan(`at probe "writes" any #1 after T+3s crash n1 for 1s`),
			[]string{"T+3s instead of T+1s. The times of the reduced form follow", "after T+5.000s", "retime", "until 0s"}},
		{"start after the former end", toy{delay: 30 * time.Second}, "", []string{"T+31s instead of T+1s"}},
		{"slower", toy{interval: 2 * time.Second}, "duration = '40s'", []string{"later ones are 2.0 times as far apart"}},
		{"too few answers for an interval", toy{interval: 2 * time.Second}, "", []string{"!times as far apart"}},
		{"no answer", toy{delay: time.Hour}, "", []string{"notes []"}},
		{"narrowed", toy{delay: 2 * time.Second}, "case = 'x'", []string{"notes []"}},
	} {
		stored := c.toy.scenario(t, c.text)
		s := &search{Case: &Case{Subject: stored, Origin: &spec.Origin{Pace: &spec.Pace{Ready: second, Interval: second}}}, fresh: stored}
		s.followPace()
		t.Run(c.name, func(t *testing.T) { expectParts(t, fmt.Sprintf("notes %v\n%s", s.notes, textOf(s.fresh)), c.want...) })
	}
}

func TestPaceCountsOnlyAnswersOfTheWorkload(t *testing.T) {
	h := &history.History{Ops: []history.Op{{Return: 1, Outcome: history.Fail}, {Return: 2, Outcome: history.OK, Purpose: history.ForProbe}, {Return: 3, Outcome: history.OK}}}
	if got := paceOf(h).Ready; got != 3 {
		t.Errorf("the first answer is at %d, want 3", got)
	}
}

package recheck

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// recheckOf returns the report of a case as a text, or its error.
func recheckOf(c *Case, b Budget, out string) string {
	r, err := Recheck(c, b, run.Request{Out: out})
	if err != nil {
		return "error: " + err.Error()
	}
	return fmt.Sprintf("%s, exit %d, runs %d, as a test %t, reached %d, unreached %q\n%s\n",
		r.Answer, r.Exit, r.Runs, r.PassesAsTest(), r.Reached, r.Unreached, r.Details())
}

func TestAnswers(t *testing.T) {
	const stillThere, gone, cannotTell = "still there, exit 3", "gone, exit 0", "cannot tell, exit 6"
	half, out := rateOf(30, 60), t.TempDir()
	waive := func(c *Case) { c.Origin.Rate.Waived = []string{"probe: p", "early exit"} }
	noOrigin := func(c *Case) { c.Origin = nil }
	passed := func(c *Case) { c.Origin = &spec.Origin{Outcome: "ok"} }
	sibling := func(c *Case) { c.siblings = []*Case{keptCase("F", "")} }
	for _, c := range []struct {
		name string
		*Case
		want []string
	}{
		{"same run", keptCase("F", ".").with(waive), []string{stillThere, "stored: a:", "now:    a:", "The trace is unchanged", "!came first", "!Pinned", "!Waived"}},
		{"same seed", keptCase("f", "."), []string{stillThere, "another trace now, but the same failure"}},
		{"fresh seed", keptCase("..F", "."), []string{stillThere, "but run 3 near it has"}},
		{"sibling", keptCase(".", ".").with(sibling), []string{stillThere + ", runs 2,"}},
		{"sibling not needed", keptCase("F", ".").with(sibling), []string{stillThere + ", runs 1,"}},
		{"only in the original", keptCase(".", "..F"), []string{stillThere, "but the original, toy.toml, has the failure"}},
		{"behind another violation", keptCase("OF", "."), []string{stillThere, "Another violation came first: safety violation: b"}},
		{"another violation", keptCase(".O", "."), []string{"another violation, exit 3", "none had the stored signature", "now:    b:"}},
		{"internal error", keptCase(".I", "."), []string{"cannot tell, exit 1", "it broke"}},
		{"usage error", keptCase(".E", "."), []string{"error: refused"}},

		{"fixed", keptCase(".", "."), []string{gone, "as a test true", "The stored form did not fail", "!reached 0", "!Waived", "!now:", "!stale", "!budget"}},
		{"waived probe", keptCase("-", "-").with(waive), []string{gone, "no longer in this build: probe: p\n"}},
		{"waived doubt", keptCase("D", "D").with(waive), []string{gone, "no longer in this build: probe: p; early exit\n"}},
		{"branch never taken", keptCase(".", "G"), []string{gone, "No run of the original fully tested script `a.sql`"}},
		{"branch taken once", keptCase(".", once(".", "G")), []string{gone, "!fully tested"}},

		{"stale", keptCase(".", "-"), []string{cannotTell, `reached 0, unreached ["probe: p"]`, "no fresh seed has them:\n  probe: p", "!vacuous"}},
		{"seldom in the circumstances", keptCase(".", once(".", "-")), []string{cannotTell, "unreached []", "It is stale. An answer needs", "probe: p (in 1)"}},
		{"vacuous", keptCase(".", "V"), []string{cannotTell, "unreached []", "were vacuous, which is no evidence", "vacuous: b:"}},
		{"undecided original", keptCase(".", ".U"), []string{cannotTell, "had no verdict", "unknown: a:"}},
		{"some weak passes", keptCase(".", ".W"), []string{"gone, exit 0"}},
		{"only weak passes", keptCase(".", "W"), []string{cannotTell, "were vacuous, which is no evidence"}},
		{"undecided reduced form", keptCase(".U", "."), []string{cannotTell, "The reduced form: ", "had no verdict", "!So only"}},
		{"small budget", keptCase(".", ".").withRates(half, rateOf(2, 1000)), []string{cannotTell, "as a test true", "The budget ended first"}},
		{"rare and stale", keptCase(".", "-").withRates(half, rateOf(2, 1000)), []string{cannotTell, "as a test false"}},
		{"one former failure", keptCase(".", ".").withRates(half, rateOf(1, 1000)), []string{cannotTell, "too low to refute"}},
		{"no former failure", keptCase(".", ".").withRates(half, rateOf(0, 50)), []string{cannotTell, "neither did any of 50 before"}},
		{"no former rate", keptCase(".", ".").withRates(nil, nil), []string{cannotTell, "as a test false", "rate of the failure is unknown"}},
		{"no original", keptCase(".", ""), []string{cannotTell, "as a test true", "the file names none", "The reduced form: ", "So only the reduced form"}},
		{"missing original", keptCase(".", ".").with(func(c *Case) { c.Original, c.originalErr = nil, os.ErrNotExist }),
			[]string{cannotTell, "as a test false", "The original, toy.toml, was not swept"}},
		{"pinned keys", keptCase(".", ".").with(func(c *Case) { c.Pinned = []string{"faults.to", "faults.plan", "knobs.set"} }),
			[]string{"whatever the original says: faults, knobs.set."}},

		{"no origin, a violation", keptCase(".O", "").with(noOrigin), []string{stillThere, "any violation counts"}},
		{"no origin, no violation", keptCase(".", "").with(noOrigin), []string{cannotTell, "!stored:"}},
		{"stored pass", keptCase(".", "").with(passed), []string{"still passes, exit 0, runs 2,"}},
		{"stored pass, now unknown", keptCase("U", "").with(passed), []string{cannotTell, `is now "unknown"`}},
		{"stored pass, not repeatable", keptCase(".t", "").with(passed), []string{"cannot tell, exit 5"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			expectParts(t, recheckOf(c.Case, runBudget(c.Subject, c.Original), out), c.want...)
		})
	}
}

func TestSearchMakesOnlyRunsThatCanChangeTheAnswer(t *testing.T) {
	half := rateOf(30, 60)
	toExclude := func(factor int) int { return passesNeeded(half.Failed, factor*half.Runs) }
	for _, c := range []struct {
		name string
		*Case
		reduced, original int // runs after the replay
	}{
		{"a failure ends it", keptCase("..F", "."), 2, 0},
		{"the sweep excludes half a fix", keptCase(".", "."), minRuns, toExclude(halfFixRarerBy)},
		{"a rare reduced form gets more runs", keptCase(".", "F").withRates(rateOf(20, 150), half), 2 * passesNeeded(20, 150), 1},
		{"a stored run has no rate of its own", keptCase(".", "F").withRates(nil, half), minRuns, 1},
		{"a stale file gives up", keptCase(".", "-"), minRuns, patience * minRuns},
		// Three guided runs come on top of the fresh seeds.
		{"a sweep without a rate is repeated once", keptCase(".", ".").withRates(half, rateOf(0, 50)), toExclude(rarerBy) + 3, 50},
	} {
		recheckOf(c.Case, runBudget(c.Subject, c.Original), t.TempDir())
		reduced, original := seedsOf(c.Subject)[1:], seedsOf(c.Original)
		if len(reduced) != c.reduced || len(original) != c.original {
			t.Errorf("%s: %d and %d runs, want %d and %d", c.name, len(reduced), len(original), c.reduced, c.original)
		}
		seeds := slices.Sorted(slices.Values(slices.Concat(reduced, original)))
		if len(slices.Compact(seeds)) != len(seeds) {
			t.Errorf("%s: a seed counts twice", c.name)
		}
	}
}

func TestAnswersThatDependOnTheScenario(t *testing.T) {
	load := func(y *toy, text string) *Case {
		return keptCase(".", ".").with(func(c *Case) { c.Subject = y.scenario(t, "duration = '3s'\nfaults.to = '3s'\n"+text) })
	}
	cut := func(c *Case) { c.Subject = c.Subject.(*scenario).stoppedAt(2 * time.Second) }
	for _, c := range []struct {
		name string
		*Case
		want []string
	}{
		{"a deleted probe is waived", load(&toy{}, ""), []string{"gone", "no longer in this build: probe: p"}},
		{"a narrowed workload must pass too", load(&toy{}, `case = "x"`).with(func(c *Case) { c.Origin.Rate.EachRun = []string{"probe: idle"} }),
			[]string{"cannot tell", "no fresh seed has them:\n  probe: idle"}},
		{"a failure of cut runs is none", load(&toy{check: failsIfCut}, "").with(cut), []string{"cannot tell", "passes as a whole"}},
		{"a session lacks its application", load(&toy{}, "session = true").with(func(c *Case) { c.Origin.Check = "command" }),
			[]string{"cannot tell", "no violation in 1 run."}},
		{"a session is never gone", load(&toy{}, "session = true"), []string{"cannot tell", "no violation in", "!in 1 run."}},
	} {
		t.Run(c.name, func(t *testing.T) { expectParts(t, recheckOf(c.Case, runBudget(c.Original), t.TempDir()), c.want...) })
	}
}

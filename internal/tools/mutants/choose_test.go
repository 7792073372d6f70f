package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/tools/coverage/table"
)

// A patch without scenarios is swept in the one that executes it, which gets credit for the catch.
func TestScenariosFromCoverage(t *testing.T) {
	soak.Slow(t)
	buildCache, err := table.Output(".", "go", "env", "GOCACHE")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("GOCACHE", strings.TrimSpace(string(buildCache)))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	l := newLab(t, "id: A\nrule: r\n\n--- a/db/rows/rows.go\n+++ b/db/rows/rows.go\n@@ -14 +14 @@\n-\treturn seed > 0\n+\treturn seed != 3\n")
	l.module = copyFakeModule(t, "../coverage/testdata/fake")
	code, out, errs := l.run("-record")
	if text, _ := os.ReadFile(filepath.Join(l.dir, "00.patch")); code != 0 || !strings.Contains(string(text), "caught-in: writes\n") {
		t.Fatalf("exit code %d\n%s%s%s", code, out, errs, text)
	}
	if code, out, _ := l.run("-choose", "patch"); code != 2 || !strings.Contains(out, "nothing to run") {
		t.Errorf("-choose patch: exit code %d\n%s", code, out)
	}
	var report strings.Builder
	code = run([]string{"-contributions", "-C", l.module, "-dir", l.dir}, &report, &report)
	if code != 0 || !regexp.MustCompile(`reads +2 +\S+ +1 +0 +0\nwrites +2 +\S+ +2 +A +0\n`).MatchString(report.String()) {
		t.Errorf("-contributions: exit code %d\n%s", code, &report)
	}
}

func TestBudgetFollowsWeights(t *testing.T) {
	// Only these runs are stored, and without a command any other is an error.
	runs := &Runs{kept: map[Trial]Outcome{}, scratch: t.TempDir(), timeout: time.Minute}
	for scenario, seeds := range map[string]uint64{"strong": 8, "weak": 2} {
		for seed := range seeds {
			trial := Trial{scenario, seed}
			runs.kept[trial] = Outcome{Trial: trial, CPU: time.Second}
		}
	}
	b, err := SweepBlock(runs, []string{"strong", "weak"}, weights{"weak": 0.25}, 0, 100, 1, 10*time.Second, nil)
	if err != nil || b.Tried != 10 {
		t.Errorf("%d runs, %v", b.Tried, err)
	}
}

func TestChoiceDoesNotSeeTheAnswer(t *testing.T) {
	ids := map[string][]string{}
	for _, id := range strings.Fields("a b c d e f g h") {
		ids[halfOf(id)] = append(ids[halfOf(id)], id)
	}
	first, second := ids[firstHalf], ids[secondHalf]
	for _, c := range []struct {
		measured, caught string
		ignored          bool
	}{
		{first[0], first[0], true},
		{first[0], first[1], false},
		{second[0], first[0], false},
		{second[0], second[1], true},
	} {
		m := Mutant{ID: c.measured, Harms: harmsClients}
		if got := m.mustIgnore(table.Catch{Mutant: c.caught, PastBug: true}); got != c.ignored {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

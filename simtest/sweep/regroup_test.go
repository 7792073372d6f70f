package sweep

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/simtest/run"
)

// scripted is a runner whose results come from a function of the seed.
type scripted struct {
	hiddenBug
	result func(seed uint64) run.Result
}

func (s scripted) Run(q run.Request) (*run.Result, error) {
	r := s.result(q.Seed)
	r.Scenario, r.Seed, r.Trace = q.Scenario, q.Seed, "0000000000000001"
	return &r, nil
}

// withAnomalies returns the result of a run with a fault, whose history has the anomalies.
func withAnomalies(fault string, kinds ...checker.AnomalyKind) run.Result {
	v := run.Verdict{Check: "register", Verdict: run.WordOK}
	for _, kind := range kinds {
		v.Verdict, v.Summary = run.WordViolation, "not linearizable"
		v.Anomalies = append(v.Anomalies, checker.Anomaly{Kind: kind})
	}
	return run.Result{Verdicts: []run.Verdict{v}, Faults: []run.FaultCount{{Kind: fault, Fault: fault + " n1", Effects: 1}}}
}

// mostlyAfter returns runs of which the first have a fault. The first of those fail, and so does seed 40.
func mostlyAfter(fault string, faulty, failing uint64) func(uint64) run.Result {
	return func(seed uint64) run.Result {
		switch {
		case seed <= failing:
			return withAnomalies(fault, checker.LostWrite)
		case seed <= faulty:
			return withAnomalies(fault)
		case seed == 40:
			return withAnomalies("pause", checker.LostWrite)
		}
		return withAnomalies("pause")
	}
}

func TestGroupIsSplitByTheFaultOnWhichItDepends(t *testing.T) {
	out := t.TempDir()
	text, _ := sweepRunner(t, scripted{result: mostlyAfter("add-node", 12, 10)}, "-seeds", "1-40", "-out", out)
	for _, want := range []string{"in 10 of 40 runs: seeds 1,2,3,4,5,6,...\n  only the runs after add-node", "in 1 of 40 runs\n  only the runs without add-node"} {
		if !strings.Contains(text, want) {
			t.Errorf("want %q in\n%s", want, text)
		}
	}
	expectInPages(t, out, "only the runs without add-node")

	for name, c := range map[string]struct {
		result func(uint64) run.Result
		seeds  string
	}{
		"too few failures":                 {mostlyAfter("add-node", 12, 3), "1-40"},
		"a fault without a lasting effect": {mostlyAfter("crash", 12, 10), "1-40"},
		"all failures have the fault":      {mostlyAfter("add-node", 12, 10), "1-39"},
		"a fault that only raises the rate": {func(seed uint64) run.Result {
			fault, failsOneIn := "add-node", uint64(2)
			if seed%2 == 0 {
				fault, failsOneIn = "pause", 3
			}
			if seed/2%failsOneIn == 0 {
				return withAnomalies(fault, checker.LostWrite)
			}
			return withAnomalies(fault)
		}, "1-600"},
	} {
		if text, _ := sweepRunner(t, scripted{result: c.result}, "-seeds", c.seeds); strings.Contains(text, "only the runs") {
			t.Errorf("%s: the group is split in\n%s", name, text)
		}
	}
}

func TestStoredBlocksCanBeSplit(t *testing.T) {
	var sum summary
	for seed := uint64(1); seed <= 40; seed++ {
		r, _ := scripted{result: mostlyAfter("add-node", 12, 10)}.Run(run.Request{Scenario: "two", Seed: seed})
		r.Judge()
		var stored summary
		raw, err := json.Marshal(summarize([]*run.Result{r}, nil))
		if err == nil {
			err = json.Unmarshal(raw, &stored)
		}
		if err != nil {
			t.Fatal(err)
		}
		sum.merge(&stored)
	}
	sum.Scenarios[0].splitGroups()
	f := sum.findings()
	if len(f) != 2 || f[0].Failed != 10 || f[0].Example == nil || f[1].Smallest.Seed != 40 {
		t.Fatalf("got %+v", f)
	}
	// A shrunk run may become the example only of its own side.
	if r := withAnomalies("add-node"); !f[0].group.admits(&r, nil) || f[1].group.admits(&r, nil) {
		t.Error("a run with the fault belongs to the first group alone")
	}
}

func TestAliasJoinsTheMoreFrequentFinding(t *testing.T) {
	// Seeds 1 to 5 lose a write, and the first of them also have a stale read. Seeds 6 and 7 have only that.
	both := func(runs uint64) scripted {
		return scripted{result: func(seed uint64) run.Result {
			switch {
			case seed <= runs:
				return withAnomalies("pause", checker.LostWrite, checker.StaleRead)
			case seed <= 5:
				return withAnomalies("pause", checker.LostWrite)
			}
			return withAnomalies("pause", checker.StaleRead)
		}}
	}
	out := t.TempDir()
	const joined, apart = "also as: Stale read\n    in 2 of 7 runs: seeds 6,7\n    simulate -scenario two -seed 6", "finding: Stale read"
	if text, _ := sweepRunner(t, both(2), "-out", out); !strings.Contains(text, joined) || strings.Contains(text, apart) {
		t.Errorf("want one group in\n%s", text)
	}
	expectInPages(t, out, "lso as")
	if text, _ := sweepRunner(t, both(2), "-json"); !strings.Contains(text, `"part_of":"safety violation: Lost write"`) || strings.Contains(text, `"parts"`) {
		t.Errorf("want part_of, and no parts, in\n%s", text)
	}
	if text, _ := sweepRunner(t, both(1)); !strings.Contains(text, apart) {
		t.Errorf("the stale read is mostly alone, so want two groups in\n%s", text)
	}
	for _, known := range []string{"Lost write", "Stale read"} {
		if text, exit := sweepRunner(t, both(2), "-known", known); !strings.Contains(text, apart) || exit != run.ExitSafety {
			t.Errorf("exit code %d, and a known finding must stay apart from a new one in\n%s", exit, text)
		}
	}
	inRarerGroup := scripted{result: func(seed uint64) run.Result {
		if seed <= 5 {
			return withAnomalies("pause", checker.LostWrite)
		}
		return withAnomalies("pause", checker.StaleRead, checker.LostWrite)
	}}
	if text, _ := sweepRunner(t, inRarerGroup); !strings.Contains(text, joined) {
		t.Errorf("want one group in\n%s", text)
	}
}

func expectInPages(t *testing.T, out, want string) {
	t.Helper()
	for _, file := range []string{pageName, markdownName} {
		if text, err := os.ReadFile(filepath.Join(out, file)); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q: %v", file, want, err)
		}
	}
}

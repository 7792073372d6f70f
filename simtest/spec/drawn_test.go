package spec

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"simulacrum/nemesis"
	"simulacrum/sim/network"
)

const lossOfN1, lossOfN2 = "at T+1.000s lose-disk n1", "at T+2.000s lose-disk n2"

func mustParse(t *testing.T, text string) *Scenario {
	t.Helper()
	s, err := Parse(text, plainScenario())
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func wantDrawn(t *testing.T, s *Scenario, want ...bool) {
	t.Helper()
	for _, each := range []*Scenario{s, mustParse(t, s.String())} {
		if !slices.EqualFunc(each.Plan().Faults, want, func(f nemesis.Fault, drawn bool) bool { return f.Drawn == drawn }) {
			t.Errorf("want drawn: %v, in\n%s", want, each.Plan())
		}
	}
}

// storedRun returns a pinned run with the given lines added.
func storedRun(lines ...string) *Scenario {
	s := plainScenario().Resolve(7, "test").Pin(network.Config{})
	s.Faults.Plan = lines
	return s
}

func earlierRun(lines ...string) string {
	return strings.Replace(storedRun(lines...).String(), "marks-drawn = true\n", "", 1)
}

func TestStoredRunsKeepWhatWasDrawn(t *testing.T) {
	wantDrawn(t, storedRun(lossOfN1+" drawn", lossOfN2), true, false)
	wantDrawn(t, storedRun(lossOfN1), false)
	wantDrawn(t, mustParse(t, earlierRun(lossOfN1, "at T+2s lose-disk n2", "at T+3.000s lose-disk all")), true, false, false)
	wantDrawn(t, mustParse(t, fmt.Sprintf("seed = 7\nfaults = {families = [], plan = [%q]}", lossOfN1)), false)
}

func TestPlansOfEarlierReleases(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(name, text string) {
		if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	withPlan := func(s *Scenario) *Scenario {
		text, err := ReadPlan("plan.txt")
		if err = cmp.Or(err, s.SetPlan(text)); err != nil {
			t.Fatal(err)
		}
		return s
	}
	write("plan.txt", lossOfN1+"\n"+lossOfN2+"\n")
	wantDrawn(t, withPlan(plainScenario()), false, false)
	wantDrawn(t, withPlan(storedRun(lossOfN2+" drawn")), false, true) // the seed draws the same fault
	write("scenario.toml", earlierRun(lossOfN1))
	wantDrawn(t, withPlan(plainScenario()), true, false)
	write("scenario.toml", storedRun(lossOfN1).String())
	wantDrawn(t, withPlan(plainScenario()), false, false)
}

package scenarios

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

var recordCosts = flag.Bool("record-costs", false, "run all scenarios, and write "+costsFile)

const (
	costsFile   = "costs.txt"
	costsHeader = `# The events, allocated objects and allocated bytes of seed 1 of each scenario. CI fails if one of them doubles.
# If a scenario is new or does more on purpose: go test ./scenarios -run TestCost -record-costs
`
)

// cost counts work in units that do not depend on the machine.
type cost struct{ events, objects, bytes uint64 }

// costOf executes and judges seed 1. No other test may run meanwhile, since allocations count for the process.
func costOf(t *testing.T, name string) cost {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	x := prepared(t, name, 1, nil)
	wholeRun(t, x)
	runtime.ReadMemStats(&after)
	return cost{x.sim.Events(), after.Mallocs - before.Mallocs, after.TotalAlloc - before.TotalAlloc}
}

func readCosts(t *testing.T) map[string]cost {
	text, err := os.ReadFile(costsFile)
	if err != nil {
		t.Fatal(err)
	}
	costs := map[string]cost{}
	for line := range strings.Lines(strings.TrimPrefix(string(text), costsHeader)) {
		var name string
		var c cost
		if _, err := fmt.Sscan(line, &name, &c.events, &c.objects, &c.bytes); err != nil {
			t.Fatalf("%s: %q: %v", costsFile, line, err)
		}
		costs[name] = c
	}
	return costs
}

// .ci/run also compares the events of all scenarios, since it runs them anyway.
func TestCostHasNotDoubled(t *testing.T) {
	if *recordCosts {
		text := []byte(costsHeader)
		for _, name := range List() {
			c := costOf(t, name)
			text = fmt.Appendln(text, name, c.events, c.objects, c.bytes)
		}
		if err := os.WriteFile(costsFile, text, 0o666); err != nil {
			t.Fatal(err)
		}
		return
	}
	recorded := readCosts(t)
	for _, name := range soak.Size([]string{"append", "tpcc", "large-store"}, List()) {
		if got, was := costOf(t, name), recorded[name]; got.events >= 2*was.events || got.objects >= 2*was.objects || got.bytes >= 2*was.bytes {
			t.Errorf("%s costs %+v, and %s has %+v", name, got, costsFile, was)
		}
	}
}

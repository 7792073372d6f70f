package table

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Processor times of a first use with all built-in scenarios.
const (
	// coldBuildCost is that of the build with counters, if Go's cache has none of its packages.
	coldBuildCost = 8 * time.Minute
	// usualRenewalCost is the mean of one scenario's runs with counters.
	usualRenewalCost = 4 * time.Second
)

// printEstimate logs the processor time that Open is about to use, unless all it needs is cached.
func (m *meter) printEstimate() {
	l, hasLayout := decode[layout](m.cache.Get(m.layoutKey()))
	names := m.Scenarios
	if len(names) == 0 {
		names = l.All
	}
	if len(names) == 0 {
		// Only the built command knows the default scenarios. They are nearly all but the kept failures.
		isKeptFailure := func(name string) bool { return strings.HasPrefix(name, "found/") }
		names = slices.DeleteFunc(slices.Collect(maps.Keys(m.tree.scenarios)), isKeptFailure)
	}
	var sweeps time.Duration
	for _, name := range names {
		sweeps += m.renewalCost(name)
	}
	if sweeps > 0 || !hasLayout {
		fmt.Fprintf(m.Log, "the coverage table needs about %s of processor time for sweeps, after a build of up to %.0f minutes\n",
			sweeps.Round(time.Second), coldBuildCost.Minutes())
	}
}

// renewalCost estimates the sweep of a scenario from its last one. It returns 0 if a row is valid.
func (m *meter) renewalCost(scenario string) time.Duration {
	rows := m.cachedRows(scenario)
	if slices.ContainsFunc(rows, m.tree.isValid) {
		return 0
	}
	if len(rows) == 0 || rows[0].CPU == 0 {
		return usualRenewalCost
	}
	perSeed := rows[0].CPU / time.Duration(rows[0].Seeds.Count())
	if perSeed < cheapRun {
		return 2 * perSeed
	}
	return perSeed
}

package scenarios

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"simulacrum/scenarios/internal/scripts"
	"simulacrum/simtest/spec"
)

// WarnOfUnusedKeys implements spec.Section.
func (c *section) WarnOfUnusedKeys(s *spec.Scenario, given spec.Given) {
	w := c.Workload
	if s.Vary.Choices == nil { // an option may select another workload
		w.warnOfUnreadKeys(s)
		c.warnOfUnusedSetup(s)
	}
	w.warnOfZeros(s, given)
	if l := w.OpenLoop; l != (OpenLoop{}) {
		if w.Think != Default().Workload.Think && w.Think != 0 {
			s.Warn("workload.think has no effect on an open loop")
		}
		if end := cmp.Or(l.Start, defaultLoadStart) + l.RampTime; end > s.Duration {
			s.Warn("the rate does not reach ramp-to = %d: the ramp ends at T+%s, after the duration, %s", l.RampTo, end, s.Duration)
		}
	}
	if slices.ContainsFunc(c.pace().Bursts, func(at spec.Duration) bool { return at > s.Duration }) {
		s.Warn("pace.bursts has times after the duration, %s", s.Duration)
	}
	if w.Pgbench != nil && slices.ContainsFunc(w.Pgbench.Schedule, func(line string) bool {
		start, _ := scripts.ParseStart(line)
		return spec.Duration(start.At) > s.Duration
	}) {
		s.Warn("workload.pgbench.schedule has times after the duration, %s", s.Duration)
	}
}

// Defaults implements spec.Defaulter.
func (c *section) Defaults() *spec.Scenario { return Default().Spec() }

// warnOfUnusedSetup warns of keys outside of [workload] that the run has no use for.
func (c *section) warnOfUnusedSetup(s *spec.Scenario) {
	own := FromSpec(s)
	if n := c.Topology.Ranges; own.runsUserSQL() && n != 1 && n != Default().Topology.Ranges {
		s.Warn("topology.ranges has no effect on the workload %q: split its tables with ALTER TABLE ... SPLIT AT", c.Workload.Name)
	}
	if len(c.Without) > 0 && c.Outside == "" {
		s.Warn("without has no effect: it names parts of a recorded session, and outside is not set")
	}
}

// warnOfUnreadKeys warns of the keys of [workload] that its definition does not list.
func (w Workload) warnOfUnreadKeys(s *spec.Scenario) {
	// Listing all keys takes a millisecond, which each case of a property test would pay.
	defaults := Default().Workload
	defaults.Name = w.Name
	if reflect.DeepEqual(w, defaults) {
		return
	}
	// These belong to the run, or are refused for a workload that cannot use them.
	reads := append(Workloads().Reads(w.Name), "name", "client-timeout", "root-password", "fixture", "open-loop")
	if !Workloads().SpeaksSQL(w.Name) || s.Faults.Probes { // it also admits the probes of SQL to the draws
		reads = append(reads, "sql")
	}
	for _, k := range s.ChangedKeys() {
		name, ok := strings.CutPrefix(k.Name(), "workload.")
		switch {
		case !ok || slices.Contains(reads, name) || slices.Contains(reads, k.Path[1]):
		case name == "hot" && w.Keys < Default().Workload.Hot: // validation demands it
		case slices.ContainsFunc(reads, func(read string) bool { return strings.HasPrefix(read, k.Path[1]+".") }):
			s.Warn("%s has no effect on the workload %q", k.Name(), w.Name)
		default:
			s.Warn("workload.%s has no effect on the workload %q", k.Path[1], w.Name)
		}
	}
}

// warnOfZeros warns of keys that are set to 0, which selects their defaults.
func (w Workload) warnOfZeros(s *spec.Scenario, given spec.Given) {
	type setting struct {
		key   string
		value int
	}
	keyOf := func(each setting) []string { return strings.Split("workload."+each.key, ".") }
	for _, each := range []setting{
		{"tpcc.remote", w.TPCC.Remote}, {"tpcc.pace", w.TPCC.Pace}, {"replay.changers", w.Replay.Changers}, {"replay.distributed", w.Replay.Distributed},
	} {
		if each.value == 0 && given(keyOf(each)...) {
			s.Warn("workload.%s is 0, which selects its default: use -1 for none", each.key)
		}
	}
	for _, each := range []setting{
		{"tpcc.warehouses", w.TPCC.Warehouses}, {"tpcc.districts", w.TPCC.Districts}, {"tpcc.customers", w.TPCC.Customers}, {"tpcc.items", w.TPCC.Items},
		{"ycsb.records", w.YCSB.Records}, {"ycsb.fields", w.YCSB.Fields},
		{"sysbench.tables", w.Sysbench.Tables}, {"sysbench.rows", w.Sysbench.Rows}, {"sysbench.range", w.Sysbench.Range},
		{"open-loop.rate", w.OpenLoop.Rate},
	} {
		s.WarnOfZero(given, int64(each.value), keyOf(each)...)
	}
	s.WarnOfZero(given, int64(w.OpenLoop.Start), "workload", "open-loop", "start")
	if w.Pgbench != nil {
		s.WarnOfZero(given, int64(w.Pgbench.MaxTries), "workload", "pgbench", "max-tries")
	}
}

// warnOfLimitedSpread warns if the clocks start closer together than a written spread allows.
func warnOfLimitedSpread(s *spec.Scenario, limit spec.Percent) {
	if c := s.Clocks; c.Spread > limit && c.Spread != Default().Clocks.Spread && len(c.Offsets) == 0 && !s.Knobs.Perturb {
		s.Warn(`clocks.spread = %q is limited to %s, since nodes exit if their clocks are further apart: set "rpc.offset_check" = 0 in [knobs.set]`, c.Spread, limit)
	}
}

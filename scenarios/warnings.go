package scenarios

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/scenarios/internal/scripts"
	"simulacrum/simtest/spec"
	"simulacrum/workloads"
)

var _ spec.Warner = (*section)(nil)

// WarnOfUnusedKeys implements spec.Warner.
func (c *section) WarnOfUnusedKeys(s *spec.Scenario, given spec.Given) {
	w := c.Workload
	if s.Vary.Choices == nil { // an option may select another workload
		w.warnOfOtherWorkloads(s)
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
	if slices.ContainsFunc(c.pace().Bursts, func(at Duration) bool { return at > s.Duration }) {
		s.Warn("pace.bursts has times after the duration, %s", s.Duration)
	}
	if w.Pgbench != nil && slices.ContainsFunc(w.Pgbench.Schedule, func(line string) bool {
		start, _ := scripts.ParseStart(line)
		return Duration(start.At) > s.Duration
	}) {
		s.Warn("workload.pgbench.schedule has times after the duration, %s", s.Duration)
	}
}

// warnOfOtherWorkloads warns of keys that the scenario's workload does not read.
func (w Workload) warnOfOtherWorkloads(s *spec.Scenario) {
	usual := Default().Workload
	is := func(names ...string) bool { return slices.Contains(names, w.Name) }
	hasOwnKeys := is("tpcc", "ycsb", "sysbench", "pgbench", idleWorkload)
	for _, key := range []struct {
		name   string
		unused bool
	}{
		{"tpcc", w.TPCC != usual.TPCC && !is("tpcc")},
		{"ycsb", w.YCSB != usual.YCSB && !is("ycsb")},
		{"sysbench", w.Sysbench != usual.Sysbench && !is("sysbench")},
		{"replay", w.Replay != usual.Replay && !is("replay")},
		{"txn", w.Txn != usual.Txn && (!workloads.Transactional(w.Name) || is("pgbench"))},
		{"mix", w.Mix != usual.Mix && !is("register", "mixed")},
		{"registers", w.Registers != usual.Registers && !is("mixed")},
		{"increments", w.Increments != usual.Increments && !is("mixed")},
		{"sets", w.Sets != usual.Sets && !is("mixed")},
		{"keys", w.Keys != usual.Keys && hasOwnKeys},
		{"counters", w.Counters != usual.Counters && hasOwnKeys},
		{"hot", w.Hot != usual.Hot && hasOwnKeys},
		{"hot-percent", w.HotPercent != usual.HotPercent && hasOwnKeys},
	} {
		if key.unused {
			s.Warn("workload.%s has no effect on the workload %q", key.name, w.Name)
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

package scenarios

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/spec"
	"simulacrum/workloads/driver"
)

// OpenLoop is the table [workload.open-loop]: see driver.OpenLoop.
type OpenLoop struct {
	Rate     int           `toml:"rate,omitzero"`  // requests per second, of all clients together
	Start    spec.Duration `toml:"start,omitzero"` // omitted: defaultLoadStart
	RampTo   int           `toml:"ramp-to,omitzero"`
	RampTime spec.Duration `toml:"ramp-time,omitzero"`
}

const (
	// defaultLoadStart leaves time for the nodes to boot.
	defaultLoadStart = spec.Duration(5 * time.Second)
	maxLoadRate      = 1_000_000
)

func (w Workload) openLoop() driver.OpenLoop {
	l := w.OpenLoop
	if l == (OpenLoop{}) {
		return driver.OpenLoop{}
	}
	return driver.OpenLoop{Rate: l.Rate, Start: time.Duration(cmp.Or(l.Start, defaultLoadStart)),
		RampTo: l.RampTo, RampTime: time.Duration(l.RampTime), Timeout: time.Duration(w.Timeout)}
}

// isBenchmark reports whether the scenario runs a benchmark on given hardware or at a given rate.
func (s *Scenario) isBenchmark() bool {
	return slices.Contains([]string{"tpcc", "ycsb", "sysbench"}, s.Workload.Name) &&
		(s.Workload.OpenLoop != OpenLoop{} || s.Spec().HardwareByRegion() != nil)
}

// restoreSpeed returns cores that [hardware] has slowed to their measured speed. Slow cores make a
// workload cheap to saturate, but the final checks read all data and would exceed their time-outs.
func (x *run) restoreSpeed() {
	measured := sim.MeasuredPriceTable().Price(env.ClassRequest)
	for _, n := range x.cluster.Nodes() {
		m := x.cluster.Machine(n.Name())
		if price := m.Price(env.ClassRequest); price >= 2*measured {
			m.SetSpeed(1, price/measured)
		}
	}
}

func (s *Scenario) validateOpenLoop() (toml.Key, error) {
	// In these workloads one step is one request. The others have pauses or several requests in a step.
	supported := []string{"register", "increments", "set", "mixed", "append", "registers", "bank", "ycsb", "sysbench", "pgbench"}
	key := func(name ...string) toml.Key { return append(toml.Key{"workload", "open-loop"}, name...) }
	switch l := s.Workload.OpenLoop; {
	case l == (OpenLoop{}):
	case !slices.Contains(supported, s.Workload.Name):
		return key(), fmt.Errorf("the workload %q has no open loop: use one of %s", s.Workload.Name, strings.Join(supported, ", "))
	case l.Rate < 1 || l.Rate > maxLoadRate:
		return key("rate"), fmt.Errorf("rate = %d: use 1 to %d requests per second", l.Rate, maxLoadRate)
	case l.Start < 0 || cmp.Or(l.Start, defaultLoadStart) >= s.Duration:
		return key("start"), fmt.Errorf("start = %q: use a time before the end of the duration, %s", cmp.Or(l.Start, defaultLoadStart), s.Duration)
	case (l.RampTo != 0 || l.RampTime != 0) && (l.RampTo < 1 || l.RampTo > maxLoadRate || l.RampTime <= 0):
		return key("ramp-to"), fmt.Errorf(`a ramp needs ramp-to, from 1 to %d, and ramp-time, such as "30s"`, maxLoadRate)
	case s.Workload.Pgbench != nil && s.Workload.Pgbench.Schedule != nil:
		return key(), errors.New("an open loop sets the pace: remove the schedule of [workload.pgbench]")
	case s.Pace.BurstSize > 0 || s.Vary.Pace:
		return key(), errors.New("an open loop sets the pace: remove the bursts of [pace], and pace in [vary]")
	}
	return nil, nil
}

package harness

import (
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/verdict/figures"
	"simulacrum/sim"
	"simulacrum/sim/network"
	"simulacrum/simtest/measure"
)

// windowEnd returns the end of the measured window. Clients may work beyond the scenario's duration
// for the liveness checks, by an amount that depends on the seed; that time is not measured.
func (r *Run) windowEnd() time.Duration { return min(r.Duration, time.Duration(r.Scenario.Duration)) }

// readCounters returns the cumulative metrics of the network and of the system.
func (r *Run) readCounters() []measure.Value {
	counters := []measure.Value{}
	if t, ok := r.Deployment.Target().(interface{ Network() *network.Network }); ok {
		var bytes int64
		for _, traffic := range t.Network().Stats().Regions {
			if traffic.From != traffic.To {
				bytes += traffic.SentBytes
			}
		}
		counters = append(counters, measure.Value{Key: measure.Key{Metric: measure.CrossRegionBytes}, Value: float64(bytes)})
	}
	return append(counters, r.Deployment.Counters()...)
}

// readCountersUntil stops at each end of the measured window that is due by the given time, and
// reads the counters there. Stopping between events does not change the trace.
func (r *Run) readCountersUntil(to sim.Time) {
	for _, at := range []time.Duration{r.opt.Measure.Start(r.windowEnd()), r.windowEnd()}[len(r.counters):] {
		if sim.Time(at) > to {
			return
		}
		r.step(max(sim.Time(at), r.Sim.Now()))
		r.counters = append(r.counters, r.readCounters())
	}
}

// measureSystem returns the metrics that do not come from the history. It returns nil if the run is
// not measured, or if it did not reach the end of the window.
func (r *Run) measureSystem() *measure.Set {
	if r.opt.Measure == nil || r.Cut || len(r.counters) < 2 || r.opt.Measure.Warmup >= r.windowEnd() {
		return nil
	}
	s := &measure.Set{Window: measure.Period{From: r.opt.Measure.Start(r.windowEnd()), To: r.windowEnd()}}
	for i, last := range r.counters[1] {
		s.Add(last.Metric, last.Value-r.counters[0][i].Value)
	}
	r.Deployment.Measure(s)
	return s
}

// addMeasurements sets o.Measurements to the metrics of the history and those of the system.
func (o *Outcome) addMeasurements(system *measure.Set) {
	if system == nil {
		return
	}
	s := o.requests().Measure(system.Window, o.Options.Measure.Phases)
	s.Values, s.Series = append(s.Values, system.Values...), append(s.Series, system.Series...)
	s.Faults = o.faultPeriods()
	o.Measurements = s
}

// faultPeriods returns when each repetition of a fault was in force.
func (o *Outcome) faultPeriods() (periods []measure.Period) {
	for _, f := range o.StartedFaults() {
		for _, each := range f.Each() {
			periods = append(periods, measure.Period{Name: f.Fault.Unmarked().String(), From: each.Start, To: each.End})
		}
	}
	return periods
}

// requests returns the outcome's history in the form that figures, objectives and metrics need.
func (o *Outcome) requests() measure.Requests {
	return measure.Requests{Run: figures.Run{History: o.History, KindOf: o.kindNamer(), Regions: o.Topology.ClientRegions(), FirstFault: orNever(o.firstHindrance())}}
}

func orNever(at *time.Duration) int64 {
	if at == nil {
		return history.Never
	}
	return int64(*at)
}

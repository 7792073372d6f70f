package scenarios

import (
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/simtest/measure"
	"simulacrum/workloads/tpcc"
)

// cpuMetric returns the name of the metric for a layer's processor time.
func cpuMetric(l cluster.Layer) string { return measure.CPU + "-" + l.Name }

// cpuCounters returns the microseconds of processor time that each layer has used on all nodes.
// Of real nodes only the total is known.
func (x *run) cpuCounters() (counters []measure.Value) {
	if x.real != nil {
		return []measure.Value{{Key: measure.Key{Metric: measure.CPU}, Value: float64(x.real.CPUTime().Microseconds())}}
	}
	for _, l := range cluster.Layers() {
		var used time.Duration
		for _, n := range x.cluster.Nodes() {
			used += x.cluster.Machine(n.Name()).CPUTime(l.Classes...)
		}
		counters = append(counters, measure.Value{Key: measure.Key{Metric: cpuMetric(l)}, Value: float64(used.Microseconds())})
	}
	return counters
}

// measureCapacity turns the growth of cpuCounters into times per operation, and adds the other
// metrics that relate operations to the hardware.
func (x *run) measureCapacity(s *measure.Set) {
	var answered, newOrders, cores, total float64
	for _, op := range x.life.Recorder.History().Ops {
		if checker.Answered(&op) && op.Purpose == history.ForWorkload && s.Window.Contains(op.Return) {
			answered++
			if op.Kind == tpcc.NewOrder.String() {
				newOrders++
			}
		}
	}
	for _, n := range x.cluster.Nodes() {
		if n.Joined() {
			cores += float64(x.cluster.Machine(n.Name()).Config().Cores)
		}
	}
	for _, counter := range x.cpuCounters() {
		i := slices.IndexFunc(s.Values, func(v measure.Value) bool { return v.Metric == counter.Metric })
		total += s.Values[i].Value
		if answered == 0 || x.real != nil {
			s.Values = slices.Delete(s.Values, i, i+1)
		} else {
			s.Values[i].Value /= answered
		}
	}
	length, shared := s.Window.To-s.Window.From, x.Scenario.Hardware.IsShared()
	if shared {
		cores = 1
	}
	if x.real == nil || shared { // otherwise the number of cores is unknown
		s.Add(measure.Utilization, 100*total/cores/float64(length.Microseconds()))
		s.Add(measure.ThroughputPerCore, answered/cores/length.Seconds())
	}
	if answered > 0 && total > 0 {
		s.Add(measure.CPU, total/answered)
	}
	if x.Scenario.Workload.Name != "tpcc" {
		return
	}
	s.Add(measure.TpmC, newOrders/length.Minutes())
	if thousandths := x.Params.TPCC.Fill().Ideal(length) * int64(len(x.Topology.Clients)); thousandths > 0 {
		s.Add(measure.Efficiency, 100*1000*newOrders/float64(thousandths))
	}
}

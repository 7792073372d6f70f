package metering

import (
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/simtest/measure"
	"simulacrum/workloads/tpcc"
)

// Meter measures one cluster.
type Meter struct {
	Cluster    *cluster.Cluster
	Host       cluster.Host  // nil if the nodes are simulated
	SharedCore bool          // all nodes run on one core
	TPCC       *tpcc.Options // nil unless the workload is TPC-C
}

// cpuMetric returns the name of the metric for a layer's processor time.
func cpuMetric(l cluster.Layer) string { return measure.CPU + "-" + l.Name }

// CPUCounters returns the microseconds of processor time that each layer has used on all nodes.
// Of real nodes only the total is known.
func (m Meter) CPUCounters() (counters []measure.Value) {
	if m.Host != nil {
		return []measure.Value{{Key: measure.Key{Metric: measure.CPU}, Value: float64(m.Host.CPUTime().Microseconds())}}
	}
	for _, l := range cluster.Layers() {
		var used time.Duration
		for _, n := range m.Cluster.Nodes() {
			used += m.Cluster.Machine(n.Name()).CPUTime(l.Classes...)
		}
		counters = append(counters, measure.Value{Key: measure.Key{Metric: cpuMetric(l)}, Value: float64(used.Microseconds())})
	}
	return counters
}

// AddCapacity turns the growth of CPUCounters into times per operation, and adds the other
// metrics that relate operations to the hardware.
func (m Meter) AddCapacity(s *measure.Set, h *history.History) {
	var answered, newOrders, cores, total float64
	for _, op := range h.Ops {
		if checker.Answered(&op) && op.Purpose == history.ForWorkload && s.Window.Contains(op.Return) {
			answered++
			if op.Kind == tpcc.NewOrder.String() {
				newOrders++
			}
		}
	}
	for _, n := range m.Cluster.Nodes() {
		if n.Joined() {
			cores += float64(m.Cluster.Machine(n.Name()).Config().Cores)
		}
	}
	for _, counter := range m.CPUCounters() {
		i := slices.IndexFunc(s.Values, func(v measure.Value) bool { return v.Metric == counter.Metric })
		total += s.Values[i].Value
		// Real nodes have only the total, which is added below.
		if answered == 0 || m.Host != nil {
			s.Values = slices.Delete(s.Values, i, i+1)
		} else {
			s.Values[i].Value /= answered
		}
	}
	length, shared := s.Window.To-s.Window.From, m.SharedCore
	if shared {
		cores = 1
	}
	if m.Host == nil || shared { // otherwise the number of cores is unknown
		s.Add(measure.Utilization, 100*total/cores/float64(length.Microseconds()))
		s.Add(measure.ThroughputPerCore, answered/cores/length.Seconds())
	}
	if answered > 0 && total > 0 {
		s.Add(measure.CPU, total/answered)
	}
	if m.TPCC == nil {
		return
	}
	s.Add(measure.TpmC, newOrders/length.Minutes())
	if thousandths := m.TPCC.Fill().Ideal(length) * int64(len(m.Cluster.Topology().Clients)); thousandths > 0 {
		s.Add(measure.Efficiency, 100*1000*newOrders/float64(thousandths))
	}
}

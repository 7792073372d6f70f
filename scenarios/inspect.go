package scenarios

import (
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/scenarios/internal/metering"
	"simulacrum/scenarios/internal/nodestate"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/measure"
)

var _ harness.Inspector = (*run)(nil)

// ClusterOf returns the database's cluster in a run, or nil if the run tests another system.
func ClusterOf(r *harness.Run) *cluster.Cluster {
	if x, ok := r.Deployment.(*run); ok {
		return x.cluster
	}
	return nil
}

// Inspect implements harness.Inspector.
func (x *run) Inspect(node int) string { return nodestate.DescribeStores(x.cluster.Nodes()[node]) }

// DescribeWaits implements harness.Deployment.
func (x *run) DescribeWaits(op *history.Op) []string {
	if x.Scenario.SpeaksSQL() { // the keys of its history are not stored keys
		op = nil
	}
	return nodestate.DescribeWaits(x.cluster, op)
}

// meter returns the meter of the run's cluster.
func (x *run) meter() metering.Meter {
	m := metering.Meter{Cluster: x.cluster, SharedCore: x.Scenario.Hardware.IsShared()}
	if x.real != nil {
		m.Host = x.real.Host
	}
	if x.Scenario.Workload.Name == "tpcc" {
		m.TPCC = &x.Params.TPCC
	}
	return m
}

// Counters implements harness.Deployment.
func (x *run) Counters() []measure.Value {
	w, ok := x.workload.(interface{ Retries() int })
	if !ok {
		return x.meter().CPUCounters()
	}
	return append(x.meter().CPUCounters(), measure.Value{Key: measure.Key{Metric: measure.Retries}, Value: float64(w.Retries())})
}

// Measure implements harness.Deployment.
func (x *run) Measure(s *measure.Set) {
	x.meter().AddStorage(s)
	x.meter().AddCapacity(s, x.life.Recorder.History())
	x.meter().AddRangeOutage(s, x.life.Recorder.History())
	if x.survey != nil {
		metering.AddReplicas(s, x.survey.Moments, lookEvery)
	}
}

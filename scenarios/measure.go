package scenarios

import (
	"slices"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/cluster/survey"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/measure"
)

var (
	_ harness.Measurer   = (*run)(nil)
	_ harness.BatchNamer = reporter{}
)

// BatchName implements harness.BatchNamer. Without interactive transactions, an operation with
// several actions is one batch.
func (r reporter) BatchName() string {
	if slices.ContainsFunc(r.History.Ops, func(op history.Op) bool { return strings.Contains(op.Gateway, "/") || op.Text != "" }) {
		return harness.Transaction
	}
	return "batch"
}

// Counters implements harness.Measurer.
func (x *run) Counters() []measure.Value {
	w, ok := x.workload.(interface{ Retries() int })
	if !ok {
		return x.cpuCounters()
	}
	return append(x.cpuCounters(), measure.Value{Key: measure.Key{Metric: measure.Retries}, Value: float64(w.Retries())})
}

// Measure implements harness.Measurer.
func (x *run) Measure(s *measure.Set) {
	x.measureStorage(s)
	x.measureCapacity(s)
	if x.survey != nil {
		measureReplicas(s, x.survey.Moments)
	}
}

// measureStorage adds the mean amplification of the running nodes.
func (x *run) measureStorage(s *measure.Set) {
	var read, write, space, nodes float64
	for _, n := range x.cluster.Nodes() {
		server := n.Server()
		if server == nil || server.Engine().Closed() {
			continue
		}
		if a, err := server.Engine().Amplification(); err == nil { // a corrupt store has none
			read, write, space, nodes = read+a.Read, write+a.Write, space+a.Space, nodes+1
		}
	}
	if nodes > 0 {
		s.Add(measure.ReadAmplification, read/nodes)
		s.Add(measure.WriteAmplification, write/nodes)
		s.Add(measure.SpaceAmplification, space/nodes)
	}
}

// measureReplicas adds the balance of replicas and the time during which some were missing.
func measureReplicas(s *measure.Set, moments []survey.Moment) {
	spread, lacking := measure.Series{Metric: measure.ReplicaSpread}, measure.Series{Metric: measure.UnderReplicated}
	var underReplicated time.Duration
	var last *survey.Moment
	for i, m := range moments {
		at := time.Duration(m.At)
		if at > s.Window.To {
			break
		}
		last = &moments[i]
		if at > s.Window.From && m.Lacking > 0 {
			underReplicated += lookEvery
		}
		if at%s.Step() == 0 {
			spread.Points = append(spread.Points, measure.Point{Seconds: at.Seconds(), Value: replicaSpread(m.Nodes)})
			lacking.Points = append(lacking.Points, measure.Point{Seconds: at.Seconds(), Value: float64(m.Lacking)})
		}
	}
	if last != nil {
		s.Add(measure.ReplicaSpread, replicaSpread(last.Nodes))
		s.Add(measure.UnderReplicated, underReplicated.Seconds())
		s.Series = append(s.Series, spread, lacking)
	}
}

func replicaSpread(nodes []survey.Load) float64 {
	var counts []int
	for _, n := range nodes {
		if n.Here && n.Up {
			counts = append(counts, n.Replicas)
		}
	}
	if len(counts) == 0 {
		return 0
	}
	return float64(slices.Max(counts) - slices.Min(counts))
}

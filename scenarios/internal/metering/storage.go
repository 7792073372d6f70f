package metering

import (
	"slices"
	"time"

	"simulacrum/cluster/survey"
	"simulacrum/simtest/measure"
)

// AddStorage adds the mean amplification of the running nodes.
func (m Meter) AddStorage(s *measure.Set) {
	var read, write, space, nodes float64
	for _, n := range m.Cluster.Nodes() {
		server := n.Server()
		if server == nil || server.Engine().Closed() {
			continue
		}
		if a, err := server.Engine().Amplification(); err == nil { // a corrupt store has none
			read += a.Read
			write += a.Write
			space += a.Space
			nodes++
		}
	}
	if nodes > 0 {
		s.Add(measure.ReadAmplification, read/nodes)
		s.Add(measure.WriteAmplification, write/nodes)
		s.Add(measure.SpaceAmplification, space/nodes)
	}
}

// AddReplicas adds the balance of replicas and the time during which some were missing.
// interval is the time between two moments.
func AddReplicas(s *measure.Set, moments []survey.Moment, interval time.Duration) {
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
			underReplicated += interval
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

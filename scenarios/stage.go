package scenarios

import (
	"time"

	"simulacrum/cluster"
	"simulacrum/cluster/always"
	"simulacrum/nemesis"
	"simulacrum/sim"
)

// Stage is the cluster of a scenario without its workload, to be driven by hand.
// The scenario's faults happen at their times; others may be added. T+0 is the moment at which the nodes are switched on.
type Stage struct {
	Sim     *sim.Sim
	Cluster *cluster.Cluster
	Nemesis *nemesis.Runner
	Record  *always.Record // of what SQL tables have held; it grows with each write
}

// endless is the length of a stage's fault window.
const endless = 100 * 365 * 24 * time.Hour

// NewStage lays out the cluster, in which nothing happens until the caller steps the simulation. Options are as for Run.
func NewStage(r *Resolved, opt Options) *Stage {
	simulation, cfg := r.common().SimConfig(), r.clusterConfig(nil)
	simulation.Epoch = r.Scenario.Epoch * 1e9
	simulation.OnLog = opt.OnLog
	s := &Stage{Sim: sim.New(simulation)}
	s.Record = always.NewRecord(s.Sim)
	cfg.Observer = always.Observer{Record: s.Record}
	s.Cluster = cluster.New(s.Sim, cfg)
	plan := &nemesis.Plan{}
	for _, f := range r.Plan.Faults {
		if f.For == 0 && f.At.T < r.Healed { // it would last until the end of the scenario's window
			f.For = r.Healed - f.At.T
		}
		plan.Faults = append(plan.Faults, f)
	}
	s.Nemesis = nemesis.Run(s.Sim.World(), s.Cluster, plan, nemesis.Options{End: endless})
	s.Cluster.Boot()
	return s
}

// Close ends the simulation.
func (s *Stage) Close() {
	s.Nemesis.Close()
	s.Sim.Close()
}

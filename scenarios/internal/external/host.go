package external

import (
	"simulacrum/cluster"
	"simulacrum/cluster/survey"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/racesearch"
	"simulacrum/nemesis/faultspec"
	"simulacrum/scenarios/internal/hostclock"
	"simulacrum/scenarios/internal/txnwatch"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
)

// Config is what external connections need of their run.
type Config struct {
	Life     *harness.Run
	Outside  Outside
	Cluster  *cluster.Cluster
	Clock    *hostclock.Clock            // the cluster's ClientClock
	Sessions map[string]*cluster.Session // the latest of each client machine; looked up only
	Settings [][2]string                 // the default session variables
	Txns     *txnwatch.Recorder
	Races    *racesearch.Search // may be nil
	Survey   *survey.Survey     // may be nil
	// RootPasswordSet implements the method of Visitors.
	RootPasswordSet func() (bool, error)
}

// Host is the run's side of Visitors.
type Host struct{ v *Visitors }

// NewHost returns a Host without connections.
func NewHost(c Config) *Host {
	v := &Visitors{run: c, sim: c.Life.Sim, conns: map[uint64]*visitor{}, streams: map[string]*visitor{}}
	v.faults = inject.New(v.Now, c.Races, v.apply)
	return &Host{v}
}

// Start passes the Visitors to the source of inputs.
func (h *Host) Start() { h.v.run.Outside.Join(h.v) }

// Ended reports whether the session has ended.
func (h *Host) Ended() bool { return h.v.ended }

// Injections returns the faults at statements and commits, in the order of their requests.
func (h *Host) Injections() []*inject.Injection { return h.v.faults.Injections() }

// CountAll starts counting all statements and commits.
func (h *Host) CountAll() *inject.Counts { return h.v.Count(faultspec.Filter{}) }

// Advance runs the simulation and delivers inputs, until a time or the end of the session.
func (h *Host) Advance(to sim.Time) {
	v := h.v
	for !v.ended && v.Now() < to && !v.sim.Halted() {
		at, inputs := v.run.Outside.Next(to)
		// The events that are due come first, so that a replay finds the same number of them.
		v.run.Life.Step(at)
		if len(inputs) > 0 {
			v.Deliver(0, inputs)
			v.run.Life.Step(at)
		}
	}
}

// Owns reports whether a stream is that of an external connection. h may be nil.
func (h *Host) Owns(stream string) bool { return h != nil && h.v.streams[stream] != nil }

// Follow returns the follower of a stream that the host owns.
func (h *Host) Follow(gateway, stream string) conn.Follower {
	c := h.v.streams[stream]
	c.follower = h.v.run.Txns.Follow(gateway, c.name(), c)
	c.follower.TrackRaces()
	return injector{c.follower, c}
}

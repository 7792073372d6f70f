package spec

import (
	"fmt"
	"slices"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
)

// failoversPerWindow is how many failover bounds must fit into a fault window for seeds to draw all shapes.
const failoversPerWindow = 4

// Each seed draws one of shapeLots. The first lots are those of nemesis.OneAtATime. Dense seeds
// replace only storms, so that a sweep judges as many failovers with them as without.
const (
	firstLastingLot = 7
	firstStormLot   = 10
	firstDenseLot   = 13
	shapeLots       = 20
)

func drawShapeLot(seed uint64, namespace, salt string) int {
	return stream(seed, namespace, salt+"shape").IntN(shapeLots)
}

// drawShape returns the shape of the run's plan. Half of the seeds draw a storm, and so do all whose
// window neither holds the other shapes nor may grow.
func (r *Resolved) drawShape(b nemesis.Bounds) nemesis.PlanShape {
	f := r.Scenario.Faults
	fits := b.Failover > 0 && len(b.Families) > 0 && (r.extendsWindow || b.To-b.From >= failoversPerWindow*b.Failover)
	if written, err := nemesis.ParsePlanShape(f.Shape); err == nil {
		if written != nemesis.Storm && !fits && len(b.Families) > 0 {
			r.Scenario.Warn("faults.shape = %q needs a fault window of %v to judge its failovers: raise faults.to, or set window = true in [vary]",
				f.Shape, (failoversPerWindow * b.Failover).Round(time.Second))
		}
		return written
	}
	// Races and upgrades are spread over a storm's window.
	upgrades := slices.ContainsFunc(r.Topology.Nodes, func(p nemesis.Place) bool { return p.Versions > 1 })
	if !fits || f.Races > 0 || upgrades {
		return nemesis.Storm
	}
	switch lot := drawShapeLot(r.Seed, r.Namespace, r.salt); {
	case lot < firstLastingLot:
		return nemesis.OneAtATime
	case lot < firstStormLot:
		return nemesis.Lasting
	}
	return nemesis.Storm
}

// drawShapedPlan draws the shape and the faults of the families. It lengthens the run with its window,
// also in the scenario, so that a stored run repeats it.
func (r *Resolved) drawShapedPlan(b nemesis.Bounds) {
	rng := r.Stream(r.salt + "faults")
	r.Shape = r.drawShape(b)
	if !r.extendsWindow || len(b.Families) == 0 {
		r.Plan = r.Shape.Draw(rng, b)
		// The other shapes begin after the written faults, which may fill the window.
		if r.Scenario.Faults.Shape == "" && r.Shape != nemesis.Storm && !r.Plan.HasTimedDrawnFault() {
			r.Shape = nemesis.Storm
			r.Plan = r.Shape.Draw(rng, b)
		}
		return
	}
	var end time.Duration
	r.Plan, end = r.Shape.DrawExtended(rng, b)
	added := end - b.To
	r.Healed += added
	r.Duration += added
	r.Scenario.ExtendWindow(r.Shape, end)
}

// Pacer is implemented by a Section whose clients can slow down.
type Pacer interface {
	// AddLull slows the clients down from one time to another, unless the scenario has its own lull.
	AddLull(from, to Duration)
}

// ExtendWindow moves the end of the fault window to a later time, for a plan of the given shape. The
// clients slow down, so that the run has about as many requests as the scenario describes.
func (s *Scenario) ExtendWindow(shape nemesis.PlanShape, end time.Duration) {
	f := &s.Faults
	if Duration(end) <= f.To {
		return
	}
	lullFrom := f.To
	if shape == nemesis.OneAtATime { // it has fewer outages than a storm, and so more requests
		lullFrom = f.From + (f.To-f.From)/8
	}
	if p := SectionOf[Pacer](s); p != nil {
		p.AddLull(lullFrom, Duration(end))
	}
	s.Duration += Duration(end) - f.To
	f.To = Duration(end)
}

func (s *Scenario) validateShape() (toml.Key, error) {
	if _, err := nemesis.ParsePlanShape(s.Faults.Shape); err != nil && s.Faults.Shape != "" {
		return toml.Key{"faults", "shape"}, fmt.Errorf("%w, or omit it to let each seed draw one", err)
	}
	return nil, nil
}

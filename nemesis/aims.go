package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/sim/env"
)

// Wildcards seldom choose a point that few runs reach. But a run that has reached one does so again
// when it is repeated, so a search can aim a race at that visit.

// RacePoint is a visit of a point of the race matrix.
type RacePoint struct {
	Name  string    // on the axis RacePointAxis
	Probe env.Probe // as a trigger names it
	At    time.Duration
}

// sampledVisits is the number of a point's first visits of which RacePoints returns one.
const sampledVisits = 8

// RacePoints returns one visit of each point of the race matrix that the run has reached.
func (r *Runner) RacePoints() (all []RacePoint) {
	if r.races == nil {
		return nil
	}
	for _, p := range r.races.points {
		if p.samples > 0 {
			all = append(all, RacePoint{p.cellName(), p.name, p.sampledAt})
		}
	}
	return all
}

// sampleVisit keeps one of a point's first visits, each with the same chance.
func (p *point) sampleVisit(at time.Duration) {
	if p.samples == sampledVisits {
		return
	}
	if p.samples++; p.chosen(p.samples, at, p.samples) {
		p.sampledAt = at
	}
}

// RaceAim is a point, and the events that it has yet to meet.
type RaceAim struct {
	Probe  env.Probe
	Events []string
}

// AimRaces returns the plan with a race for each aim, from a time on. Races obstruct one another, so
// these have priorities, and the first has the highest of the plan. The plan's other races stay, since
// many points are reached only during their events.
func AimRaces(rng *rand.Rand, b Bounds, plan *Plan, at time.Duration, aims []RaceAim) *Plan {
	at = at.Truncate(time.Millisecond)
	kept := slices.DeleteFunc(slices.Clone(plan.Faults), func(f Fault) bool { return f.Priority > 0 && f.At.After > at })
	priority := int64(2)
	for _, f := range kept {
		priority = max(priority, min(f.Priority+1, maxPriority))
	}
	var aimed []Fault
	for _, aim := range aims {
		events := slices.DeleteFunc(drawEvents(rng, b, len(b.RaceEvents)), func(e RaceEvent) bool { return !slices.Contains(aim.Events, e.Name) })
		if len(events) == 0 || at >= b.To {
			continue
		}
		sequence := joinEvents(events)
		if sequence.Name != events[0].Name {
			sequence.Limit *= 2
		}
		f := raceWith(rng, b, Trigger{Probe: aim.Probe, Node: Any, Nth: 1, After: at}, sequence)
		f.Priority, priority = priority, 1
		aimed, at = append(aimed, f), at+(2*b.Election).Truncate(time.Millisecond)
	}
	return &Plan{Faults: append(aimed, kept...)} // the earlier fault gets a task that two want
}

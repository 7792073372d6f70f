package fault

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/nemesis"
	"simulacrum/nemesis/faultspec"
)

// Layout describes the system that faults are drawn for. simtest.Check and dbtest provide it.
type Layout struct {
	// Model has the nodes, their replication groups and the bound on clock offsets.
	Model nemesis.Model
	// SQL is set if clients commit SQL transactions.
	SQL bool
	// Window is the time within which faults must start and end. Zero means no limit.
	Window time.Duration
	// Earlier are the faults that are active or scheduled. Their After counts from now, and is
	// negative for those that have started. One with At or Queued has not, and its start is unknown.
	Earlier []Fault
	// Places are those that the application has reached so far. Generators aim some faults at them.
	Places []Place
	// ReadOnly is set if the application makes no commits.
	ReadOnly bool
	// Longest is the longest duration that generators draw. Zero means a minute.
	Longest time.Duration
}

// Place has the fields Point and Name, which are as Fault.At and Fault.Of.
type Place = faultspec.Place

// Check returns an error if the fault cannot happen in the layout. It accepts faults that the layout
// does not survive.
func (l Layout) Check(f Fault) error {
	if err := l.check(f); err != nil {
		return fmt.Errorf("%#v cannot happen: %w", f, err)
	}
	return nil
}

func (l Layout) check(f Fault) error {
	if err := f.validate(); err != nil {
		return err
	}
	topology := l.Model.Topology
	outside := func(p nemesis.Place) bool { return !f.Target.contains(p) }
	switch {
	case l.Window > 0 && f.After+max(f.For, 1) > l.Window:
		return fmt.Errorf("all faults heal after %v: shorten it, or lengthen the run", l.Window)
	case !l.SQL && (!f.Kind.OnNodes() || f.waits()):
		return errors.New("only the SQL database has statements and commits: use a fault on nodes, without At and Queued")
	case !f.Kind.OnNodes():
		return nil
	case !slices.ContainsFunc(topology.Nodes, f.Target.contains):
		return fmt.Errorf("unknown target: use one of %v", slices.Concat(l.targets()...))
	case f.Kind == Partition && !slices.ContainsFunc(slices.Concat(topology.Nodes, topology.Clients), outside):
		return errors.New("no machine is outside of the target")
	}
	return f.onNodes().Validate()
}

// waits reports whether the start of a fault on nodes depends on more than time.
func (f Fault) waits() bool { return f.At != "" || f.Queued }

// targets returns the nodes, the zones and the regions.
func (l Layout) targets() [][]Target {
	levels := make([][]Target, 3)
	for _, p := range l.Model.Topology.Nodes {
		for i, t := range []Target{Node(p.Name), Zone(p.Region, p.Zone), Region(p.Region)} {
			if !slices.Contains(levels[i], t) {
				levels[i] = append(levels[i], t)
			}
		}
	}
	return levels
}

// survives reports whether faults can be active together: each replication group keeps a majority,
// no node has two faults, and only one fault shifts clocks.
func (l Layout) survives(faults []Fault) bool {
	kinds := map[string]Kind{} // by node
	offsets := 0
	for _, f := range faults {
		if f.Kind == ClockOffset {
			offsets++
		}
		for _, p := range l.Model.Topology.Nodes {
			if !f.Target.contains(p) {
				continue
			}
			if kinds[p.Name] != "" {
				return false
			}
			kinds[p.Name] = f.Kind
		}
	}
	for _, group := range l.Model.Groups {
		lost := 0
		for _, node := range group {
			if k := kinds[node]; k != "" && k != ClockOffset {
				lost++
			}
		}
		if 2*lost >= len(group) {
			return false
		}
	}
	return offsets <= 1
}

// restartTime is how long after its end a fault still counts against a majority.
const restartTime = 2 * time.Second

// EarliestStart returns the first delay from which the layout survives f together with the earlier
// faults that have not ended. It reports false if there is none, or if it is not yet known.
func (l Layout) EarliestStart(f Fault) (time.Duration, bool) {
	if !f.Kind.OnNodes() {
		return 0, true
	}
	for start := time.Duration(0); ; {
		active := []Fault{f}
		var ends []time.Duration
		for _, e := range l.Earlier {
			if !e.Kind.OnNodes() {
				continue
			}
			end := e.After + e.For + restartTime
			endless := e.For == 0 || e.waits()
			if endless || end > start {
				active = append(active, e)
			}
			if !endless && end > start {
				ends = append(ends, end)
			}
		}
		if l.survives(active) {
			return start, true
		}
		if len(ends) == 0 {
			return 0, false
		}
		start = (slices.Min(ends) + time.Millisecond - 1).Truncate(time.Millisecond)
	}
}

// maxShift returns the largest ClockOffset that keeps all clocks well within the bound. Nodes of the
// database exit at 80% of it.
func (l Layout) maxShift() time.Duration {
	shift := l.Model.MaxOffset * 7 / 10
	if offsets := l.Model.Offsets; len(offsets) > 0 {
		shift -= slices.Max(offsets) - slices.Min(offsets)
	}
	return max(shift, 0).Truncate(time.Millisecond)
}

package analysis

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/simtest/run"
)

// extent is the smallest and the largest value that a parameter had in some runs.
type extent struct {
	Runs int           `json:"runs"`
	Min  time.Duration `json:"min_ns"`
	Max  time.Duration `json:"max_ns"`
}

// extentOf returns the extent of one run, or none if the parameter is 0.
func extentOf(least, most int64) extent {
	if most == 0 {
		return extent{}
	}
	return extent{1, time.Duration(least), time.Duration(most)}
}

func (e extent) plus(other extent) extent {
	switch {
	case e.Runs == 0:
		return other
	case other.Runs == 0:
		return e
	}
	return extent{e.Runs + other.Runs, min(e.Min, other.Min), max(e.Max, other.Max)}
}

// String returns "20 s" or "20 s to 103.6 s".
func (e extent) String() string {
	if least, most := duration(e.Min), duration(e.Max); least != most {
		return least + " to " + most
	}
	return duration(e.Max)
}

func duration(d time.Duration) string {
	value, unit, decimals := d.Seconds(), " s", 1
	if d < time.Second {
		value, unit = float64(d)/float64(time.Millisecond), " ms"
	}
	if d < time.Millisecond {
		decimals = 2
	}
	return strings.TrimSuffix(strings.TrimRight(strconv.FormatFloat(value, 'f', decimals, 64), "0"), ".") + unit
}

// closeRegions is the round trip below which regions are no farther apart than cities of one area.
// Seeds may draw such distances for regions of any name, so the document says how often they did.
const closeRegions = 15 * time.Millisecond

// roundTrip is that of two regions in some runs.
type roundTrip struct {
	extent
	Close   int `json:"close,omitempty"`   // the runs below closeRegions
	Assumed int `json:"assumed,omitempty"` // the runs that knew no distance
}

func (t roundTrip) plus(other roundTrip) roundTrip {
	return roundTrip{t.extent.plus(other.extent), t.Close + other.Close, t.Assumed + other.Assumed}
}

// parameters are the bounds and distances of some runs.
type parameters struct {
	Recovery  extent               `json:"recovery,omitzero"`
	Failovers sums[string, extent] `json:"failovers,omitempty"` // by kind of fault
	Clock     extent               `json:"clock,omitzero"`
	// ClocksExceeded counts the runs whose checks allowed for clocks beyond the bound.
	ClocksExceeded int                     `json:"clocks_exceeded,omitempty"`
	Trips          sums[string, roundTrip] `json:"round_trips,omitempty"` // by pair of regions
	// Regions covers all pairs of each run, and counts as close if any pair is.
	Regions roundTrip `json:"regions,omitzero"`
	Zones   extent    `json:"zones,omitzero"`
}

func parametersOf(r *run.Result) (p parameters) {
	if bounds := r.Parameters; bounds != nil {
		p.Recovery, p.Clock = extentOf(bounds.Recovery, bounds.Recovery), extentOf(bounds.MaxOffset, bounds.MaxOffset)
		if bounds.ClocksExceeded {
			p.ClocksExceeded = 1
		}
		for _, f := range bounds.Failovers {
			p.Failovers.add(f.Kind, extentOf(f.Bound, f.Bound))
		}
	}
	if r.Trace == run.NoTrace { // real nodes have no simulated distances
		return p
	}
	for _, t := range r.RoundTrips {
		trip := roundTrip{extent: extentOf(t.Min, t.Max)}
		if t.From == t.To {
			p.Zones = p.Zones.plus(trip.extent)
			continue
		}
		if trip.Max < closeRegions {
			trip.Close = 1
		}
		if t.Assumed {
			trip.Assumed = 1
		}
		p.Trips.add(min(t.From, t.To)+" and "+max(t.From, t.To), trip)
		p.Regions = p.Regions.plus(trip)
	}
	p.Regions.Runs, p.Regions.Close, p.Regions.Assumed = min(p.Regions.Runs, 1), min(p.Regions.Close, 1), min(p.Regions.Assumed, 1)
	return p
}

func (p *parameters) merge(other *parameters) {
	p.Recovery, p.Clock = p.Recovery.plus(other.Recovery), p.Clock.plus(other.Clock)
	p.ClocksExceeded += other.ClocksExceeded
	p.Failovers.merge(other.Failovers)
	p.Trips.merge(other.Trips)
	p.Regions, p.Zones = p.Regions.plus(other.Regions), p.Zones.plus(other.Zones)
}

// parameters describes the bounds and distances for the summary.
func (d *Document) parameters() string {
	var sentences []string
	say := func(e extent, format string) {
		if e.Runs > 0 {
			sentences = append(sentences, fmt.Sprintf(format, e))
		}
	}
	p := &d.total.Parameters
	var failover extent
	for _, e := range p.Failovers {
		failover = failover.plus(e)
	}
	say(p.Recovery, "The bound of recovery, counted from the healing of all faults, was %v.")
	say(failover, "The bounds of the failovers that were judged were %v.")
	say(p.Clock, "The clock bound was %v.")
	if p.ClocksExceeded > 0 {
		sentences = append(sentences, "In "+d.Count(p.ClocksExceeded)+", clocks could be further apart, and stale reads were permitted.")
	}
	say(p.Regions.extent, "Round trips between regions took %v.")
	if p.Regions.Close > 0 {
		sentences = append(sentences, fmt.Sprintf("In %s of %s, some regions were less than %s apart.",
			number(p.Regions.Close), d.Count(p.Regions.Runs), duration(closeRegions)))
	}
	say(p.Zones, "Round trips between zones took %v.")
	return strings.Join(sentences, " ")
}

// parameterRow is a line of the table of parameters.
type parameterRow struct{ Name, Value, Note string }

// ParameterRows returns each bound and each distance.
func (d *Document) ParameterRows() (rows []parameterRow) {
	add := func(name string, e extent, note string) {
		if e.Runs > 0 {
			rows = append(rows, parameterRow{name, e.String(), note})
		}
	}
	p := &d.total.Parameters
	add("Bound of recovery", p.Recovery, "Requests must succeed this soon after all faults have healed.")
	for _, kind := range slices.Sorted(maps.Keys(p.Failovers)) {
		add("Bound of failover after "+kind, p.Failovers[kind], "")
	}
	add("Clock bound", p.Clock, "The clocks of two nodes may differ by this much. Clock faults can exceed it.")
	add("Round trip between zones", p.Zones, "")
	for _, pair := range slices.Sorted(maps.Keys(p.Trips)) {
		var notes []string
		t := p.Trips[pair]
		if t.Close > 0 {
			notes = append(notes, fmt.Sprintf("Less than %s in %s of %s.", duration(closeRegions), number(t.Close), d.Count(t.Runs)))
		}
		if t.Assumed > 0 {
			notes = append(notes, "Assumed in "+d.Count(t.Assumed)+", since no distance is known.")
		}
		add("Round trip between "+pair, t.extent, strings.Join(notes, " "))
	}
	rows, omitted := limit(rows, maxRows)
	if omitted > 0 {
		rows = append(rows, parameterRow{Name: counted(omitted, "further parameter"), Note: "-json has those of each run."})
	}
	return rows
}

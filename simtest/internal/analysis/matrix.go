package analysis

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"simulacrum/internal/verdict/guarantee"
	"simulacrum/simtest/run"
)

// failureKind is a column of the matrix.
type failureKind struct {
	Name    run.Failure
	Meaning string
	// optional is set if the column is left out when no run had the failure. The other columns are
	// what any distributed system must expect, so their absence is a result.
	optional bool
	impact
}

var failureKinds = []failureKind{
	{Name: run.NodeLoss, Meaning: "Single nodes crash, stop or lose power."},
	{Name: run.ZoneLoss, Meaning: "All nodes of an availability zone go down at once."},
	{Name: run.RegionLoss, Meaning: "All nodes of a region go down at once."},
	{Name: run.ClusterLoss, Meaning: "All nodes go down at once.", optional: true},
	{Name: run.Partition, Meaning: "Nodes, zones or regions keep running, but cannot reach each other."},
	{Name: run.ClockFault, Meaning: "Clocks jump, drift or freeze."},
	{Name: run.DiskFault, Meaning: "Disks are slow or full, return errors, or damage data."},
	{Name: run.MembershipChange, Meaning: "Nodes join, leave or are replaced."},
	{Name: run.LinkFault, Meaning: "Messages are lost, delayed, duplicated or damaged, or connections are reset.", optional: true},
	{Name: run.Pause, Meaning: "A process or one of its threads is stopped for a while, or slowed down.", optional: true},
	{Name: run.ClientFault, Meaning: "Clients crash, pause or are cut off, or their statements fail.", optional: true},
	{Name: run.OtherFault, Meaning: "Data or leadership moves, nodes are upgraded, or rare code paths are forced.", optional: true},
}

// Failures returns the columns of the matrix. Recorded histories have none, since their faults are unknown.
func (d *Document) Failures() (kinds []failureKind) {
	if d.Recorded {
		return nil
	}
	for _, kind := range failureKinds {
		kind.impact = d.total.Impacts[kind.Name]
		if kind.Runs > 0 || !kind.optional {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// Row is a guarantee in the matrix.
type Row struct {
	Guarantee string   `json:"guarantee"`
	Checks    []string `json:"checks"`
	// OnlyIn names the scenarios that judged it, if those are a few among more. Their settings may be
	// what provides the guarantee.
	OnlyIn []string `json:"only_in,omitempty"`
	// All counts the runs that judged it, with or without faults.
	All   Cell    `json:"all"`
	Under []Entry `json:"failures,omitempty"`
}

// Entry counts the runs in which a failure put a guarantee at risk, and those that had the failure
// and violated the guarantee.
type Entry struct {
	Failure run.Failure `json:"failure"`
	// Status is "held", "undecided", "violated" or "untested".
	Status string `json:"status"`
	Cell
}

func (d *Document) matrix() (rows []Row) {
	for _, name := range slices.SortedFunc(maps.Keys(d.total.Claims), guarantee.Compare) {
		c := d.total.Claims[name]
		if !c.Listed {
			continue
		}
		row := Row{Guarantee: name, Checks: c.Checks, OnlyIn: d.onlyIn(name), All: c.All}
		for _, kind := range d.Failures() {
			cell := c.Under[kind.Name]
			row.Under = append(row.Under, Entry{Failure: kind.Name, Status: cell.Class(), Cell: cell})
		}
		rows = append(rows, row)
	}
	return rows
}

func (d *Document) onlyIn(name string) (scenarios []string) {
	const few = 3
	for _, s := range d.Scenarios {
		if s.Claims[name].All.Runs() > 0 {
			scenarios = append(scenarios, s.Name)
		}
	}
	if len(scenarios) > few || len(scenarios) == len(d.Scenarios) {
		return nil
	}
	return scenarios
}

// Untested returns the guarantees whose checks ran, although no run had the evidence that they need.
func (d *Document) Untested() (names []string) {
	for _, name := range slices.SortedFunc(maps.Keys(d.total.Claims), guarantee.Compare) {
		if d.total.Claims[name].All.Runs() == 0 {
			names = append(names, name)
		}
	}
	return names
}

// Meaning explains the guarantee.
func (r Row) Meaning() string { return guarantee.Named(r.Guarantee).Meaning }

// Class returns the worst state of the runs as a word.
func (c Cell) Class() string { return c.state().String() }

// Text returns the content of the cell. It has a symbol, so that it does not depend on color.
func (c Cell) Text() string {
	runs := number(c.Runs())
	if part := c.Part(); part > 0 {
		runs = number(part) + " of " + runs
	}
	switch c.state() {
	case guarantee.Violated:
		return "✕ " + runs
	case guarantee.Undecided:
		return "? " + runs
	case guarantee.Held:
		return "✓ " + runs
	}
	return "untested"
}

// Part returns the number of runs in the cell's state, or 0 if all are in that state. "4 of 4" would
// read as a rate, although some guarantees get a verdict only in the runs that violate them.
func (c Cell) Part() int {
	if part := cmp.Or(c.Violated, max(c.Undecided, c.Held)); part < c.Runs() {
		return part
	}
	return 0
}

// linkedRuns returns the runs that the matrix and the permitted anomalies link to, each once.
func (d *Document) linkedRuns() (runs []Run) {
	add := func(r Run) {
		if r != (Run{}) && !slices.Contains(runs, r) {
			runs = append(runs, r)
		}
	}
	for _, row := range d.Matrix {
		add(row.All.Example)
		for _, entry := range row.Under {
			add(entry.Example)
		}
	}
	if worst := d.Worst(); worst != nil {
		add(worst.Run)
	}
	for _, anomaly := range d.Permitted() {
		add(anomaly.Example)
	}
	return runs
}

// Anchor returns the ID of the element that describes a linked run. It contains no text of the user.
func (d *Document) Anchor(r Run) string { return fmt.Sprint("run-", slices.Index(d.Linked, r)+1) }

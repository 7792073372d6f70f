// Package space counts which combinations of circumstances runs have exercised.
//
// A Space is the product of its axes, such as (state of a transaction) x (next call). Each
// combination of values is a cell. A run fills cells through a Counter, a sweep merges the Counts of
// its runs, and simulate -spaces lists the cells that are still empty.
//
// Counting draws no random numbers and schedules no events, so it never changes a run.
//
// A node or client declares a space with its env.Env, and fills a cell with one value for each
// axis:
//
//	calls := space.Of(e).Counter(&space.Space{
//		Name: "calls",
//		Axes: []space.Axis{
//			{Name: "last outcome", Open: true}, // runs add the values
//			{Name: "call", Values: []string{"get", "put", "commit"}},
//		},
//		Impossible: []space.Exclusion{
//			{Where: map[string][]string{"last outcome": {"committed"}, "call": {"commit"}}, Reason: "the handle is closed"},
//		},
//	})
//	calls.Fill(lastOutcome, "get")
//
// Outside of the simulator the counter is nil and counts nothing. Derive the values of an axis from
// the code where possible, so that a new method or operator shows up as empty cells. A cell that is
// filled although it is declared impossible is always reported.
package space

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"simulacrum/sim/env"
)

// Separator joins the values of a cell to its name. No value may contain it.
const Separator = " | "

// Space declares a set of cells.
type Space struct {
	Name string `json:"name"`
	Axes []Axis `json:"axes"`
	// Impossible lists the cells that no run can fill. They do not count towards the filled share.
	Impossible []Exclusion `json:"impossible,omitempty"`
}

// Axis is one dimension of a space.
type Axis struct {
	Name   string   `json:"name"`
	Values []string `json:"values,omitempty"`
	// Open allows runs to add values: see Counter.Fill and Counter.AddValue.
	Open bool `json:"open,omitempty"`
}

// Exclusion is the reason why some cells cannot be filled.
type Exclusion struct {
	// Where selects the cells. For each axis that it names, a cell must have one of the listed values.
	// A value that ends in * stands for all values with that prefix.
	Where  map[string][]string `json:"where"`
	Reason string              `json:"reason"`
}

// Validate returns an error if the declaration is incomplete or contradicts itself.
func (s *Space) Validate() error {
	if s.Name == "" || len(s.Axes) == 0 {
		return fmt.Errorf("space %q needs a name and at least one axis", s.Name)
	}
	for i, a := range s.Axes {
		switch {
		case a.Name == "" || s.axisIndex(a.Name) != i:
			return fmt.Errorf("space %q: axis %d needs a name of its own", s.Name, i+1)
		case len(a.Values) == 0 && !a.Open:
			return fmt.Errorf("space %q: axis %q has no values: list them, or set Open", s.Name, a.Name)
		case slices.ContainsFunc(a.Values, containsSeparator):
			return fmt.Errorf("space %q: a value of axis %q contains %q", s.Name, a.Name, Separator)
		}
	}
	for _, e := range s.Impossible {
		if err := s.validateExclusion(e); err != nil {
			return fmt.Errorf("space %q: impossible cells %v: %w", s.Name, e.Where, err)
		}
	}
	return nil
}

func containsSeparator(value string) bool { return strings.Contains(value, Separator) }

func (s *Space) validateExclusion(e Exclusion) error {
	if e.Reason == "" || len(e.Where) == 0 {
		return fmt.Errorf("both Where and Reason are required")
	}
	for _, name := range slices.Sorted(maps.Keys(e.Where)) {
		i := s.axisIndex(name)
		if i < 0 {
			return fmt.Errorf("there is no axis %q", name)
		}
		for _, pattern := range e.Where[name] {
			if !s.Axes[i].Open && !slices.ContainsFunc(s.Axes[i].Values, func(v string) bool { return matches(pattern, v) }) {
				return fmt.Errorf("axis %q has no value %q", name, pattern)
			}
		}
	}
	return nil
}

func (s *Space) axisIndex(name string) int {
	return slices.IndexFunc(s.Axes, func(a Axis) bool { return a.Name == name })
}

func matches(pattern, value string) bool {
	prefix, isPrefix := strings.CutSuffix(pattern, "*")
	return pattern == value || isPrefix && strings.HasPrefix(value, prefix)
}

// WhyImpossible returns the reason of the first exclusion that selects the cell, or "".
func (s *Space) WhyImpossible(cell ...string) string {
exclusions:
	for _, e := range s.Impossible {
		for i, a := range s.Axes {
			patterns, named := e.Where[a.Name]
			if named && !slices.ContainsFunc(patterns, func(p string) bool { return matches(p, cell[i]) }) {
				continue exclusions
			}
		}
		return e.Reason
	}
	return ""
}

// Set holds the counters of one run. The zero Set is ready to use, and a nil *Set counts nothing.
type Set struct {
	counters []*Counter
	onFill   func(space, cell string, visits int64)
}

// OnFill makes the set call fn after each visit of a cell, with the cell's count in this run.
func (set *Set) OnFill(fn func(space, cell string, visits int64)) { set.onFill = fn }

// Of returns the set of the run that a process belongs to, or nil outside of the simulator. An Env
// that wraps another must have a method Unwrap() env.Env.
func Of(p env.Process) *Set {
	for {
		switch q := p.(type) {
		case interface{ Spaces() *Set }:
			return q.Spaces()
		case interface{ Unwrap() env.Env }:
			p = q.Unwrap()
		default:
			return nil
		}
	}
}

// Counter returns the run's counter for the space of this name. The first call declares the space,
// so that it is reported even if nothing fills it. Counter panics if the declaration is invalid.
func (set *Set) Counter(s *Space) *Counter {
	if set == nil {
		return nil
	}
	for _, c := range set.counters {
		if c.space.Name == s.Name {
			return c
		}
	}
	if err := s.Validate(); err != nil {
		panic(err)
	}
	c := &Counter{set: set, space: s, visits: map[string]int64{}}
	for _, a := range s.Axes {
		values := map[string]bool{}
		for _, v := range a.Values {
			values[v] = true
		}
		c.values = append(c.values, values)
	}
	set.counters = append(set.counters, c)
	return c
}

// Counts returns a copy of the counts, ordered by the name of the space.
func (set *Set) Counts() (all []Counts) {
	if set == nil {
		return nil
	}
	for _, c := range set.counters {
		counts := Counts{Space: *c.space, Visits: maps.Clone(c.visits)}
		counts.Axes = slices.Clone(counts.Axes)
		for i := range counts.Axes {
			counts.Axes[i].Values = slices.Sorted(maps.Keys(c.values[i]))
		}
		all = append(all, counts)
	}
	slices.SortFunc(all, func(a, b Counts) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// Counter counts the visits of one space's cells in one run. A nil *Counter counts nothing.
type Counter struct {
	set    *Set
	space  *Space
	values []map[string]bool // by axis
	visits map[string]int64
}

// Fill counts a visit of the cell with these values, one for each axis. It panics if a value is
// unknown, unless its axis is open.
func (c *Counter) Fill(cell ...string) {
	if c == nil {
		return
	}
	if len(cell) != len(c.values) {
		panic(fmt.Sprintf("space %q has %d axes, but the cell %q has %d values", c.space.Name, len(c.values), cell, len(cell)))
	}
	for axis, value := range cell {
		c.AddValue(axis, value)
	}
	name := strings.Join(cell, Separator)
	c.visits[name]++
	if c.set.onFill != nil {
		c.set.onFill(c.space.Name, name, c.visits[name])
	}
}

// AddValue adds a value to the open axis with this index, without filling any of its cells.
func (c *Counter) AddValue(axis int, value string) {
	if c == nil || c.values[axis][value] {
		return
	}
	if a := c.space.Axes[axis]; !a.Open || containsSeparator(value) {
		panic(fmt.Sprintf("space %q: %q is not a value of axis %q", c.space.Name, value, a.Name))
	}
	c.values[axis][value] = true
}

// Visits returns how often this run has filled a cell. A generator can use it to prefer empty cells.
func (c *Counter) Visits(cell ...string) int64 {
	if c == nil {
		return 0
	}
	return c.visits[strings.Join(cell, Separator)]
}

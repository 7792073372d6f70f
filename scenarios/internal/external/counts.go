package external

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/db/sql/conn"
	"simulacrum/scenarios/internal/race"
	"simulacrum/scenarios/internal/txnlog"
	"simulacrum/scenarios/internal/txnwatch"
	"simulacrum/scenarios/outside"
	"simulacrum/simtest/cli/output"
)

// Counts are the numbers of statements and completed commits that passed a filter.
type Counts struct {
	Statements, Commits int64

	filter outside.Filter
	holds  *[]outside.FaultSpec // a pointer, so that Counts stays comparable
	log    *txnlog.Log
}

// Count starts counting the statements and commits that pass a filter. It does not affect the run.
func (v *Visitors) Count(filter outside.Filter) *Counts {
	c := &Counts{filter: filter, holds: new([]outside.FaultSpec), log: new(txnlog.Log)}
	v.faults.counts = append(v.faults.counts, c)
	return c
}

// steps returns the statements or the commits, whichever a point refers to.
func (c *Counts) steps(point outside.Point) *txnlog.Steps {
	switch {
	case c.log == nil:
		return new(txnlog.Steps)
	case point == outside.AtStatement:
		return &c.log.Statements
	}
	return &c.log.Commits
}

// add counts a statement or a completed commit.
func (c *Counts) add(point outside.Point, step txnlog.Step, statements []conn.Statement) {
	step.Eligible = outside.Selects(c.filter, statements)
	c.steps(point).Add(step)
	switch {
	case !step.Eligible:
	case point == outside.AtStatement:
		c.Statements++
	default:
		c.Commits++
	}
}

// StopCounting makes all Counts ignore what programs do from now on.
func (v *Visitors) StopCounting() { v.faults.counts = nil }

// Truncated reports whether the run had too many statements or commits for Named, Retried and
// Duplicates to consider them all.
func (c *Counts) Truncated() bool {
	return max(len(*c.steps(outside.AtStatement)), len(*c.steps(outside.AfterCommit))) == txnlog.MaxSteps
}

// Named converts a fault at the N-th counted statement or commit into one that finds it by name.
func (c *Counts) Named(f outside.FaultSpec) outside.FaultSpec {
	if f.Point != outside.Immediately && f.Of == "" {
		f.Of, f.N = c.steps(f.Point).Nth(f.N)
	}
	return f
}

// Retried reports whether the program repeated the statement, or committed the transaction, that a
// fault had interrupted. baseline is from a run without faults.
func (c *Counts) Retried(in *Injection, baseline *Counts) bool {
	point := in.Fault.Point
	next, counted := in.nextStep[c.log]
	return counted && c.steps(point).Retried(in.step, next, point != outside.BeforeCommit, *baseline.steps(point))
}

// Duplicate is a transaction that a program committed again after the response to its commit was lost.
type Duplicate struct {
	Name string // as in outside.FaultSpec.Of
	// Harmful is set if the second commit had the same values, and inserted further rows or
	// incremented the same rows again.
	Harmful bool
	// Effect describes the second commit, and Timeline lists the statements of both.
	Effect, Timeline string
}

// Duplicates returns the transactions that committed twice. baseline is from a run without faults.
func (c *Counts) Duplicates(baseline *Counts) (all []Duplicate) {
	if c.log == nil || baseline.log == nil {
		return nil
	}
	for _, d := range c.log.Duplicates(baseline.log) {
		effect := "wrote the same rows again"
		switch d.Effect {
		case txnlog.Inserted:
			effect = "inserted further rows"
		case txnlog.Incremented:
			effect = "applied its arithmetic to the same rows again"
		}
		if !d.SameValues() {
			effect += ", with other times or UUIDs"
		}
		timeline := describeCommit(d.First, "committed, and the response was lost") + describeCommit(d.Second, "committed again")
		all = append(all, Duplicate{Name: d.First.Name, Harmful: d.Harmful(), Effect: effect, Timeline: timeline})
	}
	return all
}

func describeCommit(c *txnlog.Commit, what string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "T+%.3fs  %s %s:\n", c.At.Seconds(), c.Client, what)
	for i, s := range c.Statements {
		if i == statementsBefore {
			fmt.Fprintf(&b, "  ... and %d more\n", len(c.Statements)-i)
			break
		}
		fmt.Fprintf(&b, "  %s\n", output.Cut(s.String()))
	}
	return b.String()
}

// Holds returns a fault for each place at which a counted connection could have been held. They are
// sorted, so that their order does not depend on the program's timing.
func (c *Counts) Holds() []outside.FaultSpec {
	if c.holds == nil {
		return nil
	}
	return slices.SortedFunc(slices.Values(*c.holds), func(a, b outside.FaultSpec) int { return cmp.Compare(a.String(), b.String()) })
}

// countHold adds a place at which a connection could be held to the Counts that select it.
func (v *Visitors) countHold(place outside.HoldSpec, held *race.Connection) {
	for _, c := range v.faults.counts {
		hold := outside.FaultSpec{Action: outside.Hold, Filter: c.filter, Hold: place}
		if !slices.Contains(*c.holds, hold) && outside.Selects(c.filter, held.Transaction()) {
			*c.holds = append(*c.holds, hold)
		}
	}
}

// Counted implements txnwatch.ExternalClient.
func (c *visitor) Counted() bool { return len(c.owner.faults.counts) > 0 }

// LogCommit implements txnwatch.ExternalClient. It passes the commit to the search for duplicates.
func (c *visitor) LogCommit(x *txnwatch.Txn, statements []conn.Statement, lost bool) {
	v := c.owner
	commit := txnlog.Commit{
		Step: v.faults.namer.Step(statements, c.follower.FoundRows()), Client: x.Client, At: time.Duration(v.Now()), Rows: x.WrittenRows(&v.faults.namer),
		Statements: slices.DeleteFunc(slices.Clone(statements), func(s conn.Statement) bool { return s.Text == "" }),
	}
	for _, counts := range v.faults.counts {
		own := commit // each log keeps its copy
		counts.log.Committed(&own)
		if !lost {
			x.OnAnswer(func() { counts.log.Acknowledged(&own) })
		}
	}
}

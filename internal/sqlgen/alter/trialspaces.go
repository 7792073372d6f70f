package alter

import (
	"slices"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/sim/space"
)

// trialSpaces count which features have met in the trials of a run.
type trialSpaces struct {
	changes, columns, steps, collisions, rivals *space.Counter
}

func newTrialSpaces(set *space.Set) trialSpaces {
	changes := lists.Map(tableKinds(), func(k kind) string { return k.name })
	rewriteName := func(k rewriteKind) string { return k.name }
	return trialSpaces{
		collisions: set.Counter(&space.Space{
			Name: "rewrite steps",
			Axes: []space.Axis{
				{Name: "change and step", Open: true},
				{Name: "write", Values: lists.Map(collisionKinds(), func(k collisionKind) string { return k.name })},
			},
		}),
		rivals: set.Counter(&space.Space{
			Name: "overlapping changes",
			Axes: []space.Axis{
				{Name: "job", Open: true},
				{Name: "second change", Values: lists.Map(rewriteKinds(), rewriteName)},
			},
		}),
		changes: set.Counter(&space.Space{
			Name: "schema changes",
			Axes: []space.Axis{
				{Name: "change", Values: changes},
				{Name: "dependent", Values: lists.Map(dependents(), func(d dependent) string { return d.name })},
				{Name: "created", Values: timings()},
			},
			Impossible: []space.Exclusion{{
				Where:  map[string][]string{"dependent": withoutJob(), "created": {duringChange}},
				Reason: "views, policies, functions and triggers are created without a job",
			}},
		}),
		columns: set.Counter(&space.Space{
			Name: "changed columns",
			Axes: []space.Axis{
				{Name: "column", Values: columnKinds()},
				{Name: "change", Values: slices.Concat(changes, lists.Map(dependents(), func(d dependent) string { return "add " + d.name }))},
			},
			Impossible: []space.Exclusion{{
				Where:  map[string][]string{"column": {"identity"}, "change": {"add inverted key"}},
				Reason: "an identity column is an integer, which has no inverted index",
			}},
		}),
		steps: set.Counter(&space.Space{
			Name: "job steps",
			Axes: []space.Axis{
				{Name: "change, dependent and step", Open: true},
				{Name: "write", Values: lists.Map(writeKinds(), func(k writeKind) string { return k.name })},
			},
		}),
	}
}

// pairSpace returns the counter of pairs. It is not in trialSpaces, because runs with table locks have no pairs.
func pairSpace(set *space.Set) *space.Counter {
	return set.Counter(&space.Space{
		Name: "changes of one column",
		Axes: []space.Axis{
			{Name: "job", Open: true},
			{Name: "second change", Values: lists.Map(allRivals(), func(k pairKind) string { return k.name })},
		},
	})
}

// withoutJob returns the dependents whose creation never needs a job.
func withoutJob() []string { return []string{"view", "policy", "function", "trigger"} }

func columnKinds() []string {
	return []string{"plain", "default", "default NOT NULL", "volatile", "volatile NOT NULL", "identity", "stored", "virtual"}
}

// columnKind returns the element of columnKinds that says where a column's values come from.
func columnKind(c *smith.Column) string {
	suffix := ""
	if c.NotNull {
		suffix = " NOT NULL"
	}
	switch {
	case c.Virtual:
		return "virtual"
	case !c.Computed.IsZero():
		return "stored"
	case c.Identity != "":
		return "identity"
	case c.VolatileDefault:
		return "volatile" + suffix
	case c.Default != "":
		return "default" + suffix
	}
	return "plain"
}

// countChange fills the cells of the trial's change. interrupts is set if it ran during the job of
// the last dependent.
func (tr *Trial) countChange(interrupts bool) {
	tr.spaces.columns.Fill(tr.columnKind, tr.change.name)
	timing := tr.timing
	if timing == tooLate {
		return
	}
	if timing == duringChange {
		timing = separately // for the dependents that are complete
	}
	for _, name := range tr.created {
		tr.spaces.changes.Fill(tr.change.name, name, timing)
	}
	if interrupts {
		tr.spaces.changes.Fill(tr.change.name, tr.planned[len(tr.planned)-1].name, duringChange)
	}
}

// stepNames returns the values that a step of a change's job has in the space "job steps".
func (tr *Trial) stepNames(c *Change, step string) []string {
	if c.Kind != tr.change.name || len(tr.created) == 0 {
		return []string{c.Kind + ": " + step}
	}
	return lists.Map(tr.created, func(dependent string) string { return c.Kind + " with " + dependent + ": " + step })
}

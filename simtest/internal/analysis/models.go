package analysis

import (
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/internal/verdict/guarantee"
	"simulacrum/internal/verdict/recorded"
)

// modelRuns counts the runs whose checks came to the same results on consistency models.
type modelRuns struct {
	Runs int `json:"runs"`
	guarantee.Models
	// Waived are the models that a permitted anomaly rules out.
	Waived []string `json:"waived,omitempty"`
}

func (m modelRuns) plus(other modelRuns) modelRuns {
	other.Runs += m.Runs
	return other
}

func (e *Evidence) addModels(models guarantee.Models, permitted []checker.Count) {
	m := modelRuns{Runs: 1, Models: models}
	for _, anomaly := range guarantee.PermittedAnomalies() {
		if slices.ContainsFunc(permitted, func(c checker.Count) bool { return c.Name == anomaly.Name && c.N > 0 }) {
			m.Waived = append(m.Waived, anomaly.RulesOut)
		}
	}
	if len(m.Tested)+len(m.Refuted)+len(m.Failed)+len(m.Waived) > 0 {
		e.Models.add(fmt.Sprint(m.Tested, m.Refuted, m.Failed, m.Waived), m)
	}
}

// modelNode is a consistency model on the map. X and Y are its center.
type modelNode struct {
	Name string
	X, Y int
	Cell
	Waived int
}

// mapModels are the models that the map shows: those of transactions on the left, and those of
// single keys and sessions on the right.
var mapModels = []modelNode{
	{Name: "strict-serializable", X: 390, Y: 30},
	{Name: "no-stale-reads", X: 195, Y: 100},
	{Name: "serializable", X: 195, Y: 170},
	{Name: "repeatable-read", X: 98, Y: 240},
	{Name: "snapshot-isolation", X: 292, Y: 240},
	{Name: "cursor-stability", X: 98, Y: 320},
	{Name: "monotonic-atomic-view", X: 292, Y: 320},
	{Name: "read-committed", X: 195, Y: 390},
	{Name: "read-uncommitted", X: 195, Y: 460},
	{Name: "linearizable", X: 590, Y: 100},
	{Name: "sequential", X: 590, Y: 170},
	{Name: "causal", X: 590, Y: 240},
	{Name: "writes-follow-reads", X: 493, Y: 320},
	{Name: "pram", X: 687, Y: 320},
	{Name: "monotonic-reads", X: 450, Y: 390},
	{Name: "monotonic-writes", X: 493, Y: 460},
	{Name: "read-your-writes", X: 687, Y: 460},
}

// Models returns the nodes of the map with their evidence, or nil if no model was checked.
func (d *Document) Models() []modelNode {
	if len(d.total.Models) == 0 {
		return nil
	}
	nodes := slices.Clone(mapModels)
	for i := range nodes {
		for _, m := range d.total.Models {
			nodes[i].add(m)
		}
	}
	return nodes
}

func (n *modelNode) add(m modelRuns) {
	switch state := m.State(n.Name); {
	case state < guarantee.Undecided && guarantee.Refutes(m.Waived, n.Name):
		n.Waived += m.Runs
	default:
		n.Cell = n.Cell.plus(cellOf(state, m.Runs))
	}
}

// Status describes what the histories show about the model.
func (n modelNode) Status() string {
	switch {
	case n.Violated > 0:
		return "refuted by " + number(n.Violated)
	case n.Undecided > 0:
		return "undecided in " + number(n.Undecided)
	case n.Held > 0 && n.Waived > 0:
		return "only with some settings"
	case n.Held > 0:
		return "supported by " + number(n.Held)
	case n.Waived > 0:
		return "not promised"
	}
	return "not tested"
}

// modelEdge joins the bottom of a model to the top of the next weaker one.
type modelEdge struct{ X1, Y1, X2, Y2 int }

// ModelEdges returns the implications between the map's models, without those that follow from others.
func (*Document) ModelEdges() (edges []modelEdge) {
	const halfHeight = 25
	above := func(a, b modelNode) bool { return a.Name != b.Name && recorded.Implies(a.Name, b.Name) }
	for _, a := range mapModels {
		for _, b := range mapModels {
			if above(a, b) && !slices.ContainsFunc(mapModels, func(c modelNode) bool { return above(a, c) && above(c, b) }) {
				edges = append(edges, modelEdge{a.X, a.Y + halfHeight, b.X, b.Y - halfHeight})
			}
		}
	}
	return edges
}

package harness

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/simtest/run"
)

// Inspector is a Deployment that can describe the storage of its nodes, for -inspect.
type Inspector interface {
	// Inspect returns a report for people. node is an index into Topology.Nodes. It is called under
	// Sim.Aside, and must not change the course of the run.
	Inspect(node int) string
}

// inspect returns the report on the node that Options.Inspect names, or "" if it names none.
func (r *Run) inspect() (report string, err error) {
	name := r.opt.Inspect
	if name == "" {
		return "", nil
	}
	inspector, ok := r.Deployment.(Inspector)
	if !ok {
		return "", &run.UsageError{What: "-inspect: the system of this scenario cannot describe its storage", Remedy: "drop -inspect"}
	}
	var names []string
	for _, n := range r.Topology.Nodes {
		names = append(names, n.Name)
	}
	i := slices.Index(names, name)
	if i < 0 {
		return "", &run.UsageError{What: fmt.Sprintf("-inspect: there is no node %q", name), Remedy: "name one of " + strings.Join(names, ", ")}
	}
	r.Sim.Aside(func() { report = inspector.Inspect(i) })
	return strings.TrimSuffix(report, "\n"), nil
}

// stacks returns the goroutines of all programs if Options.Stacks asks for them.
func (r *Run) stacks() (string, error) {
	if !r.opt.Stacks {
		return "", nil
	}
	if text, ok := r.Deployment.Stacks(); ok {
		return text, nil
	}
	return "", &run.UsageError{What: "-stacks lists the goroutines of guest programs, and this scenario has no [program]", Remedy: "drop -stacks"}
}

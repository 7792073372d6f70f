package scenarios

import (
	"fmt"
	"slices"

	"github.com/BurntSushi/toml"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/cluster/always"
	"simulacrum/simtest/spec"
)

// maxAlways is how many invariants a scenario may state, and maxAlwaysText how long each may be.
const maxAlways, maxAlwaysText = 32, 16 << 10

// validateAlways finds invariants that are no queries. What they mean shows when their tables are there.
func (s *Scenario) validateAlways() (toml.Key, error) {
	if len(s.Always) > maxAlways {
		return toml.Key{"always"}, fmt.Errorf("there are %d invariants: use at most %d", len(s.Always), maxAlways)
	}
	for i, q := range s.Always {
		err := always.Validate(q)
		if err == nil && len(q) > maxAlwaysText {
			err = fmt.Errorf("it has %d bytes: use at most %d", len(q), maxAlwaysText)
		}
		if err != nil {
			return toml.Key{"always", spec.Element(i)}, fmt.Errorf("always has %q: %w", q[:min(len(q), 80)], err)
		}
	}
	return nil, nil
}

// keep has all versions of SQL tables recorded, if an invariant asks for them.
func (x *run) keep(cfg *cluster.Config) {
	if len(x.Scenario.Always) == 0 {
		return
	}
	x.record = always.NewRecord(x.sim)
	if x.watch != nil {
		x.watch.OnCommand = x.record.Command
	} else {
		cfg.Observer = always.Observer{Record: x.record}
	}
}

// speaker is a workload that knows which SQL statements a transaction consisted of.
type speaker interface {
	Statements(commit history.Timestamp) []string
}

// always holds the scenario's invariants against every commit, and tells of the first one that was broken.
func (x *run) always(h *history.History) checker.Verdict {
	v := checker.Verdict{Check: "always", Valid: checker.OK}
	var all []always.Invariant
	for _, q := range x.Scenario.Always {
		all = append(all, always.Invariant{Query: q})
	}
	commits, evaluated := 0, 0
	for _, r := range x.record.Check(all) {
		commits, evaluated = max(commits, r.Commits), evaluated+r.Evaluated
		switch {
		case r.Broken != nil:
			if v.Valid != checker.Violation || r.Broken.Event < v.Event {
				v.Event = r.Broken.Event
				v.Summary = fmt.Sprintf("broken at %s by %s: %s", r.Broken.At, r.Broken, r.Query)
			}
			v.Valid = checker.Violation
			v.Details = append(v.Details, r.String())
			v.Details = append(v.Details, x.who(h, r.Broken)...)
		case r.Err != nil && v.Valid == checker.OK:
			v.Valid, v.Summary = checker.Unknown, fmt.Sprintf("not judged to the end: %s: %v", r.Query, r.Err)
		}
	}
	v.Counts = []checker.Count{{Name: "commits", N: int64(commits)}, {Name: "evaluations", N: int64(evaluated)}}
	if v.Valid == checker.OK {
		v.Summary = fmt.Sprintf("%s held at each of %d commits", checker.Plural(len(all), "invariant"), commits)
	}
	return v
}

// who tells which operation made a commit, and by which statements.
func (x *run) who(h *history.History, c *always.Commit) []string {
	at := history.Timestamp{Wall: c.Timestamp.Wall, Logical: c.Timestamp.Logical}
	i := slices.IndexFunc(h.Ops, func(op history.Op) bool { return op.TS == at && op.Outcome == history.OK && !op.Stale })
	if i < 0 {
		return nil
	}
	out := []string{"Its client: " + h.Ops[i].String()}
	if w, ok := x.workload.(speaker); ok {
		for _, s := range w.Statements(at) {
			out = append(out, "Its statement: "+s)
		}
	}
	return out
}

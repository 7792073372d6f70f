package scenarios

import (
	"fmt"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/cluster/always"
	"simulacrum/db/hlc"
	"simulacrum/db/sql/conn"
	"simulacrum/db/store"
	"simulacrum/sim"
	"simulacrum/simtest/spec"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/pgbench"
)

// maxAlways is how many invariants a scenario may state, and maxAlwaysText how long each may be.
const maxAlways, maxAlwaysText = 32, 16 << 10

// validateAlways finds invariants that are no queries. What they mean shows when their tables are there.
func (s *Scenario) validateAlways() (toml.Key, error) {
	all := s.invariants()
	for i, q := range all {
		key := toml.Key{"always", spec.Element(i)}
		if i >= len(s.Always) {
			key = toml.Key{"checks", "always", spec.Element(i - len(s.Always))}
		}
		if i == maxAlways {
			return key[:len(key)-1], fmt.Errorf("there are %d invariants: use at most %d", len(all), maxAlways)
		}
		err := always.Validate(q)
		if err == nil && len(q) > maxAlwaysText {
			err = fmt.Errorf("it has %d bytes: use at most %d", len(q), maxAlwaysText)
		}
		if err != nil {
			return key, fmt.Errorf("always has %q: %w", q[:min(len(q), 80)], err)
		}
	}
	return nil, nil
}

// invariants returns the queries of always, at the top of the file and in [checks].
func (s *Scenario) invariants() []string { return slices.Concat(s.Always, s.Checks.Always) }

// invariants returns those of the scenario and of its workload. Those of pgbench scripts start when
// the schema is loaded, which only simulated gateways report.
func (x *run) invariants() []string {
	if x.opt.hosts != nil && x.Scenario.Workload.Pgbench != nil {
		return nil
	}
	if w, ok := x.workload.(driver.Isolated); ok {
		return append(x.Scenario.invariants(), w.Invariants()...)
	}
	return x.Scenario.invariants()
}

// keep records all versions of SQL tables, if invariants, the search for races or an upgrade need them.
func (x *run) keep(cfg *cluster.Config) {
	if len(x.invariants()) == 0 && x.races == nil && x.Scenario.Upgrade == nil {
		return
	}
	x.record = always.NewRecord(x.sim)
	x.record.ClientClock = cfg.ClientClock
	if x.fixture != nil {
		x.record.Preload(store.InitialTimestamp(), x.fixture.All())
	}
	if x.watch != nil {
		x.watch.OnCommand = x.record.Command
	} else {
		cfg.Observer = always.Observer{Record: x.record}
	}
}

// lastChange returns the timestamp of the last transaction at or before limit that changed rows or the
// schema, or zero if there is none.
func (p *programs) lastChange(limit history.Timestamp) (last history.Timestamp) {
	for _, x := range p.ended {
		statements, _ := x.Text.(spoken)
		changed := len(x.Writes) > 0 || slices.ContainsFunc(statements, conn.Statement.IsDDL)
		if changed && x.TS.Compare(limit) <= 0 && x.TS.Compare(last) > 0 {
			last = x.TS
		}
	}
	return last
}

// speaker is a workload that knows which SQL statements a transaction consisted of.
type speaker interface {
	Statements(commit history.Timestamp) []string
}

// always checks the invariants at every commit, and reports the first one that was broken.
func (x *run) always(h *history.History) checker.Verdict {
	v := checker.Verdict{Check: "always", Valid: checker.OK}
	var since hlc.Timestamp
	if w, ok := x.workload.(*pgbench.Workload); ok { // invariants need not hold while the schema is loaded
		loaded, ok := w.Loaded()
		if !ok {
			v.Unjudged, v.Summary = true, "the schema was not loaded"
			return v
		}
		if loaded = x.programs.lastChange(loaded); !loaded.IsZero() {
			since = hlc.Timestamp{Wall: loaded.Wall, Logical: loaded.Logical}.Prev()
		}
	}
	var all []always.Invariant
	for _, q := range x.invariants() {
		all = append(all, always.Invariant{Query: q, Since: since, Settings: x.Scenario.SessionDefaults()})
	}
	commits, evaluated, dropped := 0, 0, ""
	for _, r := range x.record.Check(all) {
		commits, evaluated = max(commits, r.Commits), evaluated+r.Evaluated
		switch {
		case r.Broken != nil:
			if v.Valid != checker.Violation || r.Broken.Event < v.Event {
				v.Event = r.Broken.Event
				v.Summary = fmt.Sprintf("broken at %s by %s: %s", r.Broken.At, r.Broken, r.Query)
			}
			v.Valid = checker.Violation
			v.Details = append(v.Details, strings.Join(slices.Concat([]string{r.String()}, x.who(h, r.Broken), x.raceAt(historyTS(r.Broken.Timestamp))), "\n"))
		case r.Err != nil && v.Valid == checker.OK:
			v.Valid, v.Summary = checker.Unknown, fmt.Sprintf("not judged to the end: %s: %v", r.Query, r.Err)
		case r.Dropped != nil:
			dropped += fmt.Sprintf("; not evaluated from %s on, when its table was dropped or renamed: %s", r.Dropped.At, r.Query)
		}
	}
	v.Counts = []checker.Count{{Name: "commits", N: int64(commits)}, {Name: "evaluations", N: int64(evaluated)}}
	if v.Valid == checker.OK {
		v.Summary = fmt.Sprintf("%s held at each of %d commits", checker.Plural(len(all), "invariant"), commits) + dropped
	}
	return v
}

// who tells which operation made a commit, and by which statements.
func (x *run) who(h *history.History, c *always.Commit) []string {
	at := history.Timestamp{Wall: c.Timestamp.Wall, Logical: c.Timestamp.Logical}
	i := slices.IndexFunc(h.Ops, func(op history.Op) bool { return op.TS == at && op.Outcome == history.OK && !op.Stale })
	if i < 0 || x.Scenario.Workload.Pgbench != nil { // an operation of pgbench may have several commits
		return x.observedWriter(at, c.At)
	}
	out := []string{"Its client: " + h.Ops[i].String()}
	if w, ok := x.workload.(speaker); ok {
		for _, s := range w.Statements(at) {
			out = append(out, "Its statement: "+s)
		}
	}
	return out
}

// observedWriter returns the client and the statements of a commit, as its gateway saw them. applied
// is when the commit first reached a replica.
func (x *run) observedWriter(commit history.Timestamp, applied sim.Time) []string {
	if x.programs == nil {
		return nil
	}
	x.programs.finish()
	var writer *program
	label := "Probably its client (the gateway did not learn the outcome): "
	for _, p := range x.programs.ended {
		if len(p.Writes) > 0 && p.TS == commit {
			writer, label = p, "Its client: "
			break
		}
		if len(p.Writes) > 0 && p.TS.IsZero() && p.Begin <= int64(applied) && (writer == nil || p.Begin > writer.Begin) {
			writer = p
		}
	}
	if writer == nil {
		return nil
	}
	if w, ok := x.workload.(*pgbench.Workload); ok {
		if text := w.Describe(writer.Client, writer.Begin); text != "" {
			return []string{label + text}
		}
	}
	out := []string{fmt.Sprintf("%s%s at %s", label, writer.Client, writer.Gateway)}
	statements, _ := writer.Text.(spoken)
	for _, s := range statements {
		out = append(out, "Its statement: "+s.String())
	}
	return out
}

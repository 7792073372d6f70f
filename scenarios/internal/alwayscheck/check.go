package alwayscheck

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster/always"
	"simulacrum/db/hlc"
	"simulacrum/internal/app/alwaysjudge"
	"simulacrum/internal/app/racesearch"
	"simulacrum/internal/app/sqlscan"
	"simulacrum/scenarios/internal/txnwatch"
	"simulacrum/sim"
	runs "simulacrum/simtest/run"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/pgbench"
)

// Check holds the invariants of a run, and what the run has recorded.
type Check struct {
	Queries               []string
	Settings              [][2]string // the session variables of the queries
	Record                *always.Record
	Workload              driver.Workload
	SetupEnd, WorkloadEnd sim.Time // see always.Invariant
	SkipsSetup            bool     // likewise
	Faulted               bool     // some fault has happened
	History               *history.History
	Txns                  *txnwatch.Recorder // may be nil
	Races                 *racesearch.Search // may be nil
}

// speaker is a workload that knows which SQL statements a transaction consisted of.
type speaker interface {
	Statements(commit history.Timestamp) []string
}

// Verdict checks the invariants at every commit, and reports the first one that was broken. It also
// returns the evidence for each query.
func (x Check) Verdict() (v checker.Verdict, evidence []runs.Evidence) {
	v = checker.Verdict{Check: alwaysjudge.Check, Valid: checker.OK}
	var since hlc.Timestamp
	if w, ok := x.Workload.(*pgbench.Workload); ok { // invariants need not hold while the schema is loaded
		loaded, ok := w.Loaded()
		if !ok {
			v.Unjudged, v.Summary = true, "the schema was not loaded"
			return v, slices.Repeat([]runs.Evidence{runs.Unmet(v.Summary, "let the run last longer")}, len(x.Queries))
		}
		if last := x.Record.LastChange(hlc.Timestamp{Wall: loaded.Wall, Logical: loaded.Logical}); !last.IsEmpty() {
			since = last.Prev()
		}
	}
	var all []always.Invariant
	for _, q := range x.Queries {
		all = append(all, always.Invariant{Query: q, Since: since, Settings: x.Settings, SetupEnd: x.SetupEnd, SkipsSetup: x.SkipsSetup, WorkloadEnd: x.WorkloadEnd})
	}
	commits, evaluated, dropped := 0, 0, ""
	var changes []string
	definitions := x.Record.Definitions()
	renamingViews := x.Record.RenamingViews()
	for _, r := range x.Record.Check(all) {
		e := x.evaluations(r, definitions, renamingViews)
		evidence = append(evidence, e.Evidence())
		changes = append(changes, strconv.Itoa(e.Changed))
		commits = max(commits, r.Commits)
		evaluated = evaluated + r.Evaluated
		switch {
		case r.Broken != nil:
			if v.Valid != checker.Violation || r.Broken.Event < v.Event {
				v.Event = r.Broken.Event
				v.Summary = fmt.Sprintf("broken at %s by %s: %s", r.Broken.At, r.Broken, r.Query)
			}
			v.Valid = checker.Violation
			v.Anomalies = append(v.Anomalies, checker.Anomaly{Kind: checker.BrokenInvariant, At: int64(r.Broken.At), Subject: strings.Join(strings.Fields(r.Query), " ")})
			race := x.Races.Blame(historyTS(r.Broken.Timestamp))
			lines := slices.Concat([]string{r.String()}, x.describeWriter(r.Broken), race)
			if strings.Contains(r.Gave, "NULL") {
				lines = append(lines, alwaysjudge.NullHint)
			}
			if r.ReadsSequence {
				lines = append(lines, "In an invariant, the last_value of a sequence includes numbers that are reserved and not used yet.")
			}
			v.Details = append(v.Details, strings.Join(lines, "\n"))
		case r.Err != nil && v.Valid == checker.OK:
			v.Valid = checker.Unknown
			v.Summary = fmt.Sprintf("not judged to the end: %s: %v", r.Query, r.Err)
		case r.Skipped > 0:
			dropped += fmt.Sprintf("; not evaluated at %d of them, during a schema change: %s", r.Skipped, r.Query)
		case r.Dropped != nil:
			dropped += fmt.Sprintf("; not evaluated from %s on, when its table was dropped or renamed: %s", r.Dropped.At, r.Query)
		}
	}
	v.Counts = []checker.Count{{Name: "commits", N: int64(commits)}, {Name: "evaluations", N: int64(evaluated)}}
	if v.Valid == checker.OK {
		v.Summary = fmt.Sprintf("%s held at each of %d commits (commits that changed the values of each: %s)", checker.Plural(len(all), "invariant"), commits, strings.Join(changes, ", ")) + dropped
		v.Unjudged = !slices.ContainsFunc(evidence, func(e runs.Evidence) bool { return e.Status == runs.StatusMet || e.Status == runs.StatusPartlyMet })
	}
	return v, evidence
}

// evaluations sums up whether the run could have broken an invariant, and whether it was evaluated throughout.
func (x Check) evaluations(r *always.Result, definitions map[string][]string, renamingViews []string) alwaysjudge.Evaluations {
	e := alwaysjudge.Evaluations{Err: r.Err, Constant: !r.ReadsData, NoRows: r.NoRows, Written: r.Changed, Faulted: x.Faulted}
	e.AlwaysTrue = alwaysjudge.SelectsOnlyTrue(r.Query)
	columns := judgedColumns(r.Values.Columns)
	var updates []alwaysjudge.Update
	for _, u := range r.Values.Updates {
		updates = append(updates, alwaysjudge.Update{Columns: judgedColumns(u.Columns), Commits: u.Commits})
	}
	reads := alwaysjudge.NewReads(r.Query, columns, definitions, renamingViews...)
	e.Changed, e.Unchanged = reads.Sum(columns, updates)
	if !r.Values.FoundRows {
		e.Declined, e.Discarded = x.inserts().Reached(columns, reads)
	}
	if r.Broken != nil {
		e.BrokenAt = &r.Broken.At
	}
	if r.Skipped > 0 {
		e.Gap = fmt.Sprintf("it could not be evaluated after %s that changed its tables: %v", checker.Plural(r.Skipped, "commit"), r.WhySkipped)
		e.GapRemedy = "query a view that the schema change keeps"
	}
	return e
}

// inserts returns the inserts that the clients have reached after the set-up.
func (x Check) inserts() *alwaysjudge.Inserts {
	inserts := new(alwaysjudge.Inserts)
	if w, ok := x.Workload.(*pgbench.Workload); ok {
		for _, sql := range w.Skipped() {
			inserts.AddSkipped(sqlscan.Scan(sql))
		}
	}
	if x.Txns == nil {
		return inserts
	}
	for _, txn := range x.Txns.Finish() {
		if txn.Begin < int64(x.SetupEnd) {
			continue
		}
		var statements []*sqlscan.Statement
		for _, s := range txn.Statements() {
			statements = append(statements, sqlscan.Scan(s.Text))
		}
		inserts.AddTransaction(statements, !txn.Failed)
	}
	return inserts
}

func judgedColumns(columns []always.Column) (all []alwaysjudge.Column) {
	for _, c := range columns {
		all = append(all, alwaysjudge.Column(c))
	}
	return all
}

// describeWriter returns the operation that made a commit, and its statements.
func (x Check) describeWriter(c *always.Commit) []string {
	at := historyTS(c.Timestamp)
	i := slices.IndexFunc(x.History.Ops, func(op history.Op) bool { return op.TS == at && op.Outcome == history.OK && !op.Stale })
	if _, scripted := x.Workload.(*pgbench.Workload); i < 0 || scripted { // an operation of pgbench may have several commits
		return x.observedWriter(at, c.At)
	}
	out := []string{"Its client: " + x.History.Ops[i].String()}
	if w, ok := x.Workload.(speaker); ok {
		for _, s := range w.Statements(at) {
			out = append(out, "Its statement: "+s)
		}
	}
	return out
}

// observedWriter returns the client and the statements of a commit, as its gateway saw them. applied
// is when the commit first reached a replica.
func (x Check) observedWriter(commit history.Timestamp, applied sim.Time) []string {
	if x.Txns == nil {
		return nil
	}
	var writer *txnwatch.Txn
	label := "Probably its client (the gateway did not learn the outcome): "
	for _, p := range x.Txns.Finish() {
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
	if w, ok := x.Workload.(*pgbench.Workload); ok {
		if text := w.Describe(writer.Client, writer.Begin); text != "" {
			return []string{label + text}
		}
	}
	out := []string{fmt.Sprintf("%s%s at %s", label, writer.Client, writer.Gateway)}
	for _, s := range writer.Statements() {
		out = append(out, "Its statement: "+s.String())
	}
	return out
}

func historyTS(ts hlc.Timestamp) history.Timestamp {
	return history.Timestamp{Wall: ts.Wall, Logical: ts.Logical}
}

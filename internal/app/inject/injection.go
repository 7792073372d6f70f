package inject

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/app/txnlog"
	"simulacrum/internal/verdict/report"
	"simulacrum/nemesis/faultspec"
	"simulacrum/sim"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// Injection is a fault that was requested for a statement, commit or connection of an outside
// program, and what became of it.
type Injection struct {
	Fault faultspec.Spec
	// At is when the fault was injected, or 0 if its statement or commit was never reached.
	At sim.Time
	// Effects is the number of connections that it affected.
	Effects int64
	// Statements are the statement at which it was injected, or those of the transaction.
	Statements []string

	remaining     int64 // points until it is due, including its own
	before, after []loggedStatement

	seen map[string]int64 // the points that it has counted, by name
	step txnlog.Step      // at which it was injected
	// interrupted is Fault.Point, or for a response the last point of its statement or commit.
	interrupted faultspec.Point
	next        map[*txnlog.Log]position
}

// position has the indexes of what follows a fault in a log: the step of its own kind, and the statement.
type position struct{ step, statement int }

// The numbers of statements that are shown before and after a fault.
const statementsBefore, statementsAfter = 8, 6

type loggedStatement struct {
	at        sim.Time
	conn      uint64
	statement conn.Statement
}

// log keeps a statement for the faults that precede or follow it.
func (f *Faults) log(s loggedStatement) {
	if len(f.recent) == statementsBefore {
		f.recent = slices.Delete(f.recent, 0, 1)
	}
	f.recent = append(f.recent, s)
	for _, in := range f.collecting {
		in.after = append(in.after, s)
	}
	f.collecting = slices.DeleteFunc(f.collecting, func(in *Injection) bool {
		return len(in.after) == statementsAfter
	})
}

// recordHold counts a connection that the fault has held from the given time on.
func (in *Injection) recordHold(since sim.Time) {
	in.At = cmp.Or(in.At, since)
	in.Effects++
}

// Name returns the fault without its filter.
func (in *Injection) Name() string {
	f := in.Fault
	f.Filter = faultspec.Filter{}
	return f.String()
}

// Named returns a fault that finds the same statement or commit in another run, by its name and its
// occurrence. If the fault was not injected at one, Named returns it unchanged. A cut before the
// response to a commit becomes a cut after that commit, whose outcome a control run can reverse.
func (in *Injection) Named() faultspec.Spec {
	f := in.Fault
	if name := in.step.Name; name != "" {
		f.Of, f.N = name, in.seen[name]
	}
	if f.Action == faultspec.Cut && f.Point == faultspec.BeforeResponse && in.interrupted == faultspec.AfterCommit {
		f.Point = faultspec.AfterCommit
	}
	return f
}

// Timeline returns the statements of all connections around the fault, one on each line.
func (in *Injection) Timeline() string {
	var b strings.Builder
	line := func(at sim.Time, who, text string) {
		fmt.Fprintf(&b, "T+%.3fs  %-4s %s\n", time.Duration(at).Seconds(), who, output.Cut(text))
	}
	list := func(all []loggedStatement) {
		for _, s := range all {
			line(s.at, fmt.Sprintf("c%d", s.conn), s.statement.String())
		}
	}
	list(in.before)
	line(in.At, ">>>", in.Name()+in.consequence())
	list(in.after)
	return b.String()
}

// consequence returns what the client of an interrupted commit cannot see.
func (in *Injection) consequence() string {
	switch f := in.Named(); {
	case f.Action != faultspec.Cut && f.Action != faultspec.AmbiguousCommit, !f.Point.AtCommit():
		return ""
	case f.Point == faultspec.AfterCommit:
		return ": the transaction committed, but the client cannot know"
	}
	return ": the transaction was rolled back, but the client cannot know"
}

// whyNoEffect returns why the fault changed nothing, or "" if it did.
func (in *Injection) whyNoEffect() string {
	switch {
	case in.At == 0:
		return "its statement or commit was never reached"
	case in.Effects == 0:
		return "no connection was idle"
	}
	return ""
}

// reportedInjections omits the cluster faults that were started, since the nemesis reports those.
func reportedInjections(all []*Injection) []*Injection {
	return slices.DeleteFunc(slices.Clone(all), func(in *Injection) bool {
		return in.Fault.Action == faultspec.ClusterFault && in.At > 0
	})
}

// FaultCounts returns the injections as faults of the result.
func FaultCounts(all []*Injection) (counts []runs.FaultCount) {
	for _, in := range reportedInjections(all) {
		kind, _, _ := strings.Cut(in.Fault.Plan, " ")
		kind += strings.ReplaceAll(string(in.Fault.Action), " ", "-")
		unit := "connections"
		if in.Effects == 1 {
			unit = "connection"
		}
		counts = append(counts, runs.FaultCount{Kind: kind, Fault: in.Fault.String(), Effects: in.Effects, Unit: unit, Nothing: in.whyNoEffect()})
	}
	return counts
}

// ReportRows returns the injections as faults of the report.
func ReportRows(all []*Injection) (rows []report.Fault) {
	for _, in := range reportedInjections(all) {
		row := report.Fault{Line: in.Fault.String(), Family: "clients", Effects: in.Effects, Nothing: in.whyNoEffect()}
		if in.At > 0 {
			row.Spells = []report.Spell{{Start: int64(in.At), End: int64(in.At), Effects: in.Effects}}
		}
		rows = append(rows, row)
	}
	return rows
}

// RecordEvidence records what became of the injections. They are not in the scenario, and whether
// one is reached depends on the program.
func RecordEvidence(o *harness.Outcome, all []*Injection) {
	for _, in := range reportedInjections(all) {
		e := runs.Met(fmt.Sprintf("%s at %s", checker.Plural(int(in.Effects), "connection"), in.At))
		if why := in.whyNoEffect(); why != "" {
			e = runs.NotThisRun(why, "aim it at a statement or commit that the program makes")
		}
		o.Record(spec.Obligation{Kind: "injection", Name: in.Fault.String()}, e)
	}
}

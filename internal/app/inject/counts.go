package inject

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/app/race"
	"simulacrum/internal/app/sqlscan"
	"simulacrum/internal/app/txnlog"
	"simulacrum/nemesis/faultspec"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// Counts are the numbers of statements, completed commits and responses to either that passed a filter.
type Counts struct {
	Statements, Commits, Responses int64
	// SkippedForDDL is the number of commits that write rows, and that only their DDL has excluded.
	SkippedForDDL int64

	filter faultspec.Filter
	places places
	blocks *blocks
	log    *txnlog.Log
}

// Count starts counting the statements and commits that pass a filter. It does not affect the run.
func (f *Faults) Count(filter faultspec.Filter) *Counts {
	c := &Counts{filter: filter, places: places{likely: map[faultspec.HoldSpec]bool{}}, log: new(txnlog.Log)}
	c.blocks = &blocks{latest: map[uint64]*block{}, tried: map[[2]string]bool{}}
	f.counts = append(f.counts, c)
	return c
}

// steps returns the statements, commits or responses, whichever a point refers to. Rows are not logged.
func (c *Counts) steps(point faultspec.Point) *txnlog.Steps {
	switch {
	case c.log == nil || point == faultspec.BetweenRows:
		return new(txnlog.Steps)
	case point == faultspec.AtStatement:
		return &c.log.Statements
	case point == faultspec.BeforeResponse:
		return &c.log.Responses
	}
	return &c.log.Commits
}

// add counts a statement, a completed commit or a response, as eligible or as skipped. A filter excludes
// DDL to protect migrations, so it does not exclude a commit of rows whose DDL is only incidental.
func (c *Counts) add(point faultspec.Point, step txnlog.Step, r Request) {
	step.Eligible = faultspec.Selects(c.filter, r.Statements)
	if !step.Eligible && point == faultspec.AfterCommit {
		withDDL := c.filter
		withDDL.WithoutDDL = false
		step.HasDDL = faultspec.Selects(withDDL, r.Statements) && slices.ContainsFunc(r.Statements, writesRows)
		step.Eligible = step.HasDDL && !r.Migrates()
	}
	c.steps(point).Add(step)
	switch {
	case point == faultspec.AtStatement:
		s := blockStatement{text: r.Statements[0].Text, step: step, next: len(c.log.Statements)}
		if step.Eligible {
			c.Statements++
			s.number = c.Statements
		}
		c.blocks.addStatement(r.Conn, s)
	case !step.Eligible && step.HasDDL:
		c.SkippedForDDL++
	case !step.Eligible:
	case point == faultspec.BeforeResponse:
		c.Responses++
		c.blocks.addResponse(r.Conn, c.Responses)
	default:
		c.Commits++
		c.blocks.addCommit(r.Conn, c.filter)
	}
}

// Migrates reports whether a transaction has DDL other than the creation of temporary tables, or of
// objects that exist already.
func (r Request) Migrates() bool {
	return slices.ContainsFunc(r.Statements, func(statement conn.Statement) bool {
		if !statement.IsDDL() {
			return false
		}
		s := sqlscan.Scan(statement.Text)
		isTemporary := s.Is(s.Index("table")-1, "temp", "temporary")
		return !s.Is(0, "create") || !isTemporary && !r.KeptSchema
	})
}

func writesRows(s conn.Statement) bool { return len(sqlscan.Scan(s.Text).Targets) > 0 }

// StopCounting makes all Counts ignore what programs do from now on.
func (f *Faults) StopCounting() { f.counts = nil }

// Truncated reports whether the run had too many statements or commits for Named, Retried and
// Duplicates to consider them all.
func (c *Counts) Truncated() bool {
	return max(len(*c.steps(faultspec.AtStatement)), len(*c.steps(faultspec.AfterCommit))) == txnlog.MaxSteps
}

// Named converts a fault at the N-th counted statement, commit or response into one that finds it by name.
func (c *Counts) Named(f faultspec.Spec) faultspec.Spec {
	if f.Point != faultspec.Immediately && f.Of == "" {
		step, occurrence := c.steps(f.Point).Nth(f.N)
		f.Of, f.N = step.Name, occurrence
		// Whether DDL has an effect is not known before the commit, so only the name can select it.
		f.Filter.WithoutDDL = f.Filter.WithoutDDL && !step.HasDDL
	}
	return f
}

// Retried reports whether the program repeated the statement, or committed the transaction, that a
// fault had interrupted. baseline is from a run without faults.
func (c *Counts) Retried(in *Injection, baseline *Counts) bool {
	point := in.interrupted
	next, counted := in.next[c.log]
	return counted && c.steps(point).Retried(in.step, next.step, point != faultspec.BeforeCommit, *baseline.steps(point))
}

// Reaction returns what the program has sent after a fault at a commit. baseline is from a run without faults.
func (c *Counts) Reaction(in *Injection, baseline *Counts) txnlog.Reaction {
	next, counted := in.next[c.log]
	if !counted || baseline.log == nil {
		return txnlog.Reaction{}
	}
	return c.log.ReactionTo(in.step, next.statement, baseline.log)
}

// Duplicate is a transaction that a program committed again after a fault.
type Duplicate struct {
	Name string // as in outside.FaultSpec.Of
	// Harmful is set if the second commit had the same values, and inserted further rows or
	// applied its change to the same rows again.
	Harmful bool
	// Doubt is set if the duplicate may be harmful, and says why that could not be decided.
	Doubt string
	// Effect describes the second commit, and Timeline lists the statements of both.
	Effect, Timeline string

	found *txnlog.Duplicate
}

// SurplusIn returns the surplus of the same commit among the duplicates against another baseline, or 0.
func (d Duplicate) SurplusIn(others []Duplicate) int {
	for _, other := range others {
		if other.found.First == d.found.First {
			return other.found.Surplus
		}
	}
	return 0
}

// MayRepeat reports whether a part of the name, such as "INSERT t", may have had its effect twice.
func (d Duplicate) MayRepeat(write string) bool { return d.found == nil || d.found.MayRepeat(write) }

// CheckDuplicates is the name of the verdict on transactions that committed twice.
const CheckDuplicates = "duplicates"

// Title returns the text that a verdict shows and that -accept matches.
func (d Duplicate) Title() string { return "committed twice: " + d.Name }

// Summary returns the title, the effect and any doubt on one line.
func (d Duplicate) Summary() string {
	effect := d.Effect
	if d.Doubt != "" {
		effect += "; not judged, since " + d.Doubt
	}
	if d.found != nil && d.found.Acknowledged {
		return d.Title() + ": although the first commit was acknowledged, the second " + effect
	}
	return d.Title() + ": after a lost response, the second commit " + effect
}

// StoredDuplicates reports whether a stored run has failed CheckDuplicates. origin may be nil.
func StoredDuplicates(origin *spec.Origin) bool {
	prefix := run.Signature(run.ExitSafety, CheckDuplicates, "")
	return origin != nil && slices.ContainsFunc(origin.Signatures, func(s string) bool { return strings.HasPrefix(s, prefix) })
}

// JudgeReplay repeats CheckDuplicates on the replay of a run that has failed it. A recording has
// neither the run without faults nor -accept, so the origin selects the transactions that count.
func JudgeReplay(c *Counts, origin *spec.Origin) checker.Verdict {
	for _, d := range c.duplicates(new(txnlog.Log)) {
		if d.Harmful && slices.Contains(origin.Signatures, run.Signature(run.ExitSafety, CheckDuplicates, d.Title())) {
			return checker.Verdict{Check: CheckDuplicates, Valid: checker.Violation, Summary: d.Title(), Details: []string{d.Summary() + "\n" + output.Indent(d.Timeline)}}
		}
	}
	return checker.Verdict{Check: CheckDuplicates, Valid: checker.OK, Summary: "the transaction of the stored failure did not commit twice"}
}

// Duplicates returns the transactions that committed twice. baseline is from a run without faults.
func (c *Counts) Duplicates(baseline *Counts) []Duplicate {
	if c.log == nil || baseline.log == nil {
		return nil
	}
	return c.duplicates(baseline.log)
}

func (c *Counts) duplicates(baseline *txnlog.Log) (all []Duplicate) {
	for _, d := range c.log.Duplicates(baseline) {
		effect := d.Effect.String()
		if !d.SameValues() {
			effect += ", with other times or UUIDs"
		}
		first := "committed, and the response was lost"
		if d.Acknowledged {
			first = "committed"
		}
		timeline := describeCommit(d.First, first) + describeCommit(d.Second, "committed again")
		if d.Ambiguous {
			timeline += "the program also repeats this transaction without faults, so the retry may be a later commit\n"
		}
		all = append(all, Duplicate{Name: d.First.Name, Harmful: d.Harmful, Doubt: d.Doubt, found: &d, Effect: effect, Timeline: timeline})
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

// Holds returns a fault for each place between a read and a write at which a counted connection could
// have been held. They are sorted, so that their order does not depend on the program's timing.
func (c *Counts) Holds() []faultspec.Spec { return c.sortedHolds(true) }

// FurtherHolds is like Holds, for the other steps at which a network or a server can be slow.
func (c *Counts) FurtherHolds() []faultspec.Spec { return c.sortedHolds(false) }

func (c *Counts) sortedHolds(likely bool) (all []faultspec.Spec) {
	for _, place := range c.places.order {
		if c.places.likely[place] == likely {
			all = append(all, faultspec.Spec{Action: faultspec.Hold, Filter: c.filter, Hold: place})
		}
	}
	slices.SortFunc(all, func(a, b faultspec.Spec) int { return cmp.Compare(a.String(), b.String()) })
	return all
}

// places are those at which connections could have been held.
type places struct {
	order  []faultspec.HoldSpec
	likely map[faultspec.HoldSpec]bool // see race.Arrival
}

// countPlace adds a place to the Counts that select its statements.
func (f *Faults) countPlace(place faultspec.HoldSpec, a race.Arrival) {
	for _, c := range f.counts {
		likely, known := c.places.likely[place]
		if known && (likely || !a.Likely) || !faultspec.Selects(c.filter, a.Transaction()) {
			continue
		}
		if !known {
			c.places.order = append(c.places.order, place)
		}
		c.places.likely[place] = a.Likely
	}
}

// Counting reports whether any Counts is being updated.
func (f *Faults) Counting() bool { return len(f.counts) > 0 }

// LogCommit passes a completed commit to the search for duplicates. rows is nil if they are unknown. The
// caller calls acknowledge when the client learns the outcome, and never if the response is lost.
func (f *Faults) LogCommit(r Request, rows map[string]txnlog.Row) (acknowledge func()) {
	commit := &txnlog.Commit{
		Step: f.Namer.Step(r.Statements, r.FoundRows), Client: fmt.Sprintf("c%d", r.Conn), At: time.Duration(f.now()), Rows: rows,
		Statements: slices.DeleteFunc(slices.Clone(r.Statements), func(s conn.Statement) bool { return s.Text == "" }),
	}
	var callbacks []func()
	for _, c := range f.counts {
		callbacks = append(callbacks, c.log.Committed(commit))
	}
	return func() {
		for _, callback := range callbacks {
			callback()
		}
	}
}

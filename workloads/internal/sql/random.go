package sql

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/base/sampling"
	"simulacrum/internal/sqlgen/queries"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// random runs the oracles of package queries on a cluster, while clients change the rows and split
// the ranges. Each comparison runs in one transaction, so its statements see the same rows. A run
// works through several schemas, because many bugs need a particular one.
type random struct {
	*driver.Base
	// regionalPercent is the chance that a cluster with several regions gets a multi-region database.
	regionalPercent int

	language *language
	regions  []string // of the database
	// regionSetup holds the statements that have yet to add the regions.
	regionSetup []string

	schemas     []*generatedSchema // in use, oldest first
	next        *generatedSchema   // being created, or nil
	builder     claim
	comparisons int // started, on all schemas
	timedOut    []timeout
	audited     int // the tables of the last schema that the final audit has checked
	auditor     claim

	findings []finding
	hangs    []string
	failed   bool // a comparison has failed, so the tables must stay as they are
}

// finding is a failed comparison, and where it ran.
type finding struct {
	*queries.Finding
	schema *generatedSchema
	op     *history.Op
	// reduced has shorter statements, or is the same.
	reduced *queries.Finding
}

// Kinds of work besides the comparisons.
const (
	kindChange = "change of random rows"
	kindSplit  = "split of a random table"
)

// The choices of a client. Choice i+firstOracle is the i-th oracle.
const (
	chooseAnyOracle = iota
	chooseChange
	chooseSplit
	chooseStatistics
	firstOracle
)

func newQueries(b *driver.Base) *random { return &random{Base: b, regionalPercent: 90} }

// claim assigns a task to one client at a time. It expires, because clients crash.
type claim struct {
	holder *driver.Client
	until  int64
	// former has handed the task over, and cannot take it before formerUntil.
	former      *driver.Client
	formerUntil int64
}

// take reports whether c holds the claim now. It takes or extends the claim if it can.
func (l *claim) take(c *driver.Client, d time.Duration) bool {
	if l.holder != nil && l.holder != c && c.Now() < l.until || l.former == c && c.Now() < l.formerUntil {
		return false
	}
	l.holder, l.until = c, c.Now()+int64(d)
	return true
}

func (l *claim) release(c *driver.Client) {
	if l.holder == c {
		l.holder = nil
	}
}

// handOver releases the claim, and keeps c from taking it again for a while.
func (l *claim) handOver(c *driver.Client, d time.Duration) {
	l.release(c)
	l.former, l.formerUntil = c, c.Now()+int64(d)
}

// busyComparisons is the number of comparisons after which the clients slow down. Knobs can make a
// run several times longer than its duration, and a new seed finds more than a longer run.
const busyComparisons = 400

// Once runs a comparison, changes rows or ranges, or works on the next schema. It does nothing before
// the first schema exists.
func (w *random) Once(t env.Task, c *driver.Client) driver.Outcome {
	if w.failed || len(w.schemas) == 0 || w.comparisons >= busyComparisons && c.Rand.IntN(20) > 0 {
		return driver.Outcome{}
	}
	s := w.schemas[len(w.schemas)-1]
	if w.comparisons < busyComparisons && s.comparisons >= comparisonsBeforeNext && w.builder.take(c, buildClaim) {
		return driver.Outcome{Err: w.buildStep(t, c)}
	}
	switch choice := w.Choose(c, sampling.Weighted(c.Rand, 170, 26, 3, 1), w.duties()); choice {
	case chooseAnyOracle:
		return w.compare(t, c, s, s.ChooseOracle(c.Rand))
	case chooseChange:
		sql := s.DML(c.Rand)
		return w.CountIfOK(kindChange, w.change(t, c, s, []history.Action{w.tableWrite()}, sql))
	case chooseSplit:
		return w.CountIfOK(kindSplit, w.change(t, c, s, nil, s.Split(c.Rand)))
	case chooseStatistics:
		return w.change(t, c, s, nil, s.Statistics(c.Rand))
	default:
		return w.compare(t, c, s, queries.Oracles()[choice-firstOracle])
	}
}

// change runs a statement that commits by itself, which the comparisons never do.
func (w *random) change(t env.Task, c *driver.Client, s *generatedSchema, writes []history.Action, sql string) driver.Outcome {
	out := w.ExecImplicit(t, c, writes, nil, sql)
	if out.OK() {
		s.changes = append(s.changes, change{sql, out.Op})
	}
	w.noteInterruption(c, s, queries.Statement(sql), out.Op.Call, out)
	return out
}

// noteInterruption claims an excuse for statements that got no answer of their own, and remembers
// them in case a node panicked.
func (w *random) noteInterruption(c *driver.Client, s *generatedSchema, x queries.Comparison, from int64, out driver.Outcome) {
	if out.OK() || statementCode(out.Err) != "" || errors.Is(out.Err, driver.ErrRollback) || out.Op == nil {
		return
	}
	c.TolerateClaim(out.Op, out.Err, excuse.Claim{From: from, NoWait: x.NoWait()})
	w.Interruptions = append(w.Interruptions, driver.Interruption{From: from, To: out.Op.Return, Case: func() repro.Case {
		c := x.PanicCase(s.stateBefore(out.Op))
		c.Gateway = out.Op.Gateway
		return c
	}})
}

// tablesKey stands for all tables in the history.
func tablesKey() string { return driver.SlotPrefix(0) + "generated" }

func (w *random) tableWrite() history.Action {
	return history.Action{F: history.Write, Key: tablesKey(), Arg: history.Int(w.NextValue())}
}

// reduceBudget limits the transactions that shorten the statements of a failed comparison.
const reduceBudget = 120

// compare runs one comparison of an oracle, and reports and reduces its failure.
func (w *random) compare(t env.Task, c *driver.Client, s *generatedSchema, oracle string) driver.Outcome {
	x, err := s.Comparison(c.Rand, oracle)
	if err != nil {
		panic(err) // the name comes from the same package
	}
	s.comparisons++
	w.comparisons++
	o := driver.TxnOptions{Name: oracle}
	// Reads of the past do not conflict with the writers. Reads of the present meet uncertainty
	// and intents.
	if n := len(c.PastTimestamps); !x.Writes && n > 0 && c.Rand.IntN(100) < 65 && s.ready.Less(driver.Timestamp(c.PastTimestamps[n-1])) {
		o.At = driver.Timestamp(c.PastTimestamps[n-1])
	}
	out, found := w.transact(t, c, s, x, o)
	if found != nil {
		first := w.report(s, out, found)
		_, found = x.Reduce(found, reduceBudget, func(x queries.Comparison) (f *queries.Finding) {
			if first == 0 && !c.Done() {
				_, f = w.transact(t, c, s, x, o)
			}
			return f
		})
		w.findings[first].reduced = found
	}
	return out
}

// report records a finding and returns its index.
func (w *random) report(s *generatedSchema, out driver.Outcome, f *queries.Finding) int {
	w.failed, w.findings = true, append(w.findings, finding{f, s, out.Op, f})
	return len(w.findings) - 1
}

// transact runs a comparison in a transaction, and returns its finding if that is certain.
func (w *random) transact(t env.Task, c *driver.Client, s *generatedSchema, x queries.Comparison, o driver.TxnOptions) (driver.Outcome, *queries.Finding) {
	var res queries.Result
	var client *txnClient
	from := c.Now()
	out := w.Transact(t, c, o, func(txn *driver.Transaction) (err error) {
		client = &txnClient{task: t, txn: txn}
		if res, err = x.Run(client); res.Judged {
			txn.Count(x.Oracle)
		}
		if res.Written != "" {
			txn.Op.Actions = append(txn.Op.Actions, w.tableWrite())
		}
		if res.Finding != nil && res.Finding.Internal() {
			return driver.ErrRollback
		}
		return err
	})
	if out.OK() && res.Written != "" && res.Finding == nil {
		s.changes = append(s.changes, change{res.Written, out.Op})
	}
	w.noteInterruption(c, s, x, from, out)
	if client != nil && client.timedOut != nil && len(w.timedOut) < maxTimeouts {
		w.timedOut = append(w.timedOut, *client.timedOut)
	}
	// Reads of the present are consistent only if the transaction commits.
	if res.Finding != nil && (out.OK() || o.At != (driver.Timestamp{}) || res.Finding.Internal()) {
		return out, res.Finding
	}
	return out, nil
}

// ReadBack implements driver.FinalReader. After the last slot, one client audits the tables of
// the last schema and repeats the statements that timed out.
func (w *random) ReadBack(t env.Task, c *driver.Client, slot int) error {
	if slot < w.Slots-1 || w.failed || len(w.schemas) == 0 || !w.auditor.take(c, time.Hour) {
		return nil
	}
	s := w.schemas[len(w.schemas)-1]
	for _, audit := range s.Audits() {
		out, found := w.transact(t, c, s, audit, driver.TxnOptions{Name: audit.Oracle})
		if found != nil {
			w.report(s, out, found)
		} else if out.OK() {
			w.audited++
		}
	}
	for _, x := range slices.Clone(w.timedOut) {
		if x.hangs(t, c, w.Base) {
			w.hangs = append(w.hangs, describeHang(s, x))
			break
		}
	}
	return nil
}

func (w *random) duties() []driver.Requirement {
	all := []driver.Requirement{{Kind: kindChange, Choice: chooseChange}, {Kind: kindSplit, Choice: chooseSplit}}
	for i, name := range queries.Oracles() {
		all = append(all, driver.Requirement{Kind: name, Choice: firstOracle + i})
	}
	return all
}

func (w *random) Wants() []string { return driver.KindsOf(w.duties()) }

func (w *random) Check(*history.History, driver.Context) []checker.Verdict {
	v := checker.Verdict{Check: "queries", Valid: checker.OK}
	w.WrongResults = nil
	for i, f := range w.findings {
		f.Schema = f.schema.stateBefore(f.op)
		f.reduced.Schema = f.Schema
		v.Details = append(v.Details, fmt.Sprintf("op %d of %s at %s: %s", f.op.ID, f.op.Client, f.op.TS, f.reduced))
		if i == 0 {
			v.Ops = []int{f.op.ID}
		}
		// The reduced statements may fail only with the rows and ranges of that moment.
		for _, version := range slices.Compact([]*queries.Finding{f.reduced, f.Finding}) {
			c := version.Case(v.Check)
			c.Gateway, c.Stored = f.op.Gateway, version.Stored()
			w.WrongResults = append(w.WrongResults, c)
		}
	}
	v.Details = append(v.Details, w.hangs...)
	total := 0
	for _, name := range queries.Oracles() {
		total += w.Succeeded[name]
		v.Counts = append(v.Counts, checker.Count{Name: name, N: int64(w.Succeeded[name])})
	}
	v.Counts = append(v.Counts, checker.Count{Name: "schemas", N: int64(len(w.schemas))}, checker.Count{Name: "tables audited at the end", N: int64(w.audited)},
		checker.Count{Name: "timed-out statements repeated", N: int64(len(w.timedOut))})
	v.Summary = fmt.Sprintf("%d comparisons on %s agreed", total, checker.Plural(len(w.schemas), "schema"))
	switch {
	case len(w.findings) > 0:
		v.Valid, v.Summary = checker.Violation, failureSummary(w.findings[0].reduced)
	case len(w.hangs) > 0:
		v.Valid, v.Summary = checker.Violation, "a generated statement failed: "+firstLine(w.hangs[0])
	}
	return []checker.Verdict{v}
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

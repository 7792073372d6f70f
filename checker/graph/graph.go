package graph

import (
	"fmt"
	"slices"
	"sort"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Options tell what is known beside the history.
type Options struct {
	// Universe is what a scan covers that does not say so itself. Nil means every
	// key named by another action.
	Universe []string
	// Initial is the value of a register before the first write; nil means absent.
	Initial func(key string) history.Value
	// Versions are all versions that the database applied, in any order, once for
	// each replica or once. Nil means that nobody collected them.
	Versions []checker.Version
	// SkewExceeded: clocks have left their bounds. Then a read may miss a write
	// that was answered before it began, and such edges are left out.
	SkewExceeded bool
	// NoRealTime and NoSessions leave out those edges altogether.
	NoRealTime, NoSessions bool
	// AllRealTime: real time counts between any two transactions, and not only between
	// those that touch a common key which one of them writes. That makes serializable
	// strict serializable.
	AllRealTime bool
	// Isolation says which cycles are forbidden.
	Isolation Isolation
	// MaxSteps bounds the search for an order of writes that no read shows, counted in
	// edges looked at; 0 means some seconds' worth.
	MaxSteps int64
	// instead: more was asked for, and this is to find out what is violated of it.
	instead bool
	// lenient: unrecorded writes that a recorded value reappears after are left out. See untimely.
	lenient bool
	// unasked: sessions are kept to find an order sooner.
	unasked bool
	// Session names the session of an operation, empty for none; operations of one
	// session follow each other when the first ended before the second began. Nil
	// means one client at one gateway. A gateway that restarts with another clock is
	// another session: its name must say so.
	Session func(op *history.Op) string
	// Imported: the history may lack operations. A value that nobody wrote is then
	// a warning and no violation.
	Imported bool
	// CausalReverse counts the cycles through real time between transactions that
	// share no key. It costs as much again as the check.
	CausalReverse bool
}

// Kind is what makes one transaction come before another.
type Kind uint8

const (
	// WW: both wrote a key, the first the earlier version.
	WW Kind = iota
	// WR: the second read what the first wrote.
	WR
	// RW: the second wrote what the first had not yet seen (an anti-dependency).
	RW
	// Session: one session ran them one after the other.
	Session
	// RealTime: the first was answered before the second began, and they conflict.
	RealTime
	// link goes on from an auxiliary node, and is part of the edge before it.
	link
	kinds
)

var kindNames = [kinds]string{WW: "ww", WR: "wr", RW: "rw", Session: "session", RealTime: "realtime", link: "link"}

// String is the short name: ww, wr, rw, session, realtime.
func (k Kind) String() string {
	if k < kinds {
		return kindNames[k]
	}
	return fmt.Sprintf("kind(%d)", uint8(k))
}

// MarshalText implements encoding.TextMarshaler: a report names kinds.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// Edge says why one transaction comes before another. Transactions are named by
// the ids of their operations.
type Edge struct {
	From, To int
	Kind     Kind
	// Key is where the two meet; empty for a session.
	Key string
	// Via is the transaction whose read shows the order of two writes; -1 when the
	// two say it by themselves, or the stored versions do.
	Via int
	// Text says the same in words.
	Text string
}

// Cycle is a way from a transaction back to itself: the To of each edge is the
// From of the next, and of the last the From of the first.
type Cycle struct {
	Name  string
	Edges []Edge
	// Given are the orders of writes that it assumes. Other cases of the same anomaly
	// show that the opposite is impossible as well.
	Given []Given
}

// Anomaly is one thing found wrong.
type Anomaly struct {
	// Name as Adya or Elle give it: G0, G1a, G-single-realtime, lost-update …
	Name string
	Key  string // empty when there are several
	Ops  []int
	Text string
	// Cycle is nil for what needs none, such as an aborted read.
	Cycle *Cycle
	// Cases are cycles, Cycle the first of them, of which one exists whatever the order of
	// writes was. Nil when Cycle assumes nothing.
	Cases []*Cycle
	// Warning: reported and not failed.
	Warning bool
}

// Result is the verdict with its evidence.
type Result struct {
	Verdict   checker.Verdict
	Anomalies []Anomaly
	// Order is a serial order that explains what every transaction saw, as operation
	// ids: the certificate of a pass. Nil when something was found, and when somebody found
	// a key deleted and neither timestamps nor the store tell by whom. Transactions of
	// unknown outcome that no read saw are left out: they may never have happened.
	Order []int
	// Moments are the certificate of a pass under snapshot isolation, in order.
	Moments []Moment
	// History is what the evidence is about, if that is more than what was given: behind
	// its operations stand those that wrote what nobody in it did.
	History *history.History
	// Initial is what keys held before the first write, by the options or as found out.
	Initial func(key string) history.Value
	// Timeless: the certificate keeps neither real time nor sessions.
	Timeless bool
}

// ListAppend judges transactions of Append and Read on lists. Each element is
// appended to a key once.
func ListAppend(h *history.History, o Options) Result {
	read := func(a *analysis) {
		a.internLists()
		a.collect()
		a.certain()
		a.readLists()
		a.orderLists()
		a.matchPrefixes()
		a.name = a.nameAppend
	}
	a := newAnalysis(h, &o, "list-append")
	read(a)
	a = a.complete(read)
	a.orderedEdges()
	return a.finish()
}

// Registers judges transactions of Write, Read, CAS and Scan on integers. Each
// value is written to a key once.
func Registers(h *history.History, o Options) Result {
	r := o.registers(h)
	if r.Verdict.Valid != checker.Violation || o.Versions != nil || slices.ContainsFunc(r.Anomalies, func(x Anomaly) bool { return !x.Warning && !Timed(x.Name) && x.Cases == nil }) {
		return r
	}
	return o.least(h, r)
}

func registers(h *history.History, o Options) Result {
	read := func(a *analysis) {
		a.internRegisters()
		a.collect()
		a.certain()
		a.readRegisters()
		a.name = a.nameWrite
	}
	a := newAnalysis(h, &o, "rw-register")
	read(a)
	a, loaded := a.begin(read)
	if !loaded {
		a = a.complete(read)
	}
	if o.Versions != nil {
		a.orderRegisters()
		a.orderedEdges()
	} else {
		a.partialEdges()
	}
	return a.finish()
}

// finish adds the edges of time, looks for cycles and gives the verdict.
func (a *analysis) finish() Result {
	a.timeEdges()
	g := a.edges.build(a.n + len(a.hubs))
	c := components(g)
	r := Result{Initial: a.o.Initial}
	if a.supplied > 0 {
		r.History = a.h
	}
	if forbidden := a.forbidden(g, c); forbidden {
		a.explainCycles(g, c)
	} else if a.open() {
		a.choose(g, &r)
	} else if !a.ordered() && !a.violated() {
		a.findInterleavedWrites(g)
	}
	a.result(g, c, &r)
	return r
}

// forbidden: there is a cycle that the isolation does not allow.
func (a *analysis) forbidden(g *csr, c *condensed) bool {
	if c.cyclic == 0 || a.o.Isolation != SnapshotIsolation {
		return c.cyclic > 0
	}
	return components(a.split(g)).cyclic > 0
}

// violated reports whether an anomaly that the isolation forbids has been found.
func (a *analysis) violated() bool {
	return slices.ContainsFunc(a.found, func(x Anomaly) bool { return !x.Warning })
}

// open: the edges alone do not say whether there is an order, or do not give it.
func (a *analysis) open() bool {
	if a.violated() {
		return false
	}
	return a.o.Isolation == SnapshotIsolation || a.o.Isolation == Serializable && a.check != "list-append" && a.o.Versions == nil
}

func (a *analysis) result(g *csr, c *condensed, r *Result) {
	v := checker.Verdict{Check: a.check, Valid: checker.OK}
	r.Anomalies = a.found
	var fs []checker.Finding
	names := map[string]int{}
	var order []string
	for _, x := range a.found {
		if x.Warning {
			v.Remarks.Add(checker.Detail, x.Text)
			continue
		}
		if names[x.Name] == 0 {
			order = append(order, x.Name)
		}
		names[x.Name]++
		fs = append(fs, checker.Finding{When: a.evident(x.Ops), Key: x.Key, Text: x.Text, Ops: x.Ops})
	}
	v.Counts = []checker.Count{{Name: "transactions", N: int64(a.judged())}, {Name: "reads", N: int64(len(a.reads))}, {Name: "writes", N: int64(len(a.writes.txn))},
		{Name: "keys", N: int64(len(a.keys))}}
	for k, name := range []string{"ww edges", "wr edges", "rw edges", "session edges", "real-time edges"} {
		v.Counts = append(v.Counts, checker.Count{Name: name, N: a.edges.count[k]})
	}
	v.Counts = append(v.Counts, checker.Count{Name: "cyclic components", N: int64(c.cyclic)}, checker.Count{Name: "unknown outcomes", N: a.infos})
	if a.o.CausalReverse {
		v.Counts = append(v.Counts, checker.Count{Name: "causal reverse", N: int64(a.causalReverse(g, c))})
	}
	sort.Strings(order)
	for _, name := range order {
		v.Counts = append(v.Counts, checker.Count{Name: name, N: int64(max(names[name], a.times[name]))})
	}
	v.Report(fs)
	figures, first := a.figures(names)
	v.Illustrate(figures)
	a.addAnomalies(&v, figures)
	if first != "" { // what is shown first is told first
		v.Details = slices.Insert(slices.DeleteFunc(v.Details, func(d string) bool { return d == first }), 0, first)
	}
	a.decide(&v, order, g)
	switch {
	case v.Valid != checker.OK:
		r.Order, r.Moments = nil, nil
	case r.Order == nil && r.Moments == nil && !a.anyDelete && a.o.Isolation != SnapshotIsolation:
		r.Order = a.serialOrder(c)
	}
	v.Certificate = r.Order
	r.Verdict = v
}

// decide gives the verdict on what was found, by the names in order.
func (a *analysis) decide(v *checker.Verdict, names []string, g *csr) {
	switch {
	case len(names) > 0:
		v.Valid = checker.Violation
		v.Summary = a.broken(names, g) + ": " + strings.Join(names, ", ")
	case a.undecided != "":
		v.Valid, v.Summary = checker.Unknown, a.undecided
	case len(a.reads) == 0 || len(a.writes.txn) == 0:
		v.Valid = checker.Vacuous
		v.Summary = fmt.Sprintf("nothing to check: %s, %s", checker.Plural(len(a.reads), "read"), checker.Plural(len(a.writes.txn), "write"))
	default:
		v.Summary = fmt.Sprintf("%s have a serial order%s", checker.Plural(a.judged(), "transaction"), a.kept())
		if a.o.Isolation != Serializable {
			v.Summary = fmt.Sprintf("%s satisfy %s%s", checker.Plural(a.judged(), "transaction"), a.o.Isolation, strings.Replace(a.kept(), " that respects", " and", 1))
		}
	}
}

// kept says what the serial order of a pass keeps.
func (a *analysis) kept() string {
	var all []string
	if !a.o.NoSessions && !a.o.unasked {
		all = append(all, "sessions")
	}
	if !a.o.NoRealTime {
		if a.o.AllRealTime {
			all = append(all[:0], "real time")
		} else {
			all = append(all, "real time on common keys")
		}
	}
	if len(all) == 0 {
		return ""
	}
	text := " that respects " + strings.Join(all, " and ")
	if a.o.SkewExceeded && !a.o.NoRealTime {
		text += ", except that reads may be stale"
	}
	return text
}

// onlyAgainst begins the verdict on registers whose cycles all need time.
const onlyAgainst = "consistent except for "

// broken says what does not hold. Where each cycle needs time, and without time there is
// none, the transactions have a serial order, as far as the order of versions is known.
func (a *analysis) broken(names []string, g *csr) string {
	if !slices.ContainsFunc(names, func(name string) bool { return !Timed(name) }) {
		data := g.edges(func(k Kind) bool { return k != Session && k != RealTime })
		if components(data.build(len(g.at)-1)).cyclic == 0 {
			against := "sessions"
			if slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix(name, realTimeSuffix) }) {
				against = "real time"
			}
			if a.ordered() {
				return "serializable, but not consistent with " + against
			}
			return onlyAgainst + against
		}
	}
	if a.o.Isolation != Serializable && !a.o.instead {
		return "violates " + a.o.Isolation.String()
	}
	return "not serializable"
}

// judged counts the transactions that take part in the order.
func (a *analysis) judged() int {
	n := 0
	for _, in := range a.in[:a.n-a.supplied] {
		if in {
			n++
		}
	}
	return n
}

// evident is when the last of some operations had begun, or ended if it did: only
// then could anybody know.
func (a *analysis) evident(ids []int) int64 {
	var at int64
	for _, id := range ids {
		op := a.op(id)
		if op == nil {
			continue
		}
		at = max(at, op.Call)
		if op.Outcome == history.OK {
			at = max(at, op.Return)
		}
	}
	return at
}

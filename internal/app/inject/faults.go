package inject

import (
	"slices"

	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/racesearch"
	"simulacrum/internal/app/txnlog"
	"simulacrum/nemesis/faultspec"
	"simulacrum/sim"
)

// Faults is the state of the faults that depend on what outside programs do.
type Faults struct {
	Namer txnlog.Namer

	now   func() sim.Time
	races *racesearch.Search
	apply func(in *Injection, id uint64)

	all     []*Injection // in the order in which they were requested
	armed   []*Injection // those that wait for their statement or commit
	counts  []*Counts
	traffic *Traffic          // nil unless it is watched
	recent  []loggedStatement // the last statementsBefore statements of all connections
	// collecting are the injected faults whose following statements are still being logged.
	collecting []*Injection
}

// New returns a Faults without any. races may be nil. apply carries out the effects of a fault on
// the database and on other connections; id is the connection that has reached it, or 0.
func New(now func() sim.Time, races *racesearch.Search, apply func(in *Injection, id uint64)) *Faults {
	f := &Faults{now: now, races: races, apply: apply}
	if races != nil {
		races.OnPlace = f.countPlace
	}
	return f
}

// Request is a statement, or the commit of a transaction.
type Request struct {
	Conn       uint64
	Statements []conn.Statement
	IsCommit   bool
	FoundRows  bool // the commit has rows to write
	Wrote      bool // the completed commit has changed a row; only Traffic needs it
	KeptSchema bool // the DDL of the completed commit, if any, is known to have had no effect
}

// requestPoint returns the last point that the request itself has passed when it reaches a point.
func (r Request) requestPoint(point faultspec.Point) faultspec.Point {
	switch {
	case !point.InResponse():
		return point
	case r.IsCommit:
		return faultspec.AfterCommit
	}
	return faultspec.AtStatement
}

// Injections returns all faults, in the order of their requests.
func (f *Faults) Injections() []*Injection { return f.all }

// Armed returns the faults that wait for a statement or commit, with N counted from this moment.
func (f *Faults) Armed() (all []faultspec.Spec) {
	for _, in := range f.armed {
		fault := in.Fault
		fault.N = in.remaining
		all = append(all, fault)
	}
	return all
}

// Arm injects a fault at once, or makes it wait for its statement or commit.
func (f *Faults) Arm(fault faultspec.Spec) {
	in := &Injection{Fault: fault, remaining: fault.N, seen: map[string]int64{}}
	f.all = append(f.all, in)
	if fault.Action == faultspec.Hold {
		if f.races.Active() { // otherwise the fault is reported as never reached
			f.races.Hold(fault, in.recordHold)
		}
		return
	}
	if fault.Point == faultspec.Immediately {
		f.inject(in, Request{})
		return
	}
	if fault.Replaces() {
		f.armed = slices.DeleteFunc(f.armed, func(in *Injection) bool { return in.Fault.Replaces() })
	}
	f.armed = append(f.armed, in)
}

// Heal disarms all faults, and lets connections pass without holds.
func (f *Faults) Heal() {
	f.armed = nil
	if f.races != nil {
		f.races.StopHolding()
	}
}

// BeforeStatement records a statement that is about to run, and returns the action that interrupts it,
// or "". aborted is set if an error has failed the connection's transaction block.
func (f *Faults) BeforeStatement(id uint64, s conn.Statement, aborted bool) faultspec.Action {
	f.log(loggedStatement{f.now(), id, s})
	if s.IsDML() {
		return f.Reach(faultspec.AtStatement, Request{Conn: id, Statements: []conn.Statement{s}})
	}
	for _, c := range f.counts {
		c.blocks.control(id, s, aborted)
	}
	return ""
}

// counts reports whether a step counts towards the fault's N.
func (in *Injection) counts(point faultspec.Point, step txnlog.Step, r Request) bool {
	f := &in.Fault
	return f.Point == point && (f.Of == "" || txnlog.Matches(f.Of, step.Name)) && faultspec.Selects(f.Filter, r.Statements)
}

// MayDuplicate reports whether a commit is about to lose its response, or may repeat or undo an earlier one.
// LogCommit needs the rows of only these.
func (f *Faults) MayDuplicate(r Request) bool {
	if len(f.all) == 0 {
		return false
	}
	step := f.Namer.Step(r.Statements, r.FoundRows)
	isDue := func(in *Injection) bool {
		return in.remaining == 1 && (in.counts(faultspec.AfterCommit, step, r) || in.counts(faultspec.BeforeResponse, step, r))
	}
	return slices.ContainsFunc(f.armed, isDue) || slices.ContainsFunc(f.counts, func(c *Counts) bool { return c.log.NeedsRows(step) })
}

// waitsAt reports whether some fault waits for a point.
func (f *Faults) waitsAt(point faultspec.Point) bool {
	return slices.ContainsFunc(f.armed, func(in *Injection) bool { return in.Fault.Point == point })
}

// Reach counts a visit of a point, and injects the faults that are due. It returns the action
// that interrupts the request, or "" if there is none. If several would, the others wait for the
// next point.
func (f *Faults) Reach(point faultspec.Point, r Request) (interrupt faultspec.Action) {
	if f.traffic != nil {
		f.traffic.add(faultspec.Place{Point: point, Name: f.Namer.Name(r.Statements, r.FoundRows)}, r)
	}
	if len(f.counts) == 0 && !f.waitsAt(point) {
		return ""
	}
	var step txnlog.Step
	if point.InResponse() { // its values are logged with its request
		step.Name = f.Namer.Name(r.Statements, r.FoundRows)
	} else {
		step = f.Namer.Step(r.Statements, r.FoundRows)
	}
	// A commit is reached twice, and counts when it has completed.
	if point != faultspec.BeforeCommit && point != faultspec.BetweenRows {
		for _, n := range f.counts {
			n.add(point, step, r)
		}
	}
	var injected []*Injection
	for _, in := range f.armed {
		if !in.counts(point, step, r) {
			continue
		}
		in.seen[step.Name]++
		if in.remaining > 1 {
			in.remaining--
			continue
		}
		if in.Fault.Action != faultspec.ClusterFault && in.Fault.Action != faultspec.DropIdle {
			if interrupt != "" {
				continue
			}
			interrupt = in.Fault.Action
		}
		in.step = f.Namer.Step(r.Statements, r.FoundRows)
		in.interrupted = r.requestPoint(point)
		in.next = map[*txnlog.Log]position{}
		for _, n := range f.counts {
			in.next[n.log] = position{step: len(*n.steps(in.interrupted)), statement: len(n.log.Statements)}
		}
		f.inject(in, r)
		injected = append(injected, in)
	}
	f.armed = slices.DeleteFunc(f.armed, func(in *Injection) bool { return slices.Contains(injected, in) })
	return interrupt
}

// inject records a fault, also in the logs of all Counts, and applies it.
func (f *Faults) inject(in *Injection, r Request) {
	in.At = f.now()
	in.Effects = 1
	in.before = slices.Clone(f.recent)
	for _, s := range r.Statements {
		in.Statements = append(in.Statements, s.String())
	}
	f.collecting = append(f.collecting, in)
	for _, c := range f.counts {
		c.log.Interrupted()
	}
	f.apply(in, r.Conn)
}

// ForcedError returns the error that an action sends to the client, or nil.
func ForcedError(a faultspec.Action) error {
	switch a {
	case faultspec.SerializationFailure:
		return sqlstate.New(sqlstate.SerializationFailure, "restart transaction: injected serialization failure").
			WithHint("Run the transaction again from its beginning.")
	case faultspec.AmbiguousCommit:
		return sqlstate.New(sqlstate.StatementCompletionUnknown, "result is ambiguous: injected fault").
			WithHint("The transaction may have been committed: check before you run it again.")
	}
	return nil
}

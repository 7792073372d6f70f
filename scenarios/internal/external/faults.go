package external

import (
	"maps"
	"slices"
	"strings"

	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/scenarios/internal/txnlog"
	"simulacrum/scenarios/internal/txnwatch"
	"simulacrum/scenarios/outside"
)

// Commit is a commit of an outside program whose connection was cut.
type Commit struct {
	Conn uint64
	// Done: the commit had taken effect, and its answer was lost. Otherwise it had none.
	Done bool
	// Statements are those of its transaction, with the values of placeholders.
	Statements []string
}

// clientFaults is the state of the faults that depend on what outside programs do.
type clientFaults struct {
	all    []*Injection // in the order in which they were requested
	armed  []*Injection // those that wait for their statement or commit
	counts []*Counts
	namer  txnlog.Namer
	recent []loggedStatement // the last statementsBefore statements of all connections
	// collecting are the injected faults whose following statements are still being logged.
	collecting []*Injection
}

// readyAndIdle is PostgreSQL's ReadyForQuery message outside a transaction.
const readyAndIdle = "Z\x00\x00\x00\x05I"

// Cut is the last commit at which a connection was cut; nil: there was none.
func (v *Visitors) Cut() *Commit { return v.cut }

// Cuts is how many connections were cut at a commit.
func (v *Visitors) Cuts() int { return v.cuts }

// Cutting returns the faults that wait for a statement or commit, or "" if there are none.
func (v *Visitors) Cutting() string {
	var all []string
	for _, in := range v.faults.armed {
		f := in.Fault
		f.N = in.remaining
		all = append(all, f.String())
	}
	return strings.Join(all, "; ")
}

// arm injects a fault now, or makes it wait for its statement or commit.
func (v *Visitors) arm(f outside.FaultSpec) {
	if f.Action == outside.ClusterFault && f.Point == outside.Immediately {
		v.beginClusterFault(f.Plan)
		return
	}
	in := &Injection{Fault: f, remaining: f.N, seen: map[string]int64{}}
	v.faults.all = append(v.faults.all, in)
	if f.Action == outside.Hold {
		if v.run.Races.Active() { // otherwise the fault is reported as never reached
			v.run.Races.Hold(f, in.recordHold)
		}
		return
	}
	if f.Point == outside.Immediately {
		v.inject(in, nil, nil)
		return
	}
	// A cut without a name or a filter replaces the previous one, which recordings rely on.
	plainCut := func(in *Injection) bool {
		return in.Fault.Action == outside.Cut && in.Fault.Of == "" && in.Fault.Filter == outside.Filter{}
	}
	if plainCut(in) {
		v.faults.armed = slices.DeleteFunc(v.faults.armed, plainCut)
	}
	v.faults.armed = append(v.faults.armed, in)
}

func (v *Visitors) beginClusterFault(plan string) {
	if f, err := v.fault(plan); err == nil { // a replay with another topology may lack the target
		v.run.Life.Nemesis.Begin(f)
	}
}

// reach counts a statement or commit, and injects the faults that are due. It returns the action
// that interrupts the request, or "" if there is none. If several would, the others wait for the
// next point.
func (v *Visitors) reach(point outside.Point, c *visitor, statements []conn.Statement) (interrupt outside.Action) {
	if len(v.faults.counts)+len(v.faults.armed) == 0 {
		return ""
	}
	step := v.faults.namer.Step(statements, point != outside.AtStatement && c.follower.FoundRows())
	// A commit is reached twice, and counts when it has completed.
	if point != outside.BeforeCommit {
		for _, n := range v.faults.counts {
			n.add(point, step, statements)
		}
	}
	var injected []*Injection
	for _, in := range v.faults.armed {
		f := &in.Fault
		if f.Point != point || f.Of != "" && !txnlog.Matches(f.Of, step.Name) || !outside.Selects(f.Filter, statements) {
			continue
		}
		in.seen[step.Name]++
		if in.remaining > 1 {
			in.remaining--
			continue
		}
		if f.Action != outside.ClusterFault && f.Action != outside.DropIdle {
			if interrupt != "" {
				continue
			}
			interrupt = f.Action
		}
		// Counts.Retried searches each log from this position on.
		in.step, in.nextStep = step, map[*txnlog.Log]int{}
		for _, n := range v.faults.counts {
			in.nextStep[n.log] = len(*n.steps(point))
		}
		v.inject(in, c, statements)
		injected = append(injected, in)
	}
	v.faults.armed = slices.DeleteFunc(v.faults.armed, func(in *Injection) bool { return slices.Contains(injected, in) })
	return interrupt
}

// inject records a fault and carries out its effects on the cluster and on other connections. c is
// the connection that reached the fault's point, or nil.
func (v *Visitors) inject(in *Injection, c *visitor, statements []conn.Statement) {
	in.At = v.Now()
	in.Effects = 1
	in.before = slices.Clone(v.faults.recent)
	for _, s := range statements {
		in.Statements = append(in.Statements, s.String())
	}
	v.faults.collecting = append(v.faults.collecting, in)
	switch in.Fault.Action {
	case outside.ClusterFault:
		// The fault may crash the gateway whose task is running, so it needs an event of its own.
		v.sim.Schedule(0, "outside: fault", func() {
			if !v.ended {
				v.beginClusterFault(in.Fault.Plan)
			}
		})
	case outside.DropIdle:
		in.Effects = v.dropIdle(c)
	case outside.Cut:
		v.cuts++
		v.cut = &Commit{Conn: c.id, Done: in.Fault.Point == outside.AfterCommit, Statements: in.Statements}
		v.sim.World().Log("the connection c%d is cut, done %t: %s", c.id, v.cut.Done, strings.Join(in.Statements, "; "))
	}
}

// dropIdle closes the idle connections, and the given one, if any, as soon as it is idle. It returns
// their number.
func (v *Visitors) dropIdle(trigger *visitor) (dropped int64) {
	for _, id := range slices.Sorted(maps.Keys(v.conns)) {
		switch c := v.conns[id]; {
		case c == trigger:
			c.dropWhenIdle = true
			dropped++
		case c.idle:
			c.idle = false
			c.in.Push(nil)
			dropped++
		}
	}
	return dropped
}

// InterruptCommit implements txnwatch.ExternalClient.
func (c *visitor) InterruptCommit(done bool, statements []conn.Statement) (cut bool, err error) {
	point := outside.BeforeCommit
	if done {
		point = outside.AfterCommit
	}
	action := c.owner.reach(point, c, statements)
	return action == outside.Cut, forcedError(action)
}

// forcedError returns the error that an action sends to the client, or nil.
func forcedError(a outside.Action) error {
	switch a {
	case outside.SerializationFailure:
		return sqlstate.New(sqlstate.SerializationFailure, "restart transaction: injected serialization failure").
			WithHint("Run the transaction again from its beginning.")
	case outside.AmbiguousCommit:
		return sqlstate.New(sqlstate.StatementCompletionUnknown, "result is ambiguous: injected fault").
			WithHint("The transaction may have been committed: check before you run it again.")
	}
	return nil
}

// injector is the follower of an outside program's connection.
type injector struct {
	*txnwatch.Follower
	visitor *visitor
}

var _ conn.Injector = injector{}

// Defaults implements conn.Injector.
func (i injector) Defaults() [][2]string { return i.visitor.owner.run.Settings }

// BeforeStatement implements conn.Injector.
func (i injector) BeforeStatement(s conn.Statement) error {
	v := i.visitor.owner
	v.faults.log(loggedStatement{v.Now(), i.visitor.id, s})
	if !s.IsDML() {
		return nil
	}
	return forcedError(v.reach(outside.AtStatement, i.visitor, []conn.Statement{s}))
}

// CommitError implements conn.Injector.
func (i injector) CommitError() error { return i.ForcedError() }

// Retrying implements conn.Injector.
func (i injector) Retrying() { i.visitor.retries++ }

package external

import (
	"maps"
	"slices"
	"strings"
	"time"

	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/inject"
	"simulacrum/nemesis/faultspec"
	"simulacrum/scenarios/internal/txnwatch"
	"simulacrum/sim/env"
)

// Commit is a commit of an outside program whose connection was cut.
type Commit struct {
	Conn uint64
	// Done: the commit had taken effect, and its answer was lost. Otherwise it had none.
	Done bool
	// Statements are those of its transaction, with the values of placeholders.
	Statements []string
}

// PostgreSQL's message ReadyForQuery outside a transaction, and in one that has failed.
const readyAndIdle, readyAndAborted = "Z\x00\x00\x00\x05I", "Z\x00\x00\x00\x05E"

// Cut is the last commit at which a connection was cut; nil: there was none.
func (v *Visitors) Cut() *Commit { return v.cut }

// Cuts is how many connections were cut at a commit.
func (v *Visitors) Cuts() int { return v.cuts }

// Cutting returns the faults that wait for a statement or commit, or "" if there are none.
func (v *Visitors) Cutting() string {
	var all []string
	for _, f := range v.faults.Armed() {
		all = append(all, f.String())
	}
	return strings.Join(all, "; ")
}

// Starts returns the faults that have begun, except for holds. The slice is only appended to.
func (v *Visitors) Starts() []inject.Start { return v.starts }

// WatchTraffic starts recording the places that programs reach. It does not affect the run.
func (v *Visitors) WatchTraffic() *inject.Traffic { return v.faults.WatchTraffic() }

// arm injects a fault now, or makes it wait for its point.
func (v *Visitors) arm(f faultspec.Spec) {
	request := v.requested
	v.requested++
	if f.Action == faultspec.ClusterFault && f.Point == faultspec.Immediately {
		v.beginClusterFault(f, request)
		return
	}
	v.requestOf = append(v.requestOf, request)
	v.faults.Arm(f)
}

func (v *Visitors) beginClusterFault(spec faultspec.Spec, request int) {
	if f, err := v.clusterFault(spec); err == nil { // a replay with another topology may lack the target
		v.starts = append(v.starts, inject.Start{Request: request, At: time.Duration(v.Now()), Report: len(v.Faults())})
		v.run.Life.Nemesis.Begin(f)
	}
}

// apply carries out the effects of a fault on the cluster and on connections. id is the connection
// that has reached the fault's point, or 0.
func (v *Visitors) apply(in *inject.Injection, id uint64) {
	request := v.requestOf[slices.Index(v.faults.Injections(), in)]
	if c := v.conns[id]; c != nil {
		c.faults++
		c.delay += in.Fault.For
	}
	switch f := in.Fault; {
	case f.Action == faultspec.ClusterFault:
		// The fault may crash the gateway whose task is running, so it needs an event of its own.
		v.sim.Schedule(0, "outside: fault", func() {
			if !v.ended {
				v.beginClusterFault(f, request)
			}
		})
		return
	case f.Action == faultspec.DropIdle:
		in.Effects = v.dropIdle(v.conns[id])
	case f.Action == faultspec.Cut && f.Point.AtCommit():
		v.cuts++
		v.cut = &Commit{Conn: id, Done: f.Point == faultspec.AfterCommit, Statements: in.Statements}
		v.sim.World().Log("the connection c%d is cut, done %t: %s", id, v.cut.Done, strings.Join(in.Statements, "; "))
	}
	if in.Effects > 0 {
		v.starts = append(v.starts, inject.Start{Request: request, At: time.Duration(in.At), Report: -1})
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
	point := faultspec.BeforeCommit
	if done {
		point = faultspec.AfterCommit
	}
	c.request = c.commitOf(statements)
	action := c.owner.faults.Reach(point, c.request)
	return action == faultspec.Cut, inject.ForcedError(action)
}

func (c *visitor) commitOf(statements []conn.Statement) inject.Request {
	return inject.Request{Conn: c.id, Statements: statements, IsCommit: true, FoundRows: c.follower.FoundRows(), Wrote: c.follower.Wrote(), KeptSchema: c.follower.KeptSchema()}
}

// Count starts counting the statements and commits that pass a filter. It does not affect the run.
func (v *Visitors) Count(filter faultspec.Filter) *inject.Counts { return v.faults.Count(filter) }

// StopCounting makes all Counts ignore what programs do after this call.
func (v *Visitors) StopCounting() { v.faults.StopCounting() }

// Counted implements txnwatch.ExternalClient.
func (c *visitor) Counted() bool { return c.owner.faults.Counting() }

// LogCommit implements txnwatch.ExternalClient. It passes the commit to the search for duplicates.
func (c *visitor) LogCommit(x *txnwatch.Txn, statements []conn.Statement, lost bool) {
	faults := c.owner.faults
	acknowledge := faults.LogCommit(c.commitOf(statements), x.WrittenRows(&faults.Namer))
	if !lost {
		x.OnAnswer(acknowledge)
	}
}

// injector is the follower of an outside program's connection.
type injector struct {
	*txnwatch.Follower
	visitor *visitor
}

var _ conn.Injector = injector{}

// Defaults implements conn.Injector.
func (i injector) Defaults() [][2]string { return i.visitor.owner.run.Settings }

// BeforeStatement implements conn.Injector. A gateway can only fail a statement. For a cut it fails
// this one and all that follow, and respond closes the connection in place of the error.
func (i injector) BeforeStatement(s conn.Statement) error {
	c := i.visitor
	if s.IsDML() {
		c.request = inject.Request{Conn: c.id, Statements: []conn.Statement{s}}
	}
	var action faultspec.Action
	if !c.isCut {
		action = c.owner.faults.BeforeStatement(c.id, s, c.aborted)
		c.isCut = action == faultspec.Cut
	}
	// In an aborted block, a statement either ends that state, or fails and gets a response of its own.
	c.aborted = false
	if c.isCut {
		return sqlstate.New(sqlstate.ConnectionException, "the connection is cut")
	}
	return inject.ForcedError(action)
}

// StartStatement implements conn.Scheduler. It follows BeforeStatement, which cannot wait.
func (i injector) StartStatement(t env.Task, s conn.Statement, session conn.SessionInfo) error {
	if err := i.visitor.awaitDelay(t); err != nil {
		return err
	}
	return i.Follower.StartStatement(t, s, session)
}

// CommitError implements conn.Injector.
func (i injector) CommitError() error { return i.ForcedError() }

// Retrying implements conn.Injector.
func (i injector) Retrying() { i.visitor.retries++ }

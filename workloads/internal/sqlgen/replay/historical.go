package replay

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"simulacrum/internal/excuse"
	"simulacrum/workloads/internal/sqlgen/serial"
)

// snapshot is a transaction that has committed, and the queries that it ran.
type snapshot struct {
	source  *attempt
	queries []serial.Statement
}

// remember keeps the snapshot of an acknowledged transaction until it is well past the GC TTL.
func (c *client) remember(a *attempt) {
	s := snapshot{source: a}
	for _, step := range a.Steps {
		if !step.Writes && !step.Physical {
			s.queries = append(s.queries, step.Statement)
		}
	}
	if c.last = s; len(s.queries) > 0 {
		oldest := c.Now() - int64(c.db.GCTTL(c.Client))*5/4
		c.snapshots = append(slices.DeleteFunc(c.snapshots, func(s snapshot) bool { return s.source.Invoked < oldest }), s)
	}
}

// historicalRead runs new queries at the client's last commit, or repeats earlier queries at their
// own timestamp. Their tables, columns and indexes may have been dropped since.
func (c *client) historicalRead(a *attempt) {
	s := c.last
	if len(c.snapshots) > 0 && c.chance(65) {
		s = c.snapshots[c.Rand.IntN(len(c.snapshots))]
	} else {
		s.queries = []serial.Statement{c.read(), c.read()}
	}
	if s.source == nil {
		c.singleStatement(a)
		return
	}
	a.beginAsOf(s.source)
	for _, q := range s.queries[:min(len(s.queries), 3)] {
		q.Tolerated = append(slices.Clip(q.Tolerated), "25006") // a snapshot cannot lock rows, but the reference can
		a.run(q, protected)
	}
	a.commit()
}

// beginAsOf starts a historical transaction at the commit timestamp of another.
func (a *attempt) beginAsOf(source *attempt) {
	a.Historical, a.snapshotTaken, a.source = true, source.Invoked, source
	a.control(fmt.Sprintf("BEGIN AS OF SYSTEM TIME %d.%010d", source.Commit.Wall, source.Commit.Logical))
}

// checkExpired reports a statement whose snapshot was collected before the GC TTL had passed.
func (a *attempt) checkExpired(sql string, got *serial.Result) {
	c := a.client
	d := excuse.Difference{SnapshotAge: time.Duration(c.Now() - cmp.Or(a.snapshotTaken, a.Invoked)), GCTTL: c.db.GCTTL(c.Client)}
	if !c.Excuses.Allows(d, excuse.ExpiredSnapshot) {
		c.collectedEarly = append(c.collectedEarly, &serial.Mismatch{Txn: a.Txn, Statement: &serial.Statement{SQL: sql}, Got: got,
			Problem: fmt.Sprintf("could not read data that was %v old, within the GC TTL of %v", d.SnapshotAge.Round(time.Millisecond), d.GCTTL)})
	}
}

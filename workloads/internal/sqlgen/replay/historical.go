package replay

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/checker/history"
	"simulacrum/workloads/internal/sqlgen/serial"
)

// snapshot is the timestamp of a commit, and the queries that its transaction ran.
type snapshot struct {
	at      history.Timestamp
	invoked int64
	queries []serial.Statement
}

// remember keeps the snapshot of an acknowledged transaction until it is well past the GC TTL.
func (c *client) remember(a *attempt) {
	s := snapshot{at: a.Commit, invoked: a.Invoked}
	for _, step := range a.Steps {
		if !step.Writes && !step.Physical {
			s.queries = append(s.queries, step.Statement)
		}
	}
	if c.last = s; len(s.queries) > 0 {
		oldest := c.Now() - int64(c.db.GCTTL(c.Client))*5/4
		c.snapshots = append(slices.DeleteFunc(c.snapshots, func(s snapshot) bool { return s.invoked < oldest }), s)
	}
}

// ttlMargin covers the clock offsets between a transaction's gateway and the node that collects garbage.
const ttlMargin = 2 * time.Second

// historicalRead runs new queries at the client's last commit, or repeats earlier queries at their
// own timestamp. Their tables, columns and indexes may have been dropped since.
func (c *client) historicalRead(a *attempt) {
	s := c.last
	if len(c.snapshots) > 0 && c.chance(65) {
		s = c.snapshots[c.Rand.IntN(len(c.snapshots))]
	} else {
		s.queries = []serial.Statement{c.read(), c.read()}
	}
	if s.at.IsZero() {
		c.singleStatement(a)
		return
	}
	a.Historical = true
	begin := fmt.Sprintf("BEGIN AS OF SYSTEM TIME %d.%010d", s.at.Wall, s.at.Logical)
	a.control(begin)
	for _, q := range s.queries[:min(len(s.queries), 3)] {
		q.Tolerated = append(slices.Clip(q.Tolerated), "25006") // a snapshot cannot lock rows, but the reference can
		a.run(q, protected)
	}
	a.commit()
	if age := time.Duration(c.Now() - s.invoked); a.err != nil && belowGCThreshold(a.err) && age+ttlMargin < c.db.GCTTL(c.Client) {
		c.collectedEarly = append(c.collectedEarly, &serial.Mismatch{Txn: a.Txn, Statement: &serial.Statement{SQL: begin}, Got: a.err,
			Problem: fmt.Sprintf("could not read data that was %v old, within the GC TTL of %v", age.Round(time.Millisecond), c.db.GCTTL(c.Client))})
	}
}

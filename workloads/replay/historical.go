package replay

import (
	"fmt"
	"slices"

	"simulacrum/internal/sqlgen/serial"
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
	a.Historical, a.source = true, source
	a.control(fmt.Sprintf("BEGIN AS OF SYSTEM TIME %d.%010d", source.Commit.Wall, source.Commit.Logical))
}

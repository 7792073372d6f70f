package inject

import (
	"slices"

	"simulacrum/db/sql/conn"
	"simulacrum/internal/app/sqlscan"
	"simulacrum/internal/app/txnlog"
	"simulacrum/nemesis/faultspec"
)

// blocks follows the transaction blocks of a run. A driver can mishandle a block in two ways that no
// fault at a commit provokes: it reconnects in the middle, or it commits after an error.
type blocks struct {
	latest map[uint64]*block // by connection

	cuts []faultspec.Spec
	// tried has the names of each statement in cuts and of its predecessor. A transfer may update both
	// accounts with one statement, and only a cut at the second loses half of it.
	tried map[[2]string]bool
	// rolledBack has the last statement of each block with writes whose COMMIT was answered with ROLLBACK.
	rolledBack []blockStatement
}

// block is the part of a connection from a BEGIN on.
type block struct {
	statements     []blockStatement
	ended, chained bool // the client has sent COMMIT or ROLLBACK, and with AND CHAIN
}

// blockStatement is a query or a change of rows within a block.
type blockStatement struct {
	text string
	step txnlog.Step
	next int // the index of the following step in the log
	// The numbers of the statement and of its response among the eligible ones, or 0.
	number, response int64
}

// control records a statement that is no query or change of rows. aborted is set if an error has
// failed the connection's block.
func (b *blocks) control(id uint64, statement conn.Statement, aborted bool) {
	s, x := sqlscan.Scan(statement.Text), b.latest[id]
	switch {
	case s.Kind == sqlscan.Begin && (x == nil || x.ended):
		b.latest[id] = new(block)
	case x == nil || x.ended:
		b.open(id)
	case s.Kind == sqlscan.Commit, s.Kind == sqlscan.Rollback:
		if s.Kind == sqlscan.Commit && aborted && slices.ContainsFunc(x.statements, blockStatement.mayWrite) {
			b.rolledBack = append(b.rolledBack, x.statements[len(x.statements)-1])
		}
		x.ended = true
		x.chained = s.Is(s.Index("chain")-1, "and")
	}
}

func (s blockStatement) mayWrite() bool {
	scanned := sqlscan.Scan(s.text)
	return scanned.Writes || slices.ContainsFunc(scanned.Calls, sqlscan.MayBeUserFunction)
}

// open returns the block to which a connection's next statement belongs, or nil. An ended block is
// kept until then, because its commit is reported after the statement COMMIT.
func (b *blocks) open(id uint64) *block {
	switch x := b.latest[id]; {
	case x == nil || !x.ended:
	case x.chained:
		b.latest[id] = new(block)
	default:
		delete(b.latest, id)
	}
	return b.latest[id]
}

func (b *blocks) addStatement(id uint64, s blockStatement) {
	if x := b.open(id); x != nil {
		x.statements = append(x.statements, s)
	}
}

// addResponse records the number of the response to a connection's last statement.
func (b *blocks) addResponse(id uint64, number int64) {
	if x := b.latest[id]; x != nil && !x.ended && len(x.statements) > 0 {
		x.statements[len(x.statements)-1].response = number
	}
}

// addCommit adds the cuts for a block whose commit is eligible for faults. It skips the statements
// without a response of their own: to the client, a cut there is one before the commit.
func (b *blocks) addCommit(id uint64, filter faultspec.Filter) {
	x := b.latest[id]
	if x == nil {
		return
	}
	var pair [2]string
	for _, s := range x.statements {
		pair = [2]string{pair[1], s.step.Name}
		if s.number == 0 || s.response == 0 || b.tried[pair] {
			continue
		}
		b.tried[pair] = true
		b.cuts = append(b.cuts,
			faultspec.Spec{Action: faultspec.Cut, Point: faultspec.AtStatement, N: s.number, Filter: filter},
			faultspec.Spec{Action: faultspec.Cut, Point: faultspec.BeforeResponse, N: s.response, Filter: filter})
	}
}

// StatementCuts returns a cut before and one after the statements of the blocks that have committed.
// Of the statements with the same text and the same predecessor, it has only the first.
func (c *Counts) StatementCuts() []faultspec.Spec {
	if c.blocks == nil {
		return nil
	}
	return c.blocks.cuts
}

// Swallowed returns the name of a statement whose error the program has ignored, or "". The program
// then sent COMMIT, was answered with ROLLBACK, and did not try again. It does not count if the same
// happens in baseline, which is from a run without faults.
func (c *Counts) Swallowed(baseline *Counts) string {
	if c.blocks == nil || baseline.blocks == nil {
		return ""
	}
	expected := map[string]int{}
	for _, s := range baseline.blocks.rolledBack {
		expected[s.step.Name]++
	}
	for _, s := range c.blocks.rolledBack {
		expected[s.step.Name]--
		if expected[s.step.Name] < 0 && !c.log.Statements.Retried(s.step, s.next, true, baseline.log.Statements) {
			return s.step.Name
		}
	}
	return ""
}

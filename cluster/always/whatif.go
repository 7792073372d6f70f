package always

import (
	"fmt"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// WhatIf asks whether a query on a snapshot would have returned other rows with the writes of one
// later commit.
type WhatIf struct {
	Query            string
	Args             []types.Datum
	Types            []*types.Type // of Args
	Settings         [][2]string
	Snapshot, Commit hlc.Timestamp

	// Changed is the answer. Answered is not set if the query fails, for example because it writes,
	// or if the questions together exceed Limit.
	Changed, Answered bool
	// Before and After are the rows of both results, if those differ and have at most 100 rows.
	Before, After [][]string
}

// maxKeptRows limits the memory of an answer, since a run has thousands of questions.
const maxKeptRows = 100

// Answer evaluates the questions.
func (r *Record) Answer(questions []*WhatIf) error {
	if len(questions) == 0 || r.err != nil {
		return r.err
	}
	c := &check{store: newStore(r), clock: r.ClientClock, commits: r.commits(), limit: Limit}
	questions = slices.SortedStableFunc(slices.Values(questions), func(a, b *WhatIf) int { return a.Snapshot.Compare(b.Snapshot) })
	return c.withServer(func(t env.Task, server *conn.Server) error {
		later := c.commits
		for _, q := range questions {
			for ; len(later) > 0 && later[0].Timestamp.LessEq(q.Snapshot); later = later[1:] {
				c.apply(later[0])
			}
			i, found := slices.BinarySearchFunc(later, q.Commit, func(c *Commit, ts hlc.Timestamp) int { return c.Timestamp.Compare(ts) })
			if found {
				c.answer(t, server, q, later[i])
			}
			if t.Err() != nil {
				return fmt.Errorf("the limit of %v of processor time was reached", c.limit)
			}
		}
		return nil
	})
}

// answer evaluates a question without and with the commit, and leaves the rows as they were.
func (s *store) answer(t env.Task, server *conn.Server, q *WhatIf, commit *Commit) {
	session, err := server.Open(t, conn.Options{Settings: q.Settings})
	if err != nil {
		return
	}
	defer session.Close(t)
	var without, with client.Result
	if s.at = q.Snapshot; session.Prepare(t, "q", q.Query, q.Types) != nil || session.Run(t, "q", q.Args, &without) != nil {
		return
	}
	s.apply(&Commit{Timestamp: q.Snapshot, writes: commit.writes}) // now() must not change
	q.Answered = session.Run(t, "q", q.Args, &with) == nil
	before, after := without.Texts(), with.Texts()
	q.Changed = q.Answered && !slices.EqualFunc(before, after, slices.Equal)
	if q.Changed && max(len(before), len(after)) <= maxKeptRows {
		q.Before, q.After = before, after
	}
	s.undo(commit)
}

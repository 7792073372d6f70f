package always

import (
	"fmt"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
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
}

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
	q.Changed = q.Answered && !slices.EqualFunc(without.Texts(), with.Texts(), slices.Equal)
	for i, old := range s.old {
		if old.Key != nil {
			s.rows.Set(old)
		} else {
			s.rows.Delete(kv.KeyValue{Key: commit.writes[i].key})
		}
	}
}

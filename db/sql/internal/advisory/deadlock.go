package advisory

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// deadlockInterval is the time between two searches for a deadlock. It is the default of
// PostgreSQL's deadlock_timeout.
const deadlockInterval = time.Second

// edge means that one session waits for another.
type edge struct {
	from, to *request
	queue    *queue // nil if from waits for a row lock
}

func (e edge) String() string {
	what := "a row lock"
	if e.queue != nil {
		what = fmt.Sprintf("%s on %s %s", e.from.Mode, e.queue.Key.Kind, e.queue.Key)
	}
	return fmt.Sprintf("Process %d waits for %s; blocked by process %d.", e.from.PID, what, e.to.PID)
}

// waitsFor returns the edges of the waits-for graph by session. It omits the waits that began after
// that of newest, so that exactly one session in a cycle finds it.
func waitsFor(all []*queue, newest *request, holdersOnly bool) map[owner][]edge {
	byTxn := map[kv.TxnID]*request{}
	for _, q := range all {
		for _, r := range q.Requests {
			if r.Txn != (kv.TxnID{}) {
				byTxn[r.Txn] = r
			}
		}
	}
	graph := map[owner][]edge{}
	for _, q := range all {
		for _, r := range q.Requests {
			if r.Granted || r.Pending || newest != nil && (newest.Created.Less(r.Created) || newest.Created == r.Created && newest.PID < r.PID) {
				continue
			}
			for _, b := range q.blockers(r, holdersOnly) {
				graph[r.Owner] = append(graph[r.Owner], edge{r, b, q})
			}
			for _, id := range r.Blocks {
				if blocked := byTxn[id]; blocked != nil && blocked.Owner != r.Owner {
					graph[blocked.Owner] = append(graph[blocked.Owner], edge{from: blocked, to: r})
				}
			}
		}
	}
	return graph
}

// findCycle returns a path from a session back to itself, or nil.
func findCycle(graph map[owner][]edge, start owner) []edge {
	visited := map[owner]bool{}
	var search func(owner) []edge
	search = func(o owner) []edge {
		visited[o] = true
		for _, e := range graph[o] {
			if e.to.Owner == start {
				return []edge{e}
			}
			if !visited[e.to.Owner] {
				if rest := search(e.to.Owner); rest != nil {
					return append([]edge{e}, rest...)
				}
			}
		}
		return nil
	}
	return search(start)
}

func deadlockError(cycle []edge) error {
	var lines []string
	for _, e := range cycle {
		lines = append(lines, e.String())
	}
	return sqlstate.New(sqlstate.DeadlockDetected, "deadlock detected").WithDetail("%s", strings.Join(lines, "\n"))
}

// searchesFirst reports whether r is the first request of a cycle to search after the cycle has
// formed. That is the victim in PostgreSQL, where each waiter searches once.
func searchesFirst(r *request, cycle []edge) bool {
	var formed hlc.Timestamp
	for _, e := range cycle {
		formed = formed.Forward(e.from.Created)
	}
	return formed.LessEq(r.Search) && !slices.ContainsFunc(cycle, func(e edge) bool {
		return e.queue != nil && formed.LessEq(e.from.Search) && e.from.Search.Less(r.Search)
	})
}

// resolveDeadlock returns 40P01 if the waiting request of l is the victim of a deadlock. Searches
// after the first choose the newest request, which resolves the cycles that a row lock has closed.
// A cycle that depends on the order of a queue is resolved by changing that order.
func (s *Session) resolveDeadlock(t env.Task, l *lock, r *request, first bool) error {
	if blocks := s.blockedTxns(t); !slices.Equal(blocks, r.Blocks) {
		if err := s.updateRequest(t, l, func(_ *queue, r *request) { r.Blocks = blocks }); err != nil {
			return err
		}
	}
	all, err := s.m.readQueues(t, prefix())
	if err != nil {
		return err
	}
	if cycle := findCycle(waitsFor(all, nil, true), s.owner); cycle != nil {
		if first && searchesFirst(r, cycle) || !first && findCycle(waitsFor(all, r, true), s.owner) != nil {
			return deadlockError(cycle)
		}
		return nil
	}
	cycle := findCycle(waitsFor(all, nil, false), s.owner)
	if cycle == nil || mayHaveVictim(all, cycle, s.m.cfg.Clock.Now()) {
		return nil
	}
	for _, e := range slices.Backward(cycle) {
		if e.queue != nil && !e.to.Granted && reversalResolves(all, e, s.owner) {
			_, err := s.m.update(t, e.queue.Key, func(q *queue) {
				if from, to := q.find(e.from.Owner, e.from.Sequence), q.find(e.to.Owner, e.to.Sequence); from != nil && to != nil {
					q.moveAhead(from, to)
				}
			})
			return err
		}
	}
	return s.updateRequest(t, l, func(q *queue, r *request) { r.Granted = r.Granted || len(q.blockers(r, true)) == 0 })
}

// mayHaveVictim reports whether a session of a cycle is also in a deadlock that no order of queues
// resolves, or may turn out to be: waits for its row locks are stored only after a delay. The victim's
// failure can end both cycles, so PostgreSQL leaves the queues alone.
func mayHaveVictim(all []*queue, cycle []edge, now hlc.Timestamp) bool {
	holders := waitsFor(all, nil, true)
	return slices.ContainsFunc(cycle, func(e edge) bool {
		return len(e.from.Blocks) > 0 && now.Less(e.from.Created.Add(2*deadlockInterval)) || findCycle(holders, e.from.Owner) != nil
	})
}

// reversalResolves reports whether no cycle remains if the waiter of an edge goes ahead of the
// request behind which it is queued.
func reversalResolves(all []*queue, e edge, searcher owner) bool {
	before := slices.Clone(e.queue.Requests)
	defer func() { e.queue.Requests = before }()
	e.queue.moveAhead(e.from, e.to)
	graph := waitsFor(all, nil, false)
	return findCycle(graph, searcher) == nil && findCycle(graph, e.from.Owner) == nil
}

// blockedTxns returns the transactions that wait, directly or not, for row locks of the session.
func (s *Session) blockedTxns(t env.Task) []kv.TxnID {
	txn := s.client.RunningTxn()
	if txn == nil || !txn.IsLocking() {
		return nil
	}
	br, err := s.m.cfg.DB.Batch(t, kv.Header{}, &kv.QueryTxnRequest{Key: txn.Key, Txn: txn.TxnMeta})
	if err != nil {
		return nil // the next search asks again
	}
	return br.Responses[0].(*kv.QueryTxnResponse).Waiting
}

// watch starts watchStatements unless it is running.
func (s *Session) watch() {
	if !s.watching {
		s.watching = true
		s.m.cfg.Env.Go("sql: advisory lock holder", s.watchStatements)
	}
}

// watchStatements runs while the session has stored locks. If it finds the same transaction running twice
// in a row, that may be waiting for a row lock, so it stores the ID for other sessions' searches.
func (s *Session) watchStatements(t env.Task) {
	defer func() { s.watching = false }()
	var previous kv.TxnID
	for t.Sleep(deadlockInterval/2) == nil && slices.ContainsFunc(s.locks, func(l *lock) bool { return l.place != local }) {
		txn := s.client.RunningTxn()
		if txn == nil {
			previous = kv.TxnID{}
			continue
		}
		id := txn.ID
		i := slices.IndexFunc(s.locks, func(l *lock) bool { return l.granted && l.place == stored })
		if id == previous && i >= 0 && s.locks[i].published != id {
			l := s.locks[i]
			if s.updateRequest(t, l, func(_ *queue, r *request) { r.Txn = id }) == nil {
				l.published = id
			}
		}
		previous = id
	}
}

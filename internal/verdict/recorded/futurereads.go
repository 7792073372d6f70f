package recorded

import (
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/checker/origin"
)

// sourcedRead is a read whose value only one operation can have written.
type sourcedRead struct {
	origin.Value
	reader, writer *history.Op
}

// replayedSession is the progress of one client in futureReadCycle.
type replayedSession struct {
	ops   []*history.Op // the first has begun, and the earlier ones were removed
	reads []sourcedRead // those whose writers may not have begun, in order
}

// futureReadCycle returns a finding if every interleaving of the sessions has a read that ends before
// the write of its value begins.
//
// It runs each session as far as possible: an operation returns once the writers of its reads have
// begun. If sessions remain, they wait for each other in a cycle.
func futureReadCycle(h *history.History, initial *history.Value) []checker.Finding {
	sessions, byClient := replayedSessions(h, initial)
	begun := map[*history.Op]bool{}
	waiting := map[*history.Op][]*replayedSession{} // by the writer that they wait for
	for ready := slices.Clone(sessions); len(ready) > 0; ready = ready[1:] {
		for s := ready[0]; len(s.ops) > 0; s.ops = s.ops[1:] {
			op := s.ops[0]
			begun[op] = true
			ready = append(ready, waiting[op]...)
			delete(waiting, op)
			for len(s.reads) > 0 && begun[s.reads[0].writer] {
				s.reads = s.reads[1:]
			}
			if len(s.reads) > 0 && s.reads[0].reader == op {
				waiting[s.reads[0].writer] = append(waiting[s.reads[0].writer], s)
				break
			}
		}
	}
	stuck := slices.IndexFunc(sessions, func(s *replayedSession) bool { return len(s.ops) > 0 })
	if stuck < 0 {
		return nil
	}
	var path []sourcedRead
	visited := map[*replayedSession]int{}
	for s := sessions[stuck]; ; s = byClient[s.reads[0].writer.Client] {
		if start, ok := visited[s]; ok {
			return []checker.Finding{describeFutureReads(path[start:])}
		}
		visited[s] = len(path)
		path = append(path, s.reads[0])
	}
}

// replayedSessions returns the sessions of a history, in order of appearance and by client.
func replayedSessions(h *history.History, initial *history.Value) (all []*replayedSession, byClient map[string]*replayedSession) {
	byClient = map[string]*replayedSession{}
	writes := map[origin.Value]int{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if byClient[op.Client] == nil {
			byClient[op.Client] = &replayedSession{}
			all = append(all, byClient[op.Client])
		}
		byClient[op.Client].ops = append(byClient[op.Client].ops, op)
		for _, a := range op.Actions {
			if a.F.Writes() && op.Outcome != history.Fail {
				for _, n := range elementsOf(a.Arg) {
					writes[origin.Value{Key: a.Key, N: n}]++
				}
			}
		}
	}
	sources := originsOf(h)
	sources.eachRead(func(op *history.Op, key string, values []int64) {
		for _, n := range values {
			v := origin.Value{Key: key, N: n}
			isInitial := initial != nil && initial.Equal(history.Int(n))
			if writes[v] == 1 && !sources.open[key] && !isInitial {
				s := byClient[op.Client]
				s.reads = append(s.reads, sourcedRead{v, op, sources.writers[v]})
			}
		}
	})
	return all, byClient
}

// describeFutureReads returns the finding for a cycle. The writer of each read follows the next read
// in its session.
func describeFutureReads(cycle []sourcedRead) checker.Finding {
	text := "in every interleaving of the sessions, a value is read before its write begins."
	var ops []*history.Op
	for i, r := range cycle {
		next := cycle[(i+1)%len(cycle)].reader
		text += fmt.Sprintf("\n  op %d read %d from %s; op %d wrote it, which %s ran after op %d", r.reader.ID, r.N, r.Key, r.writer.ID, next.Client, next.ID)
		ops = append(ops, r.reader, r.writer)
	}
	return finding(cycle[0].Key, text, ops...)
}

package recorded

import (
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Kafka's transactions are atomic, and a poll sees only those that have committed. They are not isolated:
// the sends of two transactions may interleave. So only cycles of polls are anomalies, as in Jepsen.

// senderOf returns the operation that has sent a message, or nil if several may have.
func (l *logs) senderOf(e logEntry) *history.Op {
	if all := l.sends[element{e.key, e.message}]; len(all) == 1 {
		return all[0]
	}
	return nil
}

// eachPolled calls visit for each polled message whose sender is known.
func (l *logs) eachPolled(h *history.History, visit func(e logEntry, sender *history.Op)) {
	for i := range h.Ops {
		for _, a := range h.Ops[i].Actions {
			for _, e := range entriesOf(&h.Ops[i], a) {
				if sender := l.senderOf(e); sender != nil && a.F == history.Scan {
					visit(e, sender)
				}
			}
		}
	}
}

// checkAtomicity checks the transactions of unknown outcome. One polled message shows that such a
// transaction has committed, and the others are then owed as if they were acknowledged. It returns those
// that may still lie behind the last poll.
func (l *logs) checkAtomicity(h *history.History) (unobserved []checker.Finding) {
	polled := map[element]bool{}        // by key and message
	proof := map[*history.Op]logEntry{} // the first poll of a message of the operation
	latestSend := map[string]logEntry{} // by key, the polled message whose send began last
	l.eachPolled(h, func(e logEntry, sender *history.Op) {
		polled[element{e.key, e.message}] = true
		if first, ok := proof[sender]; !ok || e.op.Return < first.op.Return {
			proof[sender] = e
		}
		if last, ok := latestSend[e.key]; !ok || l.senderOf(last).Call < sender.Call {
			latestSend[e.key] = e
		}
	})
	for i := range h.Ops {
		op := &h.Ops[i]
		seen, committed := proof[op]
		if op.Outcome != history.Info || !committed {
			continue
		}
		for _, a := range op.Actions {
			message, _ := a.Arg.Int()
			if a.F != history.Append || polled[element{a.Key, message}] || len(l.sends[element{a.Key, message}]) > 1 {
				continue
			}
			torn := fmt.Sprintf("a poll returned %d of a transaction, but none returned its message %d", seen.message, message)
			offset, assigned := a.Result.Int()
			furthest, anyPolled := l.furthest[a.Key]
			switch later, ok := latestSend[a.Key]; {
			case assigned && anyPolled && furthest.offset > offset:
				l.report(a.Key, "torn transaction: %s at offset %d, although one returned offset %d.", []*history.Op{furthest.op, seen.op, op}, torn, offset, furthest.offset)
			case ok && l.senderOf(later).Call > seen.op.Return:
				l.report(a.Key, "torn transaction: %s, although one returned %d, which was sent after the commit.", []*history.Op{later.op, l.senderOf(later), seen.op, op}, torn, later.message)
			default:
				unobserved = append(unobserved, finding(a.Key, torn+".", seen.op, op))
			}
		}
	}
	return unobserved
}

// checkCycles reports the first cycle of transactions in which each has polled a message of the next (G1c).
func (l *logs) checkCycles(h *history.History) {
	reads := map[*history.Op][]logEntry{}
	l.eachPolled(h, func(e logEntry, _ *history.Op) { reads[e.op] = append(reads[e.op], e) })
	const onPath, done = 1, 2
	state := map[*history.Op]int{}
	for i := range h.Ops {
		for path := []*history.Op{&h.Ops[i]}; len(path) > 0; {
			op := path[len(path)-1]
			if len(reads[op]) == 0 {
				state[op], path = done, path[:len(path)-1]
				continue
			}
			e := reads[op][0]
			state[op], reads[op] = onPath, reads[op][1:]
			switch sender := l.senderOf(e); state[sender] {
			case onPath:
				cycle := slices.Clone(path[slices.Index(path, sender):])
				l.report(e.key, "G1c: each of these transactions polled a message of the next before that had committed, the last %d of the first.", cycle, e.message)
				return
			case 0:
				path = append(path, sender)
			}
		}
	}
}

package excuse

import (
	"slices"

	"simulacrum/checker/history"
)

// Mode is how a request uses a key.
type Mode uint8

// A Read holds no lock, but may wait for an Exclusive one.
const (
	Read Mode = iota
	Shared
	Exclusive
)

// Lock is the use of a key, or of the span from Key to End.
type Lock struct {
	Key, End string
	Mode     Mode
	// Row is the printed key of a row lock, such as /jobs/primary/1.
	Row string
}

func (a Lock) contains(key string) bool { return key == a.Key || a.Key < key && key < a.End }

// blocks reports whether a request for b may have to wait for a.
func (a Lock) blocks(b Lock) bool {
	return a.Mode != Read && max(a.Mode, b.Mode) == Exclusive && (a.contains(b.Key) || b.contains(a.Key))
}

// Txn records which locks a transaction has requested and when, without asking the database who
// holds them. A request counts from its sending, since a place in a queue blocks others too. A nil
// *Txn records nothing.
type Txn struct {
	requests []request
	ended    int64
}

type request struct {
	locks          []Lock
	sent, answered int64
	refused        bool // it has failed because of a lock
}

// Begin starts the record of a transaction.
func (l *Ledger) Begin() *Txn {
	if l == nil {
		return nil
	}
	x := &Txn{ended: history.Never}
	l.txns = append(l.txns, x)
	return x
}

// Request records that the transaction sends a request.
func (x *Txn) Request(now int64, locks ...Lock) {
	if x != nil {
		x.requests = append(x.requests, request{locks: locks, sent: now, answered: history.Never})
	}
}

// Answered records the response to the open request, if there is one, and whether it has failed
// because of a lock. A request without a response may wait forever.
func (x *Txn) Answered(now int64, refused bool) {
	if x == nil || len(x.requests) == 0 {
		return
	}
	if r := &x.requests[len(x.requests)-1]; r.answered == history.Never {
		r.answered, r.refused = now, refused
	}
}

// End records that the transaction has committed or rolled back.
func (x *Txn) End(now int64) {
	if x != nil {
		x.ended = now
	}
}

// NoteRemoteRead records a query that may wait for locks on other nodes than its gateway, where no Txn
// sees it. The caller calls done when the query has its response.
func (l *Ledger) NoteRemoteRead(now int64) (done func(now int64)) {
	if l == nil {
		return func(int64) {}
	}
	i := len(l.remoteReads)
	l.remoteReads = append(l.remoteReads, Event{From: now, To: history.Never})
	return func(now int64) { l.remoteReads[i].To = now }
}

// lockState is the transactions that can have held or awaited locks during a period.
type lockState struct {
	from, to int64
	txns     []*Txn
}

// locksDuring returns the state between two times. A fault can keep locks and waiters in place after
// their transactions have ended, so the period then begins with that fault.
func (e *evidence) locksDuring(from, to int64) lockState {
	s := lockState{from: from, to: to}
	for _, v := range e.Events {
		if v.touches(Claim{From: from, To: to}, e.aftermath(v)) {
			s.from = min(s.from, v.From)
		}
	}
	for _, x := range e.txns {
		if len(x.requests) > 0 && x.requests[0].sent <= to && s.from-int64(e.Cleanup) <= x.ended {
			s.txns = append(s.txns, x)
		}
	}
	return s
}

// mayHold reports whether x may have held or awaited a matching lock.
func (s lockState) mayHold(x *Txn, matches func(Lock) bool) bool {
	return slices.ContainsFunc(x.requests, func(r request) bool {
		// A refused request for several keys may have locked some of them.
		withdrawn := r.refused && len(r.locks) == 1 && r.locks[0].End == "" && r.answered < s.from
		return r.sent <= s.to && !withdrawn && slices.ContainsFunc(r.locks, matches)
	})
}

// waitsFor reports whether an open request of x conflicts with a lock of other.
func (s lockState) waitsFor(x, other *Txn) bool {
	return x != other && slices.ContainsFunc(x.requests, func(r request) bool {
		return r.sent <= s.to && s.from <= r.answered &&
			s.mayHold(other, func(held Lock) bool { return slices.ContainsFunc(r.locks, held.blocks) })
	})
}

// inCycle reports whether x waits for itself through other transactions.
func (s lockState) inCycle(x *Txn) bool {
	reached := []*Txn{x}
	for i := 0; i < len(reached); i++ {
		if s.waitsFor(reached[i], x) {
			return true
		}
		for _, next := range s.txns {
			if s.waitsFor(reached[i], next) && !slices.Contains(reached, next) {
				reached = append(reached, next)
			}
		}
	}
	return false
}

// explainsLockedRow reports whether another transaction can have locked the row of a claim.
func (e *evidence) explainsLockedRow(c Claim) bool {
	if len(e.txns) == 0 { // the locks of this run are not recorded
		return e.contended(c)
	}
	s := e.locksDuring(c.From, c.To)
	return slices.ContainsFunc(s.txns, func(other *Txn) bool {
		if c.Txn != nil {
			return s.waitsFor(c.Txn, other)
		}
		return s.mayHold(other, func(held Lock) bool { return held.Row == c.Row })
	})
}

// explainsDeadlock reports whether a request that was refused during a claim was part of a cycle.
func (e *evidence) explainsDeadlock(c Claim) bool {
	hidden := slices.ContainsFunc(e.remoteReads, func(r Event) bool { return r.touches(c, 0) })
	if len(e.txns) == 0 || hidden { // not all waits are recorded
		return e.contended(c)
	}
	for _, x := range e.txns {
		for _, r := range x.requests {
			if r.refused && c.From <= r.answered && r.answered <= c.To && e.locksDuring(r.sent, r.answered).inCycle(x) {
				return true
			}
		}
	}
	return false
}

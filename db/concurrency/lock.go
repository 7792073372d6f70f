package concurrency

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// lock is what is known of one key that is locked, or waited for.
type lock struct {
	key keys.Key
	// holders are transactions whose locks do not conflict with each other; the
	// earliest first.
	holders []holder
	// queue are the places of requests that want to lock the key: those whose
	// transactions hold it already, in a weaker form, before all others (who wait for
	// them anyway), and else in order of arrival. Each stays until its request ends:
	// one that no longer waits has reserved the key.
	queue []place
	// readers are requests that wait to read the key, in order of arrival. They reserve
	// nothing.
	readers []*LockGuard
	finders int // guards that have discovered it, and are about to wait
}

// place is one request's place in a queue.
type place struct {
	guard    *LockGuard
	strength kv.LockStrength
	promotes bool // the transaction holds the key already
}

// compare returns a negative number if p is ahead of o in a queue, and a positive one if it is behind.
func (p place) compare(o place) int {
	switch {
	case p.promotes == o.promotes:
		return cmp.Or(cmp.Compare(p.guard.arrival, o.guard.arrival), cmp.Compare(p.guard.seq, o.guard.seq))
	case p.promotes:
		return -1
	}
	return 1
}

// holder is one transaction's locks on the key.
type holder struct {
	txn kv.TxnMeta // of the highest timestamp and the epoch known
	// held has, for each strength above LockNone and durability, 1 + the lowest
	// sequence at which it was acquired, or 0. The lowest is enough: a rollback that
	// undoes it undoes the later ones too.
	held [kv.LockForUpdate][2]int32
}

func (h *holder) hold(s kv.LockStrength, d kv.LockDurability, seq int32) {
	if at := &h.held[s-1][d]; *at == 0 || seq+1 < *at {
		*at = seq + 1
	}
}

// heldStrengths are those that can be held, strongest first.
var heldStrengths = [...]kv.LockStrength{kv.LockIntent, kv.LockForUpdate, kv.LockExclusive, kv.LockShared, kv.LockKeyShare}

func (h *holder) holds(s kv.LockStrength) bool { return h.held[s-1] != [2]int32{} }

// conflicting returns the strongest held lock that conflicts with want, or LockNone.
func (h *holder) conflicting(want kv.LockStrength) kv.LockStrength {
	for _, s := range heldStrengths {
		if h.holds(s) && s.Conflicts(want) {
			return s
		}
	}
	return kv.LockNone
}

// covers reports whether one of the held locks makes want redundant.
func (h *holder) covers(want kv.LockStrength) bool {
	return slices.ContainsFunc(heldStrengths[:], func(s kv.LockStrength) bool { return h.holds(s) && s.Covers(want) })
}

// durable reports that some of it is replicated, so that to release it takes a write.
func (h *holder) durable() bool {
	for _, d := range h.held {
		if d[kv.Replicated] != 0 {
			return true
		}
	}
	return false
}

// volatile reports that some of it is held in memory alone.
func (h *holder) volatile() bool {
	for _, d := range h.held {
		if d[kv.Unreplicated] != 0 {
			return true
		}
	}
	return false
}

// update takes notice of what has become of the holder, and reports whether anything
// is left.
func (h *holder) update(u *kv.LockUpdate) (left bool) {
	if u.Status.Finalized() || u.Txn.Epoch > h.txn.Epoch {
		return false // an earlier epoch's locks are void
	}
	h.txn.WriteTS = h.txn.WriteTS.Forward(u.Txn.WriteTS) // a push holds for all epochs to come
	if u.Txn.Epoch < h.txn.Epoch {
		return true // and what was rolled back before for none of them
	}
	for s := range h.held {
		for d := range h.held[s] {
			if at := &h.held[s][d]; *at != 0 && kv.SeqIgnored(u.IgnoredSeqs, *at-1) {
				*at = 0
			}
		}
	}
	return slices.ContainsFunc(heldStrengths[:], h.holds)
}

// holder finds the transaction's locks.
func (l *lock) holder(id keys.TxnID) *holder {
	for i := range l.holders {
		if l.holders[i].txn.ID == id {
			return &l.holders[i]
		}
	}
	return nil
}

// place finds the guard's place in the queue: its index, or -1.
func (l *lock) place(g *LockGuard) int {
	for i := range l.queue {
		if l.queue[i].guard == g {
			return i
		}
	}
	return -1
}

// enter makes sure that g has a place, of at least the given strength, and returns
// its index.
func (l *lock) enter(g *LockGuard, strength kv.LockStrength) int {
	if i := l.place(g); i >= 0 {
		if !l.queue[i].strength.Covers(strength) {
			l.queue[i].strength = strength
		}
		return i
	}
	p := place{guard: g, strength: strength, promotes: l.holder(g.req.txnID()) != nil}
	i := len(l.queue)
	for i > 0 && p.compare(l.queue[i-1]) < 0 {
		i--
	}
	l.queue = slices.Insert(l.queue, i, p)
	g.locks = append(g.locks, l)
	return i
}

// endPromotions orders a request by its arrival unless its transaction holds the key. Precedence without
// a lock would disagree with the order at other keys, and requests could wait for each other in a cycle.
func (l *lock) endPromotions() {
	ended := false
	for i := range l.queue {
		if p := &l.queue[i]; p.promotes && l.holder(p.guard.req.txnID()) == nil {
			p.promotes, ended = false, true
		}
	}
	if ended {
		slices.SortFunc(l.queue, place.compare)
	}
}

func (l *lock) empty() bool {
	return len(l.holders) == 0 && len(l.queue) == 0 && len(l.readers) == 0 && l.finders == 0
}

// contended reports that somebody waits for the key, or has reserved it.
func (l *lock) contended() bool { return len(l.queue) > 0 || len(l.readers) > 0 }

// blocker returns what g must wait for to get the key with the given strength: a holder, or one of the
// first ahead requests of the queue, whose transaction is not finished. Its Kind is WaitNone if there is neither.
func (l *lock) blocker(finished finishedTxns, g *LockGuard, strength kv.LockStrength, ahead int) Wait {
	own := g.req.txnID()
	var first Wait
	for i := range l.holders {
		h := &l.holders[i]
		held := h.conflicting(strength)
		if h.txn.ID == own || held == kv.LockNone {
			continue
		}
		if strength == kv.LockNone && g.readsBeneath(&h.txn) {
			continue // the intent lies above what is read
		}
		if finished.find(h.txn, g.req, strength) != nil {
			continue
		}
		w := Wait{Kind: WaitHolder, Key: l.key, Txn: h.txn, Strength: held, Durable: h.durable()}
		// As in PostgreSQL, a wait for one holder continues when an older transaction joins it.
		if !h.txn.MixedLevels || g.at != l || g.wait.Txn.ID == h.txn.ID {
			return w
		}
		if first.Kind == WaitNone {
			first = w
		}
	}
	if first.Kind != WaitNone || strength == kv.LockNone {
		return first
	}
	ownLocks := l.holder(own)
	for i := range l.queue[:ahead] {
		p := &l.queue[i]
		id := p.guard.req.txnID()
		if p.guard == g || !strength.Conflicts(p.strength) || id == own && own != (keys.TxnID{}) {
			continue
		}
		if ownLocks != nil && ownLocks.conflicting(p.strength) != kv.LockNone {
			continue // it waits for this transaction, which got its lock through another request
		}
		if id == (keys.TxnID{}) && own != (keys.TxnID{}) {
			// Nobody could find a deadlock with a request that has no transaction, and
			// may wait elsewhere: it reserves nothing against those who have one.
			continue
		}
		if finished.find(p.guard.req.meta(), g.req, strength) != nil {
			continue // it may be waiting for g, and deadlock detection ignores finished transactions
		}
		if p.guard.at == l && g.req.meta().MixedLevels && (g.at != l || ownLocks != nil) {
			// As in PostgreSQL, a request joins the queue only if a holder blocks it.
			continue
		}
		return Wait{Kind: WaitReservation, Key: l.key, Txn: p.guard.req.meta(), Strength: p.strength}
	}
	return Wait{}
}

// String prints the lock for reading, in several lines.
func (l *lock) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n", l.key)
	for i := range l.holders {
		h := &l.holders[i]
		fmt.Fprintf(&b, "  held by %s epoch %d at %s:", kv.FormatTxnID(h.txn.ID), h.txn.Epoch, h.txn.WriteTS)
		for s := kv.LockShared; s <= kv.LockForUpdate; s++ {
			for d := kv.Unreplicated; d <= kv.Replicated; d++ {
				if at := h.held[s-1][d]; at != 0 {
					fmt.Fprintf(&b, " %s %s (seq %d)", d, s, at-1)
				}
			}
		}
		b.WriteByte('\n')
	}
	for i := range l.queue {
		p := &l.queue[i]
		fmt.Fprintf(&b, "  %d. %s %s", i+1, p.guard, p.strength)
		if p.promotes {
			b.WriteString(", promoting")
		}
		if p.guard.at == l {
			fmt.Fprintf(&b, ", waits for %s", p.guard.wait)
		}
		b.WriteByte('\n')
	}
	for _, g := range l.readers {
		fmt.Fprintf(&b, "  reader %s, waits for %s\n", g, g.wait)
	}
	return b.String()
}

package weak

import "slices"

// rule reports each violation of the candidate order to the search.
type rule func(*search)

// staleReads returns a rule that calls check for each read that missed a write which committed
// before the reader; missed is the first such writer. Other reads violate none of the rules in
// this file, since a transaction sees only what committed before it.
func staleReads(check func(s *search, t *txn, r *read, missed *txn)) rule {
	return func(s *search) {
		for _, t := range s.txns {
			for i := range t.reads {
				r, next := &t.reads[i], 0
				if r.from != nil {
					next = r.from.index + 1
				}
				if s.stepsLeft--; s.stopped() {
					return
				}
				if next < len(r.key.versions) && r.key.versions[next].txn.pos < t.pos {
					check(s, t, r, r.key.versions[next].txn)
				}
			}
		}
	}
}

// noLostUpdate requires that a transaction which reads and writes a key overwrite the version it read.
func noLostUpdate(s *search, t *txn, r *read, missed *txn) {
	if t.writeOf(r.key) != nil {
		s.report(newViolation("lost-update", antiDependency(t, r, missed), dependency{from: missed, to: t, kind: ww, key: r.key}))
	}
}

// serialUpdates requires that the commit order be a serial order of the transactions that write.
func serialUpdates(s *search, t *txn, r *read, missed *txn) {
	if len(t.writes) > 0 {
		s.report(newViolation("G2-item", antiDependency(t, r, missed), dependency{from: missed, to: t, kind: commitOrder}))
	}
}

// visibility says which transactions a read must see: those from which a path of dependencies
// leads to its transaction. Dependencies of kind wr always count.
type visibility struct {
	transitive bool // paths may be longer than one dependency
	writes     bool // ww dependencies count
	sessions   bool // session order counts
	// updateReads: rw dependencies of transactions that write count. The reader is read-only.
	updateReads bool
	// soFar: a path must lead to the read itself or to an earlier action of its transaction.
	soFar bool
}

// predecessors calls visit for the dependencies that lead to t's actions up to a step, from
// transactions at or after a position of the candidate order.
func (v visibility) predecessors(t *txn, step, floor int, visit func(dependency)) {
	try := func(d dependency) bool {
		if d.to = t; d.from.pos >= floor && d.from.pos < t.pos {
			visit(d)
		}
		return d.from.pos >= floor
	}
	for i := 0; i < len(t.reads) && t.reads[i].step <= step; i++ {
		for _, w := range slices.Backward(t.reads[i].sources()) {
			if !try(dependency{from: w.txn, kind: wr, key: w.key}) {
				break
			}
		}
	}
	if previous := t.previous(); v.sessions && previous != nil {
		try(dependency{from: previous, kind: sessionOrder})
	}
	for _, w := range t.writes {
		if !v.writes || w.step > step {
			break
		}
		var overwritten *write
		readers := w.key.initialReaders
		if w.index > 0 {
			overwritten = w.key.versions[w.index-1]
			readers = overwritten.readers
			try(dependency{from: overwritten.txn, kind: ww, key: w.key})
		}
		for i := 0; v.updateReads && i < len(readers); i++ {
			if len(readers[i].writes) > 0 {
				try(dependency{from: readers[i], kind: rw, key: w.key, version: overwritten})
			}
		}
	}
}

// lastStep returns the last action of t whose dependencies a read must respect.
func (v visibility) lastStep(t *txn, r *read) int {
	if v.soFar {
		return r.step
	}
	return len(t.op.Actions)
}

// seesAll searches backwards from a reader for a visible transaction whose write it missed.
func (v visibility) seesAll(s *search, t *txn, r *read, missed *txn) {
	if v.updateReads && len(t.writes) > 0 {
		return
	}
	type hop struct {
		dependency
		next int
	}
	var queue []hop
	at := -1
	s.visit++
	enqueue := func(d dependency) {
		if s.stepsLeft--; d.from.visit != s.visit {
			d.from.visit, queue = s.visit, append(queue, hop{d, at})
		}
	}
	v.predecessors(t, v.lastStep(t, r), missed.pos, enqueue)
	for at = 0; at < len(queue); at++ {
		u := queue[at].from
		if u.writeOf(r.key) != nil {
			cycle := []dependency{antiDependency(t, r, u)}
			for ; at >= 0; at = queue[at].next {
				cycle = append(cycle, queue[at].dependency)
			}
			s.report(newViolation(cycleName(cycle), cycle...))
			return
		}
		if v.transitive {
			v.predecessors(u, len(u.op.Actions), missed.pos, enqueue)
		}
	}
}

// readsPrefix requires that a read see every transaction that committed before one that it must see.
func (v visibility) readsPrefix(s *search, t *txn, r *read, missed *txn) {
	var latest dependency
	v.predecessors(t, v.lastStep(t, r), missed.pos, func(d dependency) {
		if s.stepsLeft--; latest.from == nil || latest.from != missed && (d.from == missed || d.from.pos > latest.from.pos) {
			latest = d
		}
	})
	if latest.from == nil {
		return
	}
	name := "G-nonadjacent"
	if latest.from == missed {
		name = "G-single"
	}
	s.report(newViolation(name, antiDependency(t, r, missed), dependency{from: missed, to: latest.from, kind: commitOrder}, latest))
}

// cycleName returns the anomaly's name of a cycle that starts with an rw dependency.
func cycleName(cycle []dependency) string {
	has := func(k kind) bool {
		return slices.ContainsFunc(cycle[1:], func(d dependency) bool { return d.kind == k })
	}
	switch {
	case has(rw):
		return "G2-item"
	case has(sessionOrder):
		return "G-single-session"
	}
	return "G-single"
}

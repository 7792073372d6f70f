package weak

import (
	"slices"
	"sort"
)

// The session guarantees do not make the commit order follow session order, so their rules cannot
// bound a search by position as those in rules.go do. They summarize each session instead.

// sighting is a write that a transaction of a session made or observed.
type sighting struct {
	write *write
	by    *txn
}

// summary holds, for each session and key, the sightings of ever later versions, in session order.
type summary map[sessionKey][]sighting

type sessionKey struct {
	session *session
	key     *key
}

// summarize returns the summary of the versions that each transaction wrote or observed.
func (s *search) summarize(versions func(*txn) []*write) summary {
	sum := summary{}
	for _, session := range s.sessions {
		for _, t := range session.acknowledged {
			for _, w := range versions(t) {
				s.stepsLeft -= 4
				at := sessionKey{session, w.key}
				if all := sum[at]; len(all) == 0 || all[len(all)-1].write.index < w.index {
					sum[at] = append(all, sighting{w, t})
				}
			}
		}
	}
	return sum
}

func written(t *txn) []*write { return t.writes }

func observed(t *txn) (all []*write) {
	for _, r := range t.reads {
		if r.from != nil {
			all = append(all, r.from)
		}
	}
	return all
}

// missedBefore returns the latest sighting of r's key that precedes t in its session, if r missed it.
func (sum summary) missedBefore(t *txn, r *read) (x sighting, ok bool) {
	all := sum[sessionKey{t.session, r.key}]
	n := sort.Search(len(all), func(i int) bool { return all[i].by.sessionIndex >= t.sessionIndex })
	if n == 0 {
		return sighting{}, false
	}
	return all[n-1], r.misses(all[n-1].write)
}

// misses reports whether the read returned an earlier version than w.
func (r *read) misses(w *write) bool {
	return w.key == r.key && (r.from == nil || r.from.index < w.index)
}

// reportMissed reports that a read missed a sighting from which a path leads to the reader.
func (s *search) reportMissed(reader *txn, r *read, x sighting, path ...dependency) {
	cycle := []dependency{antiDependency(reader, r, x.write.txn)}
	if x.by != x.write.txn {
		cycle = append(cycle, dependency{from: x.write.txn, to: x.by, kind: wr, key: r.key})
	}
	for _, d := range path {
		if d.from != d.to {
			cycle = append(cycle, d)
		}
	}
	s.report(newViolation(cycleName(cycle), cycle...))
}

func inSession(from, to *txn) dependency { return dependency{from: from, to: to, kind: sessionOrder} }

// eachRead calls check for each read until the evaluation stops.
func (s *search) eachRead(check func(t *txn, r *read)) {
	for _, t := range s.txns {
		for i := range t.reads {
			if s.stepsLeft -= 4; s.stopped() {
				return
			}
			check(t, &t.reads[i])
		}
	}
}

// eachSource calls visit with a wr dependency for each write that t observed.
func (s *search) eachSource(t *txn, visit func(dependency)) {
	for i := range t.reads {
		for _, w := range t.reads[i].sources() {
			s.stepsLeft -= 4
			visit(dependency{from: w.txn, to: t, kind: wr, key: w.key})
		}
	}
}

// readYourWrites requires that a read see the earlier writes of its session.
func readYourWrites(s *search) {
	sum := s.summarize(written)
	s.eachRead(func(t *txn, r *read) {
		if x, ok := sum.missedBefore(t, r); ok {
			s.reportMissed(t, r, x, inSession(x.by, t))
		}
	})
}

// monotonicReads requires that a read see the writes to its key that its session has observed.
func monotonicReads(s *search) {
	sum := s.summarize(observed)
	s.eachRead(func(t *txn, r *read) {
		x, missed := sum.missedBefore(t, r)
		if missed && x.write.txn == t && r.sawOwn {
			// The list ends in the reader's own appends, so it can only lack the versions before them.
			if missed = x.write.index > 0; missed {
				x.write = r.key.versions[x.write.index-1]
				missed = r.misses(x.write)
			}
		}
		if missed {
			s.reportMissed(t, r, x, inSession(x.by, t))
		}
		for _, earlier := range t.reads {
			if earlier.step < r.step && earlier.from != nil && r.misses(earlier.from) {
				s.reportMissed(t, r, sighting{earlier.from, t})
			}
		}
	})
}

// monotonicWrites requires that a transaction which observes a write see the earlier writes of the
// writer's session.
func monotonicWrites(s *search) {
	sum := s.summarize(written)
	s.eachRead(func(t *txn, r *read) {
		s.eachSource(t, func(source dependency) {
			if x, ok := sum.missedBefore(source.from, r); ok {
				s.reportMissed(t, r, x, inSession(x.by, source.from), source)
			}
		})
	})
}

// pipelinedWrites extends monotonicWrites to the later transactions of the observer's session. It
// is what the guarantees of PRAM imply together and none implies alone.
func pipelinedWrites(s *search) {
	sum := s.summarize(written)
	for _, session := range s.sessions {
		var latest []dependency // the last write observed from each session
		for _, t := range session.all {
			for i := range t.reads {
				for _, source := range latest {
					if s.stepsLeft -= 4; s.stopped() {
						return
					}
					if x, ok := sum.missedBefore(source.from, &t.reads[i]); ok {
						s.reportMissed(t, &t.reads[i], x, inSession(x.by, source.from), source, inSession(source.to, t))
					}
				}
			}
			if !t.acknowledged() {
				continue
			}
			s.eachSource(t, func(source dependency) {
				i := slices.IndexFunc(latest, func(d dependency) bool { return d.from.session == source.from.session })
				if i < 0 {
					latest = append(latest, source)
				} else if latest[i].from.sessionIndex < source.from.sessionIndex {
					latest[i] = source
				}
			})
		}
	}
}

// writesFollowReads requires that a transaction which observes a write see the writes that the
// writer's session had observed.
func writesFollowReads(s *search) {
	sum := s.summarize(observed)
	s.eachRead(func(t *txn, r *read) {
		s.eachSource(t, func(source dependency) {
			if x, ok := sum.missedBefore(source.from, r); ok {
				s.reportMissed(t, r, x, inSession(x.by, source.from), source)
			}
			for _, earlier := range source.from.reads {
				if earlier.from != nil && r.misses(earlier.from) {
					s.reportMissed(t, r, sighting{earlier.from, source.from}, source)
				}
			}
		})
	})
}

// commitsFollowReads requires that a transaction which writes commit after the writes that its
// session had observed.
func commitsFollowReads(s *search) {
	for _, session := range s.sessions {
		var latest sighting
		for _, t := range session.all {
			if w := latest.write; w != nil && len(t.writes) > 0 && w.txn.pos >= t.pos {
				observation := dependency{from: w.txn, to: latest.by, kind: wr, key: w.key}
				s.report(newViolation("G1c-session", observation, inSession(latest.by, t), dependency{from: t, to: w.txn, kind: commitOrder}))
			}
			for _, w := range observed(t) {
				if t.acknowledged() && (latest.write == nil || latest.write.txn.pos < w.txn.pos) {
					latest = sighting{w, t}
				}
			}
		}
	}
}

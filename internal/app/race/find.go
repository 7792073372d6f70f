package race

import (
	"cmp"
	"slices"

	"simulacrum/checker/history"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/verdict/observed"
)

// Kind classifies a race. The more specific kinds come first.
type Kind uint8

const (
	// LostUpdate is a request that reads a column and writes a value that derives from it, although
	// another has changed it in between.
	LostUpdate Kind = iota
	// WriteSkew is two requests that write different rows, and each changes what the other has read.
	WriteSkew
	// Unjudged is an overlap with a statement that cannot be evaluated again, such as the call of a
	// function that writes, or with an overwrite whose value may come from an outdated read.
	// It may be any of the other kinds, or no race.
	Unjudged
	// StaleRead is any other request that commits after another has changed what it read. It is
	// usually harmless, but it explains a broken invariant such as an overdraft.
	StaleRead
)

// String returns the kind's name in reports.
func (k Kind) String() string {
	return [...]string{"lost update", "write skew", "unjudged overlap", "stale read"}[k]
}

// Question asks whether a commit changes the result of a query on an earlier snapshot.
type Question struct {
	Query            string
	Statement        conn.Statement // has the arguments
	Session          conn.SessionInfo
	Snapshot, Commit history.Timestamp
	Answer

	read *Statement
}

// Answer is the effect of a commit on the result of a query. It is valid if Answered is set.
type Answer struct {
	Changed, Answered bool
	// Before and After are the rows of both results, if those differ and neither is large.
	Before, After [][]string
}

// missedWrite is an anti-dependency: a statement read a snapshot without another request's write.
type missedWrite struct {
	read, write *step
	snapshot    history.Timestamp
	question    Question
	query       string // that of a valueQuery, or "" for the whole read
}

// race is one occurrence of a pattern. The victim is the side that committed last.
type race struct {
	kind   Kind
	victim *Txn
	missed *missedWrite
	write  *step  // of the victim
	column string // of a lost update
	// later are the steps of the victim's request after its read. reread is set if one of them has
	// returned data of the other side.
	later  []*step
	reread bool
	// sharedRow.judge sets proven for a lost update, or else may set doubtful to a race of the kind
	// Unjudged, which has a doubt.
	proven   bool
	doubtful *race
	doubt    doubt
	// reverse are the reads by which the other side may have missed the victim's writes. Of a write
	// skew, it is the one that did.
	reverse []*missedWrite
}

// MaxCandidates limits the candidates with the same statements whose queries are evaluated.
const MaxCandidates = 500

// Find returns the races among the committed transactions, by pattern, and reports whether it
// skipped candidates. It calls answer once with all its questions, and then lookUp with the rows
// whose values it needs.
func (t *Tracker) Find(answer func([]*Question), lookUp func([]*RowChange)) (patterns []*Pattern, skipped bool) {
	slices.SortStableFunc(t.writers, func(a, b *Txn) int { return a.TS.Compare(b.TS) })
	var all []*race
	var questions []*Question
	counts := map[string]int{}
	for i, victim := range t.writers {
		for _, r := range candidates(victim, t.writers[:i]) {
			name := r.name()
			if counts[name]++; counts[name] > MaxCandidates {
				skipped = true
				continue
			}
			all = append(all, r)
			for _, m := range append([]*missedWrite{r.missed}, r.reverse...) {
				m.question = Question{Query: cmp.Or(m.query, queryOf(m.read.Text)), Statement: m.read.Statement.Statement, Session: m.read.session, Snapshot: m.snapshot, Commit: m.write.txn.TS, read: m.read.Statement}
				if m.question.Query != "" {
					questions = append(questions, &m.question)
				}
			}
		}
	}
	answer(questions)
	values := rowHistory{writers: t.writers}
	var rows []sharedRow
	for _, r := range all {
		if q := r.missed.question; q.Changed || !q.Answered {
			rows = append(rows, values.sharedRows(r)...)
		}
	}
	lookUp(values.pending)
	for _, row := range rows {
		row.judge()
	}
	var confirmed []*race
	for _, r := range all {
		isRace := r.confirm()
		if isRace {
			confirmed = append(confirmed, r)
		}
		isReported := isRace && r.kind != StaleRead
		if r.doubtful != nil && !isReported {
			confirmed = append(confirmed, r.doubtful)
		}
	}
	return group(confirmed), skipped
}

// candidates returns the possible races between a transaction and those that committed before it,
// both within one of its statements and across several.
func candidates(victim *Txn, earlier []*Txn) (all []*race) {
	steps := victim.request()
	for _, other := range committedAfter(earlier, oldestSnapshot(victim.TS, steps...)) {
		if other.Client == victim.Client {
			continue
		}
		all = append(all, withinStatements(victim, other)...)
		for _, m := range missedWrites(steps, other) {
			r := &race{kind: StaleRead, victim: victim, missed: m, write: victim.written[0].by}
			r.later = steps[slices.Index(steps, m.read)+1:]
			r.reread = slices.ContainsFunc(r.later, func(s *step) bool { return len(s.shape.results) > 0 && s.maySee(other) })
			if !r.reread {
				r.reverse = missedWrites(other.request(), victim)
			} else if !slices.ContainsFunc(r.later, func(s *step) bool { return s.overwrittenStep(other) != nil }) {
				continue
			}
			all = append(all, r)
		}
	}
	return all
}

// missedWrites returns the steps that read a key of writer without a lock, before its commit.
func missedWrites(steps []*step, writer *Txn) (all []*missedWrite) {
	for _, s := range steps {
		// Only the client can carry what a statement has read into a later transaction.
		if s.txn != steps[len(steps)-1].txn && s.shape.writes && len(s.shape.results) == 0 {
			continue
		}
		if s.saw(writer) && !s.callsRoutine() || s.shape.skipsLocked {
			continue // it rechecked the row, or SKIP LOCKED asked for an incomplete result
		}
		for _, r := range s.reads() {
			w, ts := writer.writesIn(r.Key, r.End), s.snapshot(&r)
			duringCommit := !writer.sent.IsZero() && ts.Compare(writer.sent) > 0 // see maySee
			onSnapshot := r.Lock == observed.Unlocked && !ts.IsZero()
			if len(w) > 0 && onSnapshot && !duringCommit {
				all = append(all, &missedWrite{read: s, write: w[0].by, snapshot: ts})
				break
			}
		}
	}
	return all
}

// saw reports whether the step read a key of writer at or above its commit.
func (s *step) saw(writer *Txn) bool {
	return slices.ContainsFunc(s.reads(), func(r observed.Read) bool {
		return s.snapshot(&r).Compare(writer.TS) >= 0 && len(writer.writesIn(r.Key, r.End)) > 0
	})
}

// maySee is like saw, but includes what is uncertain on a real server: a read while the commit was
// in flight, and one in a function, which takes snapshots of its own.
func (s *step) maySee(writer *Txn) bool {
	visible := cmp.Or(writer.sent, writer.TS)
	return slices.ContainsFunc(s.reads(), func(r observed.Read) bool {
		latest := s.snapshot(&r)
		if s.indirect {
			latest = s.done
		}
		return latest.Compare(visible) >= 0 && len(writer.writesIn(r.Key, r.End)) > 0
	})
}

// coversAny reports whether one of the writes is in the span of one of the reads.
func coversAny(reads []observed.Read, writes []observed.Write) bool {
	return slices.ContainsFunc(writes, func(w observed.Write) bool {
		return slices.ContainsFunc(reads, func(r observed.Read) bool { return w.Key == r.Key || r.Key < w.Key && w.Key < r.End })
	})
}

// confirm applies the answers and the result of sharedRow.judge to a candidate, and reports whether it is a race.
func (r *race) confirm() bool {
	if r.proven || r.reread || r.isWithinStatement() {
		return r.proven
	}
	if q := r.missed.question; !q.Changed {
		if !q.Answered {
			r.kind = Unjudged
		}
		return !q.Answered
	}
	other := r.missed.write.txn
	for _, m := range r.reverse {
		// If both wrote the row, its lock has ordered them, and the second may have tested it again.
		sameRow := slices.ContainsFunc(m.write.writes(), func(w observed.Write) bool { return len(other.writesIn(w.Key, "")) > 0 })
		if m.question.Changed && !sameRow {
			r.kind, r.write, r.reverse = WriteSkew, m.write, []*missedWrite{m}
			break
		}
		if !m.question.Answered {
			r.kind = Unjudged
		}
	}
	return true
}

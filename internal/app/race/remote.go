package race

import (
	"cmp"
	"slices"
	"sort"

	"simulacrum/checker/history"
	"simulacrum/internal/verdict/observed"
)

// Remote records the transactions of a connection to a server that reveals no keys or timestamps.
// A statement reads its whole tables, a counter orders snapshots and commits, and questions are
// answered while their commit happens: see Probes.
type Remote struct{ *Connection }

// Probe is a query to evaluate directly before and after a commit.
type Probe struct {
	Query   string
	Read    *Statement // from which the query is derived
	Skipped bool       // it exceeds maxProbes, and stays unanswered
	Answer

	isValue bool // Query is that of a valueQuery
}

// probeKey identifies a probe of a statement. query is that of a valueQuery, or "".
type probeKey struct {
	commit history.Timestamp
	query  string
}

// maxProbes limits the queries that are evaluated around one commit.
const maxProbes = 32

func (t *Tracker) tick() history.Timestamp {
	t.clock++
	return history.Timestamp{Wall: t.clock}
}

// Run records that the statement of the last StartStatement is sent to the server. It returns the
// statement, or nil if that uses no data. hidden are the tables behind its views and routines.
func (r Remote) Run(hidden ...string) *Statement {
	s := r.latest
	if r.open == nil && (s.shape.data || s.IsDDL()) {
		r.Begin(&observed.Txn{Client: r.client, Begin: int64(s.started)})
		r.open.remote = true
	}
	if !s.shape.data {
		return nil
	}
	r.NoteBatch()
	snapshot, tables := r.tracker.tick(), s.shape.tables
	s.indirect = len(hidden) > 0
	switch {
	case s.shape.inserts && !s.shape.hasQuery:
		// It depends on no row, and this key matches none.
		r.open.Reads = append(r.open.Reads, observed.Read{Key: "\x00", Lock: observed.RowLocked})
		return s
	case len(tables) == 0 && s.shape.writes:
		tables = []string{""}
	case !s.shape.usesUserTables && !s.indirect:
		return s
	}
	for i, table := range slices.Concat(tables, hidden) {
		read := observed.Read{Key: table + "\x00", End: table + "\x01", TS: snapshot}
		// The target of a write comes first, and may be listed again as a source.
		isTarget := i == 0 || !s.shape.hasSources()
		if s.shape.locks || s.shape.writes && isTarget {
			read.Lock = observed.RowLocked
		}
		r.open.Reads = append(r.open.Reads, read)
	}
	return s
}

// SendCommit records that the commit is sent to the server. Other connections may see its writes
// before Commit is called.
func (r Remote) SendCommit() {
	if r.open != nil {
		r.open.sent = r.tracker.tick()
	}
}

// Done records that the statement has ended. If it has waited for a lock, it has seen the commit that
// released it.
func (r Remote) Done() {
	if r.open == nil || r.latest.txn != r.open {
		return
	}
	r.latest.done = r.tracker.tick()
	reads := r.open.steps[len(r.open.steps)-1].reads()
	for i := range reads {
		if reads[i].Lock != observed.Unlocked {
			reads[i].TS = r.tracker.tick()
		}
	}
}

// Probes returns the queries of other requests whose results the connection's commit may change. It
// considers a request only if it or this one has been held, so that other commits cost nothing.
func (r Remote) Probes() (all []*Probe, overlaps bool) {
	t, own := r.tracker, r.steps()
	wasHeld := func(s *step) bool { return s.held }
	var steps []*step
	if t.scheduler.Holding() && t.scheduler.current.conn != r.Connection {
		steps = slices.Clone(t.scheduler.current.steps)
	}
	for _, c := range t.active {
		if c != r.Connection && slices.ContainsFunc(c.steps(), wasHeld) {
			steps = append(steps, c.steps()...)
		}
	}
	if slices.ContainsFunc(own, wasHeld) {
		for _, c := range t.active {
			steps = append(steps, c.steps()...)
		}
		first := sort.Search(len(t.writers), func(i int) bool { return t.writers[i].ended > own[0].started })
		for _, x := range t.writers[first:] {
			steps = append(steps, x.request()...)
		}
	}
	steps = slices.DeleteFunc(steps, func(s *step) bool { return s.client == r.client })
	for _, s := range steps {
		unlocked := slices.ContainsFunc(s.reads(), func(read observed.Read) bool { return read.Lock == observed.Unlocked })
		if unlocked && !slices.ContainsFunc(all, func(p *Probe) bool { return p.Read == s.Statement }) {
			all = append(all, s.probes()...)
		}
	}
	for _, p := range all[min(len(all), maxProbes):] {
		p.Skipped = true
	}
	return all, len(steps) > 0
}

// probes returns the queries on which the statement's result and its new values depend.
func (s *Statement) probes() []*Probe {
	if !s.shape.writes {
		return []*Probe{{Read: s, Query: s.Text}}
	}
	all := []*Probe{{Read: s, Query: queryOf(s.Text)}}
	for _, v := range valueQueries(s.Text) {
		all = append(all, &Probe{Read: s, Query: v.query, isValue: true})
	}
	return all
}

// Row identifies a row that a transaction has written.
type Row struct {
	Table, Key string
	// Unkeyed is set if the table has no primary key, so that Key may stand for several rows.
	Unkeyed bool
	Values  *RowChange // only Before and After are used; nil if they are unknown
}

// Commit ends the transaction. It returns the timestamp by which Find refers to the commit.
func (r Remote) Commit(rows []Row, probes []*Probe) history.Timestamp {
	defer r.End()
	x, ts := r.open, r.tracker.tick()
	if x == nil {
		return ts
	}
	x.TS = ts
	x.changes = map[string]*RowChange{}
	writes := map[*step][]observed.Write{}
	for _, row := range rows {
		key := row.Table + "\x00" + row.Key
		if v := row.Values; v != nil {
			x.changes[key] = &RowChange{Key: key, Commit: ts, Table: row.Table, Before: v.Before, After: v.After, unkeyed: row.Unkeyed}
		}
		writers := x.writersOf(row)
		// If a row has new values although no statement updates its table, it was deleted and inserted.
		updates := func(s *step) bool { return len(s.assignments().all) > 0 }
		remains := !row.Unkeyed && row.Values != nil && row.Values.isUpdate()
		replaced := remains && !slices.ContainsFunc(writers, updates)
		for _, s := range writers {
			writes[s] = append(writes[s], observed.Write{Key: key, Delete: replaced && s.shape.deletes})
		}
	}
	for _, s := range x.steps {
		s.firstWrite = len(x.Writes)
		x.Writes = append(x.Writes, writes[s]...)
	}
	for _, p := range probes {
		r.keepAnswer(p)
	}
	return ts
}

// writersOf returns the steps that may have written a row: those that name its table, or else the last
// one with a view or a function. The last step gets the rows of triggers.
func (x *Txn) writersOf(row Row) (named []*step) {
	other := x.steps[max(len(x.steps)-1, 0):]
	for i, s := range x.steps {
		if s.shape.writes && slices.Contains(s.shape.tables, row.Table) {
			named = append(named, s)
		} else if s.indirect && (s.shape.writes || len(s.shape.tables) == 0) {
			other = x.steps[i : i+1]
		}
	}
	if named == nil {
		return other
	}
	return named
}

// keepAnswer stores the answer of a probe for the connection's commit.
func (r Remote) keepAnswer(p *Probe) {
	if p.Read.answers == nil {
		p.Read.answers = map[probeKey]*Probe{}
	}
	if p.isValue {
		p.Read.answers[probeKey{r.open.TS, p.Query}] = p
		return
	}
	// If two equal requests each find that no row exists, only the first commit changes the answer.
	// On the first one's snapshot, the second would have changed it too.
	for _, own := range r.steps() {
		if earlier := own.answers[probeKey{commit: p.Read.txn.TS}]; earlier != nil && earlier.Changed && own.String() == p.Read.String() && r.open.writesLike(p.Read.txn) {
			p.Changed = true
		}
	}
	p.Read.answers[probeKey{commit: r.open.TS}] = p
	// A query may depend on tables that neither it nor its views name, for example through a policy.
	namesTable := slices.ContainsFunc(r.open.steps, func(s *step) bool { return s.shape.writes && s.shape.sharesTable(p.Read.shape) })
	if p.Changed && !namesTable {
		for _, s := range p.Read.txn.steps {
			if reads := s.reads(); s.Statement == p.Read && len(reads) > 0 && !coversAny(reads, r.open.Writes) {
				reads[len(reads)-1].Key, reads[len(reads)-1].End = "", "\xff"
			}
		}
	}
}

// writesLike reports whether the transaction has written with each statement with which other has.
func (x *Txn) writesLike(other *Txn) bool {
	return !slices.ContainsFunc(other.written, func(w writtenKey) bool {
		return !slices.ContainsFunc(x.steps, func(s *step) bool { return s.shape == w.by.shape && len(s.writes()) > 0 })
	})
}

// Rollback ends the transaction without effect.
func (r Remote) Rollback() {
	if r.open != nil {
		r.open.Failed = true
	}
	r.End()
}

// AnswerFromProbes answers the questions on the transactions of Remotes. Where neither side was held,
// no query was evaluated, and the overlap is dropped.
func AnswerFromProbes(questions []*Question) {
	for _, q := range questions {
		answers := q.read.answers
		p := cmp.Or(answers[probeKey{q.Commit, q.Query}], answers[probeKey{commit: q.Commit}])
		q.Answer = Answer{Answered: true}
		if p != nil {
			q.Answer = p.Answer
		}
	}
}

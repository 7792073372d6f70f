package interleave

import (
	"regexp"
	"slices"
	"strconv"

	"simulacrum/internal/app/sqlscan"
)

// A stale read does harm only if the application has used it to decide a write. The recording does not
// show that, so this file looks for traces of it.

// frequency counts how often a query and the first write of a request occur in the recording.
type frequency struct{ queries, writes, together int }

func (s *search) frequencyOf(query *step, r *request) (f frequency) {
	write := r.writeFrom(0).fingerprint()
	isQuery := func(s *step) bool { return s.reads() && s.fingerprint() == query.fingerprint() }
	for _, l := range s.timelines {
		for _, x := range l.txns {
			if x.has(isQuery) {
				f.queries++
			}
		}
		for _, other := range l.requests {
			if other.writeFrom(0).fingerprint() == write {
				f.writes++
				if other.includes(query) {
					f.together++
				}
			}
		}
	}
	return f
}

// belongsTo reports whether a query in a transaction of its own seems to be a part of a request. An
// assertion precedes a write only by chance, so each of the two usually occurs without the other.
func (s *search) belongsTo(query *step, r *request) bool {
	f := s.frequencyOf(query, r)
	// Fixtures often share the INSERT of a request that first looks for the row, or for the last position.
	prepares := len(query.Rows) == 0 || slices.Contains(query.Calls, "max")
	usuallyPrecedes := 2*f.together >= f.queries
	if prepares && usuallyPrecedes && r.writeFrom(0).Is(0, "insert") {
		return true
	}
	// Tests and other requests load a row with the same query, so a quarter of its uses is enough.
	oftenPrecedes := 4*f.together >= f.queries
	// Other code may share the write of a request that visibly uses the result.
	if oftenPrecedes && r.writesBack(query) {
		return true
	}
	// Otherwise one of the two must never occur without the other, and more often than chance explains.
	writeNeedsQuery := f.together == f.writes && (f.together > 2 || oftenPrecedes)
	queryLeadsToWrite := f.together == f.queries && f.together > 1
	return writeNeedsQuery || queryLeadsToWrite
}

// beginsImplicitly reports whether the suite's driver seems to put every statement into a transaction,
// as those of Python do. A test's assertion is then in the transaction of the next write. The sign of
// it is that queries which never precede a write are in transactions too.
func beginsImplicitly(recording *timeline) bool {
	inRequests := map[string]bool{}
	for _, r := range recording.requests {
		for _, s := range r.txn.steps {
			inRequests[s.fingerprint()] = true
		}
	}
	var inBlocks, outside int
	for _, x := range recording.txns {
		switch {
		case !x.has((*step).reads) || x.has((*step).takesLocks) || x.hasSavepoint():
		case x.steps[0].Kind != sqlscan.Begin:
			outside++
		case x.has(func(s *step) bool { return s.reads() && !inRequests[s.fingerprint()] }):
			inBlocks++
		}
	}
	return inBlocks > outside
}

// queryMayBeAssertion reports whether the outdated query of A seems to be the test's own.
func (s suspect) queryMayBeAssertion() bool {
	query := s.query()
	switch {
	case s.read < s.a.separate:
		return !s.belongsTo(query, s.a) || !s.mayUseResults()
	case !s.implicit || s.a.txn.inTest || query.takesLocks():
		return false // the application has put both into one transaction
	}
	// An application has one query in many requests, so only a write without it counts against it here.
	f := s.frequencyOf(query, s.a)
	return f.together < f.writes && !s.belongsTo(query, s.a) || !s.mayUseResults()
}

// mayUseResults reports whether a write of A may depend on the outdated query, or on a later query
// before the pause, which may be outdated too.
func (s suspect) mayUseResults() bool {
	if s.read >= s.pause { // the statement has deviated after B, so it is no stale read
		return true
	}
	for i := s.read; i < s.pause && i < len(s.interleaved.a.results); i++ {
		query, got := s.a.steps[i], s.interleaved.a.results[i]
		uses := func(w *step) bool { return w.writesRows() && w.mayDependOn(query, got) }
		mayBeOutdated := query.reads() || i == s.read
		if mayBeOutdated && (query.isCheck() || slices.ContainsFunc(s.a.steps[i+1:], uses)) {
			return true
		}
	}
	return false
}

// isCheck reports whether a query has the form of a precondition: it locks, computes a bound or a sum,
// counts some rows, or looks for a row and finds none. Tests rather count or list whole tables.
func (s *step) isCheck() bool {
	calls := func(names ...string) bool { return intersect(s.Calls, names) }
	selective := s.Index("where") >= 0
	if s.takesLocks() || calls("max", "min", "sum", "exists") {
		return true
	}
	countsSomeRows := selective && calls("count")
	missesRow := len(s.Rows) == 0 && (selective || s.Index("limit") >= 0)
	return countsSomeRows || missesRow
}

// mayDependOn reports whether a write has a column or a value that connects it with the result of a query.
func (s *step) mayDependOn(query *step, got result) bool {
	isRead := func(column string) bool { return query.names(column) || got.column(column) >= 0 }
	if slices.ContainsFunc(s.assigned(), isRead) {
		return true
	}
	asked, returned := query.inputs(), query.outputs()
	sameTable := len(query.Tables) == 1 && intersect(s.Targets, query.Tables)
	// New rows resemble the old ones of their table anyway.
	addsSibling := sameTable && s.Is(0, "insert")
	for i := range s.Tokens {
		value, ok := s.input(i)
		isAsked, isReturned := slices.Contains(asked, value), slices.Contains(returned, value)
		switch {
		case !ok:
		case addsSibling && isAsked && !isReturned: // it adds what the query has missed
			return true
		case addsSibling && got.precedes(s.columnOf(i), value):
			return true
		case !addsSibling && isReturned && !isAsked:
			return true
		case isAsked && !sameTable: // it acts on a row that the query has checked
			return true
		}
	}
	return false
}

// keyName matches id, order_id, orderId and orderID, but no word that only ends in "id", such as paid.
var keyName = regexp.MustCompile(`(?i:(^|_)id)$|[a-z]I[dD]$`)

// precedes reports whether a row has the number before value in a column, as with positions in a list.
// Fixtures number their keys too, so those do not count.
func (r result) precedes(column, value string) bool {
	n, err := strconv.Atoi(value)
	i := r.column(column)
	if err != nil || i < 0 || keyName.MatchString(column) {
		return false
	}
	return slices.ContainsFunc(r.rows, func(row [][]byte) bool { return r.text(row, i) == strconv.Itoa(n-1) })
}

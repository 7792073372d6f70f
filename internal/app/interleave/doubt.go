package interleave

import (
	"bytes"
	"context"
	"regexp"
	"slices"

	"simulacrum/db/sql/sqlstate"
)

// suspect is an interleaving with an outcome that no serial order has.
type suspect struct {
	*pair
	interleaved *trial
	pause       int // the step of A before which B has run
	read        int // the step of A that B has made outdated
}

func (s suspect) query() *step { return s.a.steps[s.read] }

const (
	mayBeAssertion = "the query may be an assertion of the test"
	mayBeCleanup   = "a request empties a table, like the cleanup of a test"
)

// doubt returns why the race is unlikely to matter, or "". The recording does not show what the
// application does with a result, so each reason is only evidence, and the race is still listed.
func (s suspect) doubt(ctx context.Context) (string, error) {
	d := s.interleaved.deviation
	switch {
	case s.a.recordsSchema():
		return "a framework records its schema there", nil
	case s.queryMayBeAssertion():
		return mayBeAssertion, nil
	case d != nil && d.index > 0 && d.side.steps[d.index-1].Is(0, "savepoint"):
		return "a savepoint suggests that the error is expected", nil
	case d != nil && s.missesParent():
		return "the row that a foreign key needs is missing in a serial order too", nil
	case d != nil:
		return "", nil
	case s.skipsLocks():
		return "SKIP LOCKED asks for such a result", nil
	case s.testsRowAgain():
		return "the write tests the row again", nil
	case s.cleansUp():
		return mayBeCleanup, nil
	case s.insertsRegardless():
		return "the suite inserts the same values whether or not the query finds rows", nil
	case s.upsertsOnce():
		return "ON CONFLICT expects the row that the query has missed", nil
	case s.writesRegardless():
		return "the suite sends the same writes when the query returns what the other request has written", nil
	}
	return s.doubtSerialOrders(ctx)
}

// schemaRecord matches the tables that frameworks fill while they migrate. Deployments migrate from
// one process, and every suite of a framework would report the same races.
var schemaRecord = regexp.MustCompile(`(?i)(^|_)migrations?(_lock)?$|^(ar_internal_metadata|django_content_type|auth_permission|alembic_version|goose_db_version|flyway_schema_history|sequelizemeta|schema_info)$`)

// recordsSchema reports whether the request writes only tables that match schemaRecord.
func (r *request) recordsSchema() bool {
	isOther := func(table string) bool { return !schemaRecord.MatchString(table) }
	return !slices.ContainsFunc(r.steps, func(s *step) bool { return s.writesRows() && slices.ContainsFunc(s.Targets, isOther) })
}

// missesParent reports whether a request has violated a foreign key, and finds no row in a query if it
// runs after the other. It then cannot write its row either. The deletion of a parent that has gained
// a child is different: in a serial order its query finds more rows, and it deletes those too.
func (s suspect) missesParent() bool {
	failed := s.interleaved.deviation
	return failed.code == string(sqlstate.ForeignKeyViolation) && slices.ContainsFunc(s.serial, func(t *trial) bool {
		d := t.deviation
		if d == nil || d.side.name != failed.side.name {
			return false
		}
		findsNothing := d.code == "" && len(d.rows) == 0
		return findsNothing && len(d.step().Rows) > 0
	})
}

// skipsLocks reports whether SKIP LOCKED explains why the result of B differs from the serial order A, B.
// A must hold a lock on that table at the pause: otherwise both may have claimed the same row.
func (s suspect) skipsLocks() bool {
	last := s.serial[len(s.serial)-1]
	d := last.deviation
	return d != nil && d.step().skipsLocked() && intersect(d.step().Tables, s.a.lockedBefore(s.pause))
}

// testsRowAgain reports whether A updates the table of its query with a condition on the old value.
func (s suspect) testsRowAgain() bool {
	return slices.ContainsFunc(s.a.steps[s.read+1:], func(write *step) bool { return write.testsRow() && intersect(write.Targets, s.query().Tables) })
}

// hasCleanup reports whether one of two different requests writes only by DELETE without a condition.
// Such a request has no values, so it meets another only as a borrowed one, in a deadlock.
func (p *pair) hasCleanup() bool {
	isOther := func(w *step) bool { return !w.Is(0, "delete") || w.Index("where") >= 0 }
	return p.a != p.b && (!slices.ContainsFunc(p.a.writes(), isOther) || !slices.ContainsFunc(p.b.writes(), isOther))
}

// cleansUp reports whether one of two different requests has emptied a table. It would have deleted
// whatever it had read, so a stale read does no harm.
func (s suspect) cleansUp() bool {
	t := s.interleaved
	isEmptied := func(table string) bool { return len(t.before[table].rows) > 0 && len(t.after[table].rows) == 0 }
	return s.a != s.b && slices.ContainsFunc(slices.Concat(s.a.emptiedTables(), s.b.emptiedTables()), isEmptied)
}

// writes returns the steps that write rows.
func (r *request) writes() []*step {
	return slices.DeleteFunc(slices.Clone(r.steps), func(s *step) bool { return !s.writesRows() })
}

// insertsRegardless reports whether A only inserts, and the suite sends the same values both when the
// query finds rows and when it finds none. The query is then no test for existence. Drivers that begin
// transactions implicitly put a test's assertions into the transaction of the next write.
func (s suspect) insertsRegardless() bool {
	query, writes := s.query(), s.a.writes()
	if slices.ContainsFunc(writes, func(w *step) bool { return !w.Is(0, "insert") || w.reads() }) {
		return false
	}
	hasOppositeResult := func(other *step) bool {
		return (len(other.Rows) == 0) != (len(query.Rows) == 0) && other.repeats(query)
	}
	return s.a.recursAfter(hasOppositeResult)
}

// writesRegardless reports whether the recording shows what A does after B: the suite has received the
// result that A's query would then have, and has sent the same writes. Neither the name nor the type
// of a column can show that, since an application may decide on any of them.
func (s suspect) writesRegardless() bool {
	afterB := s.serial[0]
	d := afterB.deviation
	if d == nil || d.side != afterB.a || d.code != "" {
		return false
	}
	// The trial has stopped at its first deviation, so a later query may be outdated too.
	if slices.ContainsFunc(s.a.steps[d.index+1:], (*step).reads) {
		return false
	}
	return s.a.recursAfter(func(other *step) bool {
		return other.repeats(d.step()) && slices.EqualFunc(other.Rows, d.rows, d.equalRows)
	})
}

// recursAfter reports whether a recorded request has a query for which matches returns true, and then
// sends the same writes as r.
func (r *request) recursAfter(matches func(*step) bool) bool {
	writes := r.writes()
	return slices.ContainsFunc(r.timeline.requests, func(other *request) bool {
		beforeWrites := other.steps[:slices.IndexFunc(other.steps, (*step).writesRows)]
		return slices.ContainsFunc(beforeWrites, matches) && slices.EqualFunc(other.writes(), writes, (*step).repeats)
	})
}

// equalRows reports whether two rows with the result's columns are equal, apart from the values of
// times, which no replay repeats. NULL differs from every value, since it often means "unclaimed".
func (r result) equalRows(a, b [][]byte) bool {
	if len(a) != len(b) {
		return false
	}
	for i, f := range r.fields {
		if (a[i] == nil) != (b[i] == nil) {
			return false
		}
		if !isTime(f.DataTypeOID) && !bytes.Equal(a[i], b[i]) {
			return false
		}
	}
	return true
}

// timestamp matches a time in ISO format. Its groups have the digits that no rounding changes.
var timestamp = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d(?:\.\d{1,3})?).*`)

// repeats reports whether two statements are equal, apart from times.
func (s *step) repeats(other *step) bool {
	equal := func(a, b string) bool { return a == b || timestamp.MatchString(a) && timestamp.MatchString(b) }
	return s.fingerprint() == other.fingerprint() && slices.EqualFunc(s.inputs(), other.inputs(), equal)
}

// upsertsOnce reports whether a request that has counted rows or found none writes only with ON CONFLICT,
// and its repetition adds nothing. A key that never conflicts, such as one with NULL, does add a row.
func (s suspect) upsertsOnce() bool {
	isOther := func(w *step) bool { return !w.isUpsert() }
	lacksValues := len(s.query().Rows) == 0 || s.query().Is(1, "count")
	repeatsUpserts := s.a == s.b && !slices.ContainsFunc(s.a.writes(), isOther)
	return repeatsUpserts && lacksValues && s.interleaved.sameRows(s.serial[0])
}

// writesBack reports whether the request updates a row with a value that it seems to have from a query.
// Only a long value, such as a time, is evidence of that.
func (r *request) writesBack(query *step) bool {
	normalize := func(value string) string { return timestamp.ReplaceAllString(value, "$1 $2") }
	returned := map[string]bool{}
	for _, value := range query.outputs() {
		returned[normalize(value)] = len(value) >= minUnique && !slices.Contains(query.inputs(), value)
	}
	for _, w := range r.writes() {
		for i := 0; w.Is(0, "update") && i < w.Index("where"); i++ {
			value, ok := w.input(i)
			if ok && returned[normalize(value)] {
				return true
			}
		}
	}
	return false
}

// doubtSerialOrders returns a reason other than a race for which B has deviated in a serial order, or "".
func (s suspect) doubtSerialOrders(ctx context.Context) (string, error) {
	last := s.serial[len(s.serial)-1]
	d := last.deviation
	switch {
	case d == nil || d.side != last.b:
		return "", nil
	case s.a == s.b: // B has run first, so the cause is something like the time
		return "the results also vary without a second request", nil
	case d.index >= s.b.separate || s.belongsTo(d.step(), s.b):
		return "", nil
	}
	// A may still have overwritten B, which only the rows of a complete serial order show.
	shortened := *s.b
	shortened.steps = slices.DeleteFunc(slices.Clone(s.b.steps), func(query *step) bool {
		return slices.Contains(s.b.steps[:s.b.separate], query) && query.reads() && !s.belongsTo(query, s.b)
	})
	t, err := s.tryOnCopy(ctx, order{s.a, &shortened, len(s.a.steps)})
	if err != nil || t.deviation != nil || !s.interleaved.sameUpdates(t) {
		return "", err
	}
	return mayBeAssertion, nil
}

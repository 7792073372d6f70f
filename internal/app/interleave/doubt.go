package interleave

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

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
	case s.onlyTextIsStale():
		return "the other request only replaces a text, and the last write wins in a serial order too", nil
	case s.editsOtherColumns():
		return "the requests update different columns of a row that they load as a whole", nil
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
		return d != nil && d.side.name == failed.side.name && d.code == "" && len(d.rows) == 0 && len(d.step().Rows) > 0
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
	return slices.ContainsFunc(s.a.timeline.requests, func(r *request) bool {
		beforeWrites := r.steps[:slices.IndexFunc(r.steps, (*step).writesRows)]
		return slices.ContainsFunc(beforeWrites, hasOppositeResult) && slices.EqualFunc(r.writes(), writes, (*step).repeats)
	})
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
	return s.a == s.b && lacksValues && !slices.ContainsFunc(s.a.writes(), isOther) && s.interleaved.sameRows(s.serial[0])
}

// change is a value that a query returns otherwise in a serial order.
type change struct {
	pgconn.FieldDescription
	old, current string
	wasSet       bool // the first value of a column often marks a claim
}

// changesIn returns the values by which a serial order has deviated from the interleaving, apart from
// later times. It returns nil unless both results have one row.
func (s suspect) changesIn(serial *trial) (all []change) {
	d, results := serial.deviation, s.interleaved.b.results
	if d != nil && d.side == serial.a {
		results = s.interleaved.a.results
	}
	if d == nil || len(d.rows) != 1 || len(results[d.index].rows) != 1 {
		return nil
	}
	stale := results[d.index].rows[0]
	for i, f := range d.fields {
		c := change{f, d.text(stale, i), d.text(d.rows[0], i), len(stale[i]) > 0}
		if c.old != c.current && !(c.wasSet && isTime(f.DataTypeOID)) {
			all = append(all, c)
		}
	}
	return all
}

// sends reports whether a write of the request has a value.
func (r *request) sends(value string) bool {
	return slices.ContainsFunc(r.writes(), func(w *step) bool { return slices.Contains(w.inputs(), value) })
}

// onlyTextIsStale reports whether B has changed nothing but plain texts in the row of A's query, and A
// does not write their old values anywhere. A transaction that writes the whole row back does not
// qualify, since it would undo a change of any other column.
func (s suspect) onlyTextIsStale() bool {
	first := s.serial[0]
	changes := s.changesIn(first)
	if len(changes) == 0 || first.deviation.side != first.a || s.read >= s.a.separate && s.a.writesBack(s.query()) {
		return false
	}
	return !slices.ContainsFunc(changes, func(c change) bool {
		return !c.wasSet || !isPlainText(c.FieldDescription, c.current) || s.a.sends(c.old)
	})
}

// editsOtherColumns reports whether two requests only update different columns, and one of them has read
// those of the other only because it loads the whole row. It would have done the same after the other.
func (s suspect) editsOtherColumns() bool {
	isOther := func(w *step) bool { return !w.Is(0, "update") }
	if slices.ContainsFunc(slices.Concat(s.a.writes(), s.b.writes()), isOther) || intersect(s.a.assigned(), s.b.assigned()) {
		return false
	}
	return slices.ContainsFunc(s.serial, func(t *trial) bool {
		changes := s.changesIn(t)
		mayDecide := func(c change) bool {
			return !c.wasSet || c.DataTypeOID == pgtype.BoolOID || stateColumn.MatchString(c.Name) || t.deviation.side.sends(c.old)
		}
		return len(changes) > 0 && t.deviation.step().loadsRow() && !slices.ContainsFunc(changes, mayDecide)
	})
}

// assigned returns the columns that the request updates.
func (r *request) assigned() (columns []string) {
	for _, w := range r.writes() {
		columns = append(columns, w.assigned()...)
	}
	return columns
}

var (
	// stateColumn matches the columns on whose text an application usually decides.
	stateColumn = regexp.MustCompile(`(?i)stat(e|us)|stage|step|phase|role|owner|lock|token|version|hash|tag|_by$|id$`)
	// encodedText matches lists, documents, numbers and tokens, which may be computed from the old value.
	encodedText = regexp.MustCompile(`[,;|{\[\n]|^[-+.\d]+$|[\w+/=-]{20}`)
)

// isPlainText reports whether a column has a value like a name or a title.
func isPlainText(f pgconn.FieldDescription, value string) bool {
	isText := f.DataTypeOID == pgtype.TextOID || f.DataTypeOID == pgtype.VarcharOID
	return isText && !stateColumn.MatchString(f.Name) && !encodedText.MatchString(value)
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
			if ok && returned[normalize(value)] && !strings.Contains(strings.ToLower(w.columnOf(i)), "updated") {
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

package always

import (
	"maps"
	"regexp"
	"slices"

	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/types"
)

// Coverage records whether a run could have broken an invariant.
type Coverage struct {
	// ReadsData is set if the query has read a table, a sequence or a view of the catalog.
	ReadsData bool
	// ReadsSequence is set if it has read a sequence, whose value includes reserved numbers.
	ReadsSequence bool
	// Changed is the number of commits that wrote that data. The first state and the set-up do not count.
	Changed int
	// NoRows is set if the query computes a condition for each row, and has never returned one. It
	// is not set for a query that lists violations, such as SELECT id FROM t WHERE balance < 0.
	NoRows bool
}

// catalogView matches the names of the catalog's views. Every query reads the catalog to resolve
// names, so its reads do not show whether the catalog is its subject.
var catalogView = regexp.MustCompile(`(?i)\b(from|join)\s+"?(pg_|information_schema\b|crdb_internal\b)`)

// addCoverage accounts for a successful evaluation. readBefore holds the tables that the previous
// evaluation has read, and is nil for the first.
func (c *check) addCoverage(q *query, commit *Commit, readBefore map[uint64]bool, got *answer) {
	if q.Evaluated == 1 {
		q.onCatalog = catalogView.MatchString(q.Query)
		q.NoRows = !listsViolations(q.Query, got)
	}
	sequences := table(schema.SequenceKey(0))
	isData := func(id uint64) bool { return isUserTable(id) || id == sequences || q.onCatalog }
	q.NoRows = q.NoRows && len(got.Values) == 0
	q.ReadsSequence = q.ReadsSequence || q.read[sequences]
	q.ReadsData = q.ReadsData || slices.ContainsFunc(slices.Sorted(maps.Keys(q.read)), isData)
	wasRead := func(id uint64) bool { return isData(id) && (readBefore[id] || q.read[id]) }
	c.listColumns(q)
	written := slices.DeleteFunc(commit.tables(), func(id uint64) bool { return !wasRead(id) })
	for _, id := range slices.Sorted(maps.Keys(c.catalog.replaced)) {
		if c.catalog.replaced[id] && wasRead(id) {
			written = append(written, id)
		}
	}
	byWorkload := commit.began >= q.SetupEnd && (q.WorkloadEnd == 0 || commit.began <= q.WorkloadEnd)
	if readBefore != nil && byWorkload && len(written) > 0 {
		q.Changed++
		c.addUpdate(q, commit, written)
	}
}

var selectsFalse = regexp.MustCompile(`(?i)\bselect\s+(distinct\s+)?false\b`)

// listsViolations reports whether any row of a query would break the invariant.
func listsViolations(query string, got *answer) bool {
	isOther := func(c conn.Column) bool { return c.Type.Family != types.BoolType.Family }
	return len(got.columns) == 0 || selectsFalse.MatchString(query) || slices.ContainsFunc(got.columns, isOther)
}

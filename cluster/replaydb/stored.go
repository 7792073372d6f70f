package replaydb

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"simulacrum/cluster/always"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/types"
	"simulacrum/workloads/replay"
)

// storedAudit compares stored rows with their descriptors. It reads the applied commands rather
// than the cluster, so it also sees indexes and tables that are gone by the end of the run.
type storedAudit struct {
	replay.Audit
	scan func(span keys.Span, at hlc.Timestamp) []kv.KeyValue
}

// AuditStoredData implements replay.Database.
func (d *Database) AuditStoredData() replay.Audit {
	a := &storedAudit{scan: d.archive().Scan}
	versions := slices.Concat(d.record.Histories(schema.DescriptorRecords())...)
	slices.SortStableFunc(versions, func(a, b always.Version) int { return a.Timestamp.Compare(b.Timestamp) })
	var history schema.History
	current := map[catalog.ID]*catalog.Table{}
	for len(versions) > 0 && len(a.Problems) == 0 {
		at, event := versions[0].Timestamp, versions[0].Event
		var values [][]byte
		for ; len(versions) > 0 && versions[0].Timestamp == at; versions = versions[1:] {
			values = append(values, versions[0].Value)
		}
		tables, err := history.Apply(values)
		if err != nil {
			a.Problems = append(a.Problems, fmt.Sprintf("at %s: %v", at, err))
		}
		for _, t := range tables {
			a.transition(current[t.ID], t, at)
			current[t.ID] = t
		}
		for _, t := range tables {
			if problem := descriptorProblem(t, current); problem != "" {
				a.fail(t, at, "%s", problem)
			}
		}
		if len(a.Problems) > 0 {
			a.Event = event
		}
	}
	for _, id := range slices.Sorted(maps.Keys(current)) {
		if len(a.Problems) == 0 {
			a.table(current[id], nil, hlc.Timestamp{Wall: math.MaxInt64})
		}
	}
	return a.Audit
}

// transition audits the indexes that a new descriptor retires just before its timestamp, and those
// that it publishes at its timestamp. old is nil for a new table.
func (a *storedAudit) transition(old, t *catalog.Table, at hlc.Timestamp) {
	if slices.ContainsFunc(publicIndexes(old), func(x *catalog.Index) bool { return !isPublic(t, x.ID) }) {
		a.table(old, t, at.Prev())
	}
	a.table(t, old, at)
	if isStored(old) && isStored(t) && old.Primary().ID == t.Primary().ID {
		a.droppedColumns(old, t, at)
	}
}

func isStored(t *catalog.Table) bool { return t != nil && !t.Dropped && len(t.Indexes) > 0 }

func publicIndexes(t *catalog.Table) []*catalog.Index {
	var all []*catalog.Index
	for i := 0; isStored(t) && i < len(t.Indexes); i++ {
		if t.Indexes[i].State == catalog.Public {
			all = append(all, &t.Indexes[i])
		}
	}
	return all
}

func isPublic(t *catalog.Table, id catalog.IndexID) bool {
	return slices.ContainsFunc(publicIndexes(t), func(x *catalog.Index) bool { return x.ID == id })
}

func (a *storedAudit) fail(t *catalog.Table, at hlc.Timestamp, format string, args ...any) {
	when := "at " + at.String()
	if at.Wall == math.MaxInt64 {
		when = "at the end"
	}
	a.Problems = append(a.Problems, fmt.Sprintf("table %s, version %d, %s: ", t.Name, t.Version, when)+fmt.Sprintf(format, args...))
}

// table decodes all rows, and compares them with each public index that is not public in skip.
func (a *storedAudit) table(t, skip *catalog.Table, at hlc.Timestamp) {
	if !isStored(t) {
		return
	}
	a.Checked++
	var columns []*catalog.Column
	for i := range t.Columns {
		if c := &t.Columns[i]; c.State == catalog.Public && !c.Virtual {
			columns = append(columns, c)
		}
	}
	rows := a.read(t, t.Primary(), columns, at)
	for i, c := range columns {
		if c.NotNull && slices.ContainsFunc(rows, func(r []types.Datum) bool { return r[i] == nil }) {
			a.fail(t, at, "column %s is NOT NULL, but a row has no value", c.Name)
		}
	}
	for _, x := range publicIndexes(t)[1:] {
		if !isPublic(skip, x.ID) && len(a.Problems) == 0 {
			a.index(t, x, columns, rows, at)
		}
	}
}

// read decodes columns of all entries of an index.
func (a *storedAudit) read(t *catalog.Table, x *catalog.Index, columns []*catalog.Column, at hlc.Timestamp) [][]types.Datum {
	var ids []catalog.ColumnID
	var vectors []*types.Vec
	for _, c := range columns {
		ids, vectors = append(ids, c.ID), append(vectors, types.NewVec(c.Type, 0))
	}
	index, err := row.NewIndex(t, x)
	var decoder *row.Decoder
	if err == nil {
		decoder, err = index.Decoder(ids)
	}
	if err != nil {
		a.fail(t, at, "%v", err)
		return nil
	}
	var rows [][]types.Datum
	for n, entry := range a.scan(index.Span(), at) {
		if err := decoder.Row(entry.Key, entry.Value, vectors); err != nil {
			a.fail(t, at, "%v", err)
			return nil
		}
		values := make([]types.Datum, len(vectors))
		for i, v := range vectors {
			values[i] = v.Get(n)
		}
		rows = append(rows, values)
	}
	return rows
}

// index compares the stored columns of an index with the table's rows. It evaluates no expression,
// so a partial or inverted index need only have no entry without a row.
func (a *storedAudit) index(t *catalog.Table, x *catalog.Index, columns []*catalog.Column, rows [][]types.Datum, at hlc.Timestamp) {
	index, err := row.NewIndex(t, x)
	if err != nil {
		a.fail(t, at, "%v", err)
		return
	}
	var shared []*catalog.Column
	var positions []int
	for i, c := range columns {
		if isTerm := x.Inverted && x.Columns[len(x.Columns)-1].Column == c.ID; index.Has(c.ID) && !isTerm {
			shared, positions = append(shared, c), append(positions, i)
		}
	}
	entries := map[string]int{} // looked up only
	texts := make([]string, len(rows))
	for i, r := range rows {
		projected := make([]types.Datum, len(positions))
		for j, p := range positions {
			projected[j] = r[p]
		}
		texts[i] = describe(shared, projected)
		entries[texts[i]] = 0
	}
	for _, entry := range a.read(t, x, shared, at) {
		text := describe(shared, entry)
		if n, ok := entries[text]; !ok || n > 0 && !x.Inverted {
			a.fail(t, at, "index %s has an entry without a row: %s", x.Name, text)
			return
		}
		entries[text]++
	}
	if i := slices.IndexFunc(texts, func(text string) bool { return entries[text] == 0 }); i >= 0 && x.Predicate == "" && !x.Inverted {
		a.fail(t, at, "index %s has no entry for the row %s", x.Name, texts[i])
	}
}

func describe(columns []*catalog.Column, values []types.Datum) string {
	parts, format := make([]string, len(values)), types.DefaultFormat()
	for i, d := range values {
		if parts[i] = columns[i].Name + " IS NULL"; d != nil {
			parts[i] = columns[i].Name + " = " + types.FormatText(d, columns[i].Type, &format)
		}
	}
	return strings.Join(parts, ", ")
}

// droppedColumns checks that the last step of a job removes a column only after its values.
func (a *storedAudit) droppedColumns(old, t *catalog.Table, at hlc.Timestamp) {
	before := *old
	before.Columns = slices.Clone(old.Columns)
	var gone []*catalog.Column
	for i := range before.Columns {
		switch c := &before.Columns[i]; {
		case t.Column(c.ID) != nil || c.Virtual:
		case c.Job == 0:
			return // a change in one transaction leaves the values, as PostgreSQL does
		default:
			c.Missing, gone = nil, append(gone, c)
		}
	}
	if len(gone) == 0 {
		return
	}
	for _, r := range a.read(&before, before.Primary(), gone, at) {
		if slices.ContainsFunc(r, func(d types.Datum) bool { return d != nil }) {
			a.fail(t, at, "a row still stores a dropped column: %s", describe(gone, r))
			return
		}
	}
}

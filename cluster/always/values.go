package always

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	rowcodec "simulacrum/db/sql/row"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/types"
)

// Column is a stored column. Without a Name, it stands for the existence of the table's rows.
type Column struct {
	Table string // of a partition: its root
	Name  string
	InKey bool // it is a part of the primary key
}

// Update is a set of columns, with the number of commits that changed exactly these.
type Update struct {
	Columns []Column
	Commits int
}

// Values records which values the commits of Coverage.Changed have changed, in rows that a query reads.
type Values struct {
	Columns []Column // of the tables that it has read
	Updates []Update
	// FoundRows is set if a read of one of those tables has returned a row.
	FoundRows bool

	listed  map[*catalog.Table]bool
	updates map[string]int // positions in Updates, by their printed columns
}

// descriptors holds the tables as of the last commit.
type descriptors struct {
	history schema.History
	tables  map[uint64]*catalog.Table
	// replaced has the tables to which that commit gave another primary index, as TRUNCATE does.
	replaced map[uint64]bool
}

func (d *descriptors) apply(commit *Commit) error {
	var values [][]byte
	span := schema.DescriptorRecords()
	for _, w := range commit.writes {
		if w.exists && span.ContainsKey(w.key) {
			values = append(values, w.value)
		}
	}
	clear(d.replaced)
	if values == nil {
		return nil
	}
	tables, err := d.history.Apply(values)
	for _, t := range tables {
		if id := uint64(t.ID); len(t.Indexes) > 0 {
			d.replaced[id] = d.tables[id] != nil && d.tables[id].Primary().ID != t.Primary().ID
			d.tables[id] = t
		}
	}
	return err
}

// root returns the table of which t is a partition, or else t.
func (d *descriptors) root(t *catalog.Table) *catalog.Table {
	for len(t.Parents) > 0 && d.tables[uint64(t.Parents[0])] != nil {
		t = d.tables[uint64(t.Parents[0])]
	}
	return t
}

// columns returns the columns of a table for which keep returns true.
func (d *descriptors) columns(t *catalog.Table, keep func(*catalog.Column) bool) (all []Column) {
	root := d.root(t)
	for i := range t.Columns {
		if c := &t.Columns[i]; !c.Virtual && keep(c) {
			inKey := slices.ContainsFunc(t.Primary().Columns, func(k catalog.IndexColumn) bool { return k.Column == c.ID })
			all = append(all, Column{root.Name, c.Name, inKey})
		}
	}
	return all
}

func everyColumn(*catalog.Column) bool { return true }

// rowReads records what the last evaluation has read, more precisely than by table.
type rowReads struct {
	indexes map[indexID]bool // whether each has returned a row
	fresh   map[string]bool  // the returned keys that the last commit has written
}

type indexID struct{ table, index uint64 }

func indexOf(k keys.Key) (id indexID) {
	if len(k) > 0 {
		var rest []byte
		id.table, rest, _ = keys.DecodeUint(k[1:])
		id.index, _, _ = keys.DecodeUint(rest)
	}
	return id
}

// noteRows records the result of a read that starts at a key.
func (s *store) noteRows(start keys.Key, rows ...kv.KeyValue) {
	id := indexOf(start)
	s.reads.indexes[id] = s.reads.indexes[id] || len(rows) > 0
	for _, row := range rows {
		if row.Timestamp == s.at {
			s.reads.fresh[string(row.Key)] = true
		}
	}
}

// selectsByKey reports whether the evaluation has found rows of a table, and only by their primary
// keys. It then depends on no others. Through another index, a row that it did not read could have qualified.
func (r *rowReads) selectsByKey(t *catalog.Table) bool {
	for _, x := range t.Indexes[1:] {
		if _, read := r.indexes[indexID{uint64(t.ID), uint64(x.ID)}]; read {
			return false
		}
	}
	return r.indexes[indexID{uint64(t.ID), uint64(t.Primary().ID)}]
}

// listColumns adds the columns of the tables that the query has just read, and notes whether they had rows.
func (c *check) listColumns(q *query) {
	v := &q.Values
	for index, found := range c.reads.indexes { //determinism:ok the result does not depend on the order
		v.FoundRows = v.FoundRows || found && isUserTable(index.table)
	}
	for _, id := range slices.Sorted(maps.Keys(q.read)) {
		if t := c.catalog.tables[id]; t != nil && !v.listed[t] {
			v.listed[t] = true
			known := func(column Column) bool { return slices.Contains(v.Columns, column) }
			v.Columns = append(v.Columns, slices.DeleteFunc(c.catalog.columns(t, everyColumn), known)...)
		}
	}
}

// addUpdate accounts for the last commit, which has written the given tables of the query.
func (c *check) addUpdate(q *query, commit *Commit, tables []uint64) {
	var changed []Column
	for _, id := range tables {
		changed = append(changed, c.changedColumns(commit, id)...)
	}
	v, key := &q.Values, fmt.Sprint(changed)
	if _, known := v.updates[key]; !known {
		v.updates[key] = len(v.Updates)
		v.Updates = append(v.Updates, Update{Columns: changed})
	}
	v.Updates[v.updates[key]].Commits++
}

// changedColumns returns the columns of a table that the last commit has changed, in the rows on which
// the last evaluation depends. An inserted or deleted row changes all of them.
func (c *check) changedColumns(commit *Commit, id uint64) []Column {
	t := c.catalog.tables[id]
	if t == nil { // a sequence or the catalog
		return []Column{{}}
	}
	primary, byKey := indexID{id, uint64(t.Primary().ID)}, c.reads.selectsByKey(t)
	otherRows := c.catalog.replaced[id]
	var updated []int
	for i, w := range commit.writes {
		existed := c.old[i].Key != nil
		switch unread := w.exists && byKey && !c.reads.fresh[string(w.key)]; {
		case indexOf(w.key) != primary || unread:
		case existed != w.exists || w.reinserted:
			otherRows = true
		case existed && !bytes.Equal(w.value, c.old[i].Value):
			updated = append(updated, i)
		}
	}
	if otherRows {
		return append(c.catalog.columns(t, everyColumn), Column{Table: t.Name})
	}
	return c.catalog.columns(t, func(column *catalog.Column) bool {
		return slices.ContainsFunc(updated, func(i int) bool { return differs(t, column, c.old[i], commit.writes[i].value) })
	})
}

// differs reports whether a row's new value has changed a column. It is false if the column cannot be
// decoded, as while it is being added.
func differs(t *catalog.Table, column *catalog.Column, old kv.KeyValue, value []byte) bool {
	index, err := rowcodec.IndexOf(t, t.Primary())
	if err != nil {
		return false
	}
	decoder, err := index.DecoderOf([]catalog.ColumnID{column.ID})
	both := []*types.Vec{types.NewVec(column.Type, 2)}
	if err != nil || decoder.Row(old.Key, old.Value, both) != nil || decoder.Row(old.Key, value, both) != nil {
		return false
	}
	before, after := both[0].Get(0), both[0].Get(1)
	if before == nil || after == nil {
		return before != nil || after != nil
	}
	// Some types have no order, but all have a text.
	return types.FormatText(before, column.Type, nil) != types.FormatText(after, column.Type, nil)
}

// Definitions returns, by name, every text that a view, a routine or a virtual column has had.
func (r *Record) Definitions() map[string][]string {
	all := map[string][]string{}
	add := func(name, text string) {
		if text != "" && !slices.Contains(all[name], text) {
			all[name] = append(all[name], text)
		}
	}
	for _, v := range slices.Concat(r.Histories(schema.DescriptorRecords())...) {
		var object struct {
			Routine struct{ Name, Body string }
			Table   struct {
				Name    string
				View    struct{ Query string }
				Columns []struct {
					Name, Computed string
					Virtual        bool
				}
			}
		}
		text, err := schema.RecordJSON(v.Key, v.Value)
		if err != nil || json.Unmarshal(text, &object) != nil {
			continue // Check reports a damaged descriptor
		}
		add(object.Routine.Name, object.Routine.Body)
		add(object.Table.Name, object.Table.View.Query)
		for _, column := range object.Table.Columns {
			if column.Virtual {
				add(column.Name, column.Computed)
			}
		}
	}
	return all
}

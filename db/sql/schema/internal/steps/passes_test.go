package steps

import (
	"slices"
	"testing"

	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/records"
)

func TestPasses(t *testing.T) {
	const table, job = 50, 7
	at := func(index uint64, row string) keys.Key { return append(keys.IndexPrefix(table, index), row...) }
	for _, c := range []struct {
		name    string
		newKey  []catalog.IndexColumn
		resume  keys.Key
		ends    bool // the step reaches the last row
		indexes []catalog.IndexID
		from    keys.Key // where the step starts
		next    keys.Key
	}{
		{"the start", []catalog.IndexColumn{{Column: 2}}, nil, false, []catalog.IndexID{3}, nil, at(3, "z")},
		{"the end of the first pass", []catalog.IndexColumn{{Column: 2}}, at(3, "a"), true, []catalog.IndexID{3}, at(1, "a"), at(4, "")},
		{"the second pass", []catalog.IndexColumn{{Column: 2}}, at(4, "a"), false, []catalog.IndexID{4}, at(1, "a"), at(4, "z")},
		{"a job of a release with one pass", []catalog.IndexColumn{{Column: 2}}, at(1, "a"), false, []catalog.IndexID{3}, nil, at(3, "z")},
		{"a key without duplicates", []catalog.IndexColumn{{Column: 2}, {Column: 1}}, at(1, "a"), false, []catalog.IndexID{3, 4}, at(1, "a"), at(1, "z")},
	} {
		tab := &catalog.Table{Header: catalog.Header{ID: table}, Indexes: []catalog.Index{
			{ID: 1, Columns: []catalog.IndexColumn{{Column: 1}}}, {ID: 2}, {ID: 3, Job: job, Columns: c.newKey}, {ID: 4, Job: job, Copy: true},
		}}
		j := &records.Job{ID: job, Resume: c.resume}
		p := currentPass(tab, j)
		var from keys.Key
		err := p.run(tab, j, func() error {
			from = j.Resume
			j.Resume = at(1, "z")
			j.Filled = c.ends
			return nil
		})
		hasID := func(x *catalog.Index, id catalog.IndexID) bool { return x.ID == id }
		if err != nil || !slices.EqualFunc(p.indexes, c.indexes, hasID) || !from.Equal(c.from) || !j.Resume.Equal(c.next) || j.Filled {
			t.Errorf("%s: the step fills %d indexes from %v, and leaves %v and Filled = %t (%v)", c.name, len(p.indexes), from, j.Resume, j.Filled, err)
		}
	}
}

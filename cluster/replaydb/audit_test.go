package replaydb

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/types"
)

// table returns t (k PRIMARY KEY, v NOT NULL, w) with an index on v. A job is dropping w.
func table() *catalog.Table {
	t := &catalog.Table{Header: catalog.Header{ID: 60, Name: "t"}}
	for i, name := range []string{"k", "v", "w"} {
		t.Columns = append(t.Columns, catalog.Column{ID: catalog.ColumnID(i + 1), Name: name, Type: types.IntType, State: catalog.Public, NotNull: i < 2})
	}
	t.Columns[2].State, t.Columns[2].Job = catalog.DeleteOnly, 1
	t.Indexes = []catalog.Index{
		{ID: 1, Name: "primary", Unique: true, State: catalog.Public, Columns: []catalog.IndexColumn{{Column: 1}}},
		{ID: 2, Name: "i", State: catalog.Public, Columns: []catalog.IndexColumn{{Column: 2}}, Suffix: []catalog.ColumnID{1}},
	}
	return t
}

func TestStoredAudit(t *testing.T) {
	entry := func(index int, values ...types.Datum) kv.KeyValue {
		desc := table()
		x, err := row.NewIndex(desc, &desc.Indexes[index])
		if err != nil {
			t.Fatal(err)
		}
		encoder, err := x.Encoder([]catalog.ColumnID{1, 2, 3})
		if err != nil {
			t.Fatal(err)
		}
		key, value, err := encoder.Entry(values)
		if err != nil {
			t.Fatal(err)
		}
		return kv.KeyValue{Key: key, Value: value}
	}
	one, two := types.Int(1), types.Int(2)
	for _, c := range []struct {
		stored []kv.KeyValue
		want   string
	}{
		{[]kv.KeyValue{entry(0, one, two, nil), entry(1, one, two, nil)}, ""},
		{[]kv.KeyValue{entry(0, one, two, nil)}, "index i has no entry for the row k = 1, v = 2"},
		{[]kv.KeyValue{entry(0, one, two, nil), entry(1, one, one, nil)}, "index i has an entry without a row: k = 1, v = 1"},
		{[]kv.KeyValue{entry(0, one, nil, nil), entry(1, one, nil, nil)}, "column v is NOT NULL"},
		{[]kv.KeyValue{entry(0, one, two, two), entry(1, one, two, nil)}, "still stores a dropped column: w = 2"},
	} {
		a := &storedAudit{scan: func(span keys.Span, _ hlc.Timestamp) []kv.KeyValue {
			return slices.DeleteFunc(slices.Clone(c.stored), func(e kv.KeyValue) bool { return !span.ContainsKey(e.Key) })
		}}
		next := table()
		next.Columns, next.Indexes = next.Columns[:2], next.Indexes[:1]
		a.transition(table(), next, hlc.Timestamp{Wall: 10})
		if got := strings.Join(a.Problems, "\n"); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestJobTransitions(t *testing.T) {
	canceled := &schema.JobFailure{}
	for _, c := range []struct {
		from, to schema.Job
		valid    bool
	}{
		{schema.Job{Status: schema.JobRunning}, schema.Job{Status: schema.JobRunning, Rows: 5}, true},
		{schema.Job{Status: schema.JobPaused}, schema.Job{Status: schema.JobRunning}, true},
		{schema.Job{Status: schema.JobPaused}, schema.Job{Status: schema.JobPaused}, false},
		{schema.Job{Status: schema.JobPaused}, schema.Job{Status: schema.JobRunning, Rows: 5}, false},
		{schema.Job{Status: schema.JobReverting, Failure: canceled}, schema.Job{Status: schema.JobCanceled}, true},
		{schema.Job{Status: schema.JobReverting, Failure: canceled}, schema.Job{Status: schema.JobSucceeded}, false},
		{schema.Job{Status: schema.JobSucceeded}, schema.Job{Status: schema.JobRunning}, false},
	} {
		if problem := invalidTransition(&c.from, &c.to); (problem == "") != c.valid {
			t.Errorf("%+v to %+v: %q", c.from, c.to, problem)
		}
	}
}

// addUniqueCopy adds the copy that job 2 makes of a unique index on a column.
func addUniqueCopy(t *catalog.Table, column catalog.ColumnID) {
	t.Indexes = append(t.Indexes, catalog.Index{ID: 3, Name: "i_3", Unique: true, Copy: true, Job: 2,
		State: catalog.WriteOnly, Columns: []catalog.IndexColumn{{Column: column}}})
}

// convertIndexedColumn adds what job 2 needs to change the type of v.
func convertIndexedColumn(t *catalog.Table) {
	t.Columns = append(t.Columns, catalog.Column{ID: 4, Name: "v_4", State: catalog.WriteOnly, Job: 2})
	addUniqueCopy(t, 4)
	t.Indexes[2].Copy = false
}

func TestDescriptorProblems(t *testing.T) {
	for _, c := range []struct {
		damage func(*catalog.Table)
		want   string
	}{
		{func(*catalog.Table) {}, ""},
		{func(t *catalog.Table) { t.Columns[0].NotNull = false }, "primary key is nullable"},
		{func(t *catalog.Table) { t.Indexes[1].Storing = []catalog.ColumnID{9} }, "index i has a column that does not exist"},
		{func(t *catalog.Table) { t.Indexes[1].State = catalog.WriteOnly }, "has no job"},
		{func(t *catalog.Table) { t.Checks = []catalog.Check{{Name: "c", Columns: []catalog.ColumnID{9}}} }, "constraint c has a column"},
		{func(t *catalog.Table) { t.References = nil }, "unknown to its parent"},
		{func(t *catalog.Table) { t.ForeignKeys = nil }, "has no constraint 1"},
		{func(t *catalog.Table) { t.Indexes[1].Predicate = "v > 0" }, "references no unique key"},
		{func(t *catalog.Table) { t.Checks = []catalog.Check{{Name: "c", Columns: []catalog.ColumnID{3}}} }, "constraint c depends on column 3"},
		{func(t *catalog.Table) { t.Triggers = []catalog.TriggerDef{{Name: "g", Columns: []catalog.ColumnID{9}}} }, "trigger g depends on column 9"},
		{func(t *catalog.Table) { addUniqueCopy(t, 2) }, ""},
		{func(t *catalog.Table) { addUniqueCopy(t, 3) }, "copy of a unique index that does not exist"},
		{convertIndexedColumn, ""},
		{func(t *catalog.Table) {
			convertIndexedColumn(t)
			t.Indexes[1].Unique = false
			t.ForeignKeys, t.References = nil, nil
		}, "copy of a unique index that does not exist"},
	} {
		desc := table()
		desc.Indexes[1].Unique = true
		desc.ForeignKeys = []catalog.ForeignKey{{ID: 1, Columns: []catalog.ColumnID{1}, RefTable: desc.ID, RefColumns: []catalog.ColumnID{2}}}
		desc.References = []catalog.Reference{{Table: desc.ID, Constraint: 1}}
		c.damage(desc)
		got := descriptorProblem(desc, map[catalog.ID]*catalog.Table{desc.ID: desc})
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

package indexes

import (
	"fmt"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/tabledesc"
)

// AddCopy adds an index that the job fills, to replace another.
func AddCopy(e *ddl.Statement, t *catalog.Table, x catalog.Index, old catalog.IndexID) {
	x.ID = t.NextIndex
	t.NextIndex++
	x.Name = tabledesc.FreeName(t, fmt.Sprintf("%s_%d", x.Name, x.ID))
	x.State = catalog.DeleteOnly
	x.Backfilled = false
	x.Job = e.Job.ID
	t.Indexes = append(t.Indexes, x)
	e.Job.Replace.Indexes = append(e.Job.Replace.Indexes, records.ReplacedIndex{New: x.ID, Old: old})
}

// BeginReplacement begins a job that replaces parts of a table.
func BeginReplacement(e *ddl.Statement, t *catalog.Table) error {
	// The copies would lack what another job is still adding.
	if len(tabledesc.Changing(t)) > 0 {
		return ddl.ErrWhole
	}
	e.Job.Tables = []catalog.ID{t.ID}
	e.Job.Replace = &records.Replacement{}
	return nil
}

// CopyAll adds the indexes that take the places of all that the table has: a primary key, and secondary ones with the IDs of those that they
// replace.
func CopyAll(e *ddl.Statement, t *catalog.Table, key catalog.Index, secondary []catalog.Index) {
	old := *t.Primary()
	// Until the swap the new key is a secondary index, so it must list all columns as stored.
	full := key
	full.Suffix = tabledesc.KeySuffix(&old, &key)
	full.Storing = nil
	for i := range t.Columns {
		if c := &t.Columns[i]; !c.Virtual && !tabledesc.InKey(&full, c.ID) {
			full.Storing = append(full.Storing, c.ID)
		}
	}
	AddCopy(e, t, full, old.ID)
	for _, x := range secondary {
		x.Suffix = tabledesc.KeySuffix(&key, &x)
		x.Copy = true
		x.Storing = slices.DeleteFunc(slices.Clone(x.Storing), func(id catalog.ColumnID) bool { return tabledesc.InKey(&x, id) })
		AddCopy(e, t, x, x.ID)
	}
}

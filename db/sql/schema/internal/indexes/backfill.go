package indexes

import (
	"fmt"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/fetch"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Backfill checks the predicate of a new index. It then writes the entries of all existing rows, or
// leaves that to the job.
func Backfill(e *ddl.Statement, t *catalog.Table, id catalog.IndexID) error {
	x := t.Index(id)
	if e.Job != nil {
		// All nodes must delete entries before any node writes one, or stale entries could remain.
		x.State = catalog.DeleteOnly
		x.Backfilled = false
		x.Job = e.Job.ID
		e.Job.Tables = []catalog.ID{t.ID}
		return validate.Predicate(e, t, x.Predicate)
	}
	// The query below must not read the index that it fills.
	x.State = catalog.WriteOnly
	if err := validate.Predicate(e, t, x.Predicate); err != nil {
		return err
	}
	if err := e.Preview(t); err != nil {
		return err
	}
	if err := e.BindRoutines(t); err != nil {
		return err
	}
	if err := validate.UniqueAcrossRegions(e, t, x); err != nil {
		return err
	}
	var names []string
	spec := fetch.WriteSpec{Table: t, Only: id, Sizes: e.Sizes.Write}
	for i := range t.Columns {
		if c := &t.Columns[i]; c.State == catalog.Public && (!c.Virtual || tabledesc.InEntry(x, c.ID)) {
			names = append(names, tree.Quote(c.Name))
			spec.Columns = append(spec.Columns, c.ID)
		}
	}
	w, err := fetch.NewWriter(e.Txn, spec)
	if err != nil {
		return err
	}
	sql := fmt.Sprintf("SELECT %s FROM [%d AS %s]", strings.Join(names, ", "), t.ID, tree.Quote(t.Name))
	if x.Predicate != "" {
		sql += " WHERE " + x.Predicate
	}
	row := make([]types.Datum, len(names))
	err = e.Runner.Run(sql, func(b *types.Batch) error {
		for i := range b.N {
			for j, v := range b.Cols {
				row[j] = v.Get(i)
			}
			if err := w.Write(e.Task, &fetch.Change{New: row}); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil {
		err = w.Finish(e.Task, false)
	}
	x.State = catalog.Public
	return err
}

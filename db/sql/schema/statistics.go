package schema

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// SetStatistics replaces what is known of a table's contents.
func (e *Editor) SetStatistics(t *catalog.Table, s *catalog.Statistics) error {
	b, err := records.EncodeRecord(s)
	if err != nil {
		return err
	}
	e.put(records.SystemKey(records.StatisticsTable, t.ID), b)
	e.log.Stats = append(e.log.Stats, t.ID)
	e.view.Snapshot.Stats[t.ID] = s
	return nil
}

// Alterable finds the table that ALTER TABLE or ALTER INDEX names, with its primary index or the named one. It fails if the session's user
// may not change the table, or the table has no rows of its own.
func (c *Catalog) Alterable(s *tree.AlterTable) (t *catalog.Table, x *catalog.Index, err error) {
	at := 0
	if s.Kind == "INDEX" {
		t, at, err = c.view.FindIndex(s.Name, s.Index)
	} else {
		t, err = c.Table(s.Name)
	}
	if err != nil {
		return nil, nil, err
	}
	if len(t.Indexes) == 0 {
		return nil, nil, sqlstate.New(sqlstate.WrongObjectType, "%q is not a table", t.Name)
	}
	return t, &t.Indexes[at], c.view.CheckAlter(t)
}

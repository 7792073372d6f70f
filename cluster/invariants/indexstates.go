package invariants

import (
	"fmt"

	"simulacrum/db/hlc"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/plan"
)

// Published implements conn.Observer.
func (s *Schema) Published(t *catalog.Table) {
	s.tables[plan.Version{ID: t.ID, Version: t.Version}] = t
}

// BackfillBegan implements conn.Observer.
func (s *Schema) BackfillBegan(at hlc.Timestamp, table plan.Version) {
	if first, ok := s.backfills[table]; !ok || at.Less(first) {
		s.backfills[table] = at
	}
}

// backfillBefore describes a backfill that began under the next version of a table before a transaction
// committed, and so misses the rows that this transaction writes. It returns "" if there is none.
func (s *Schema) backfillBefore(u use) string {
	next := plan.Version{ID: u.of.ID, Version: u.of.Version + 1}
	if at, ok := s.backfills[next]; ok && at.Less(u.at) {
		return fmt.Sprintf("a backfill began under version %d at %s", next.Version, at)
	}
	return ""
}

// unmaintainedIndex describes an index that queries read under one of two consecutive versions of a
// table, but that writes under the other do not maintain. It returns "" if there is none.
func (s *Schema) unmaintainedIndex(older plan.Version) string {
	a, b := s.tables[older], s.tables[plan.Version{ID: older.ID, Version: older.Version + 1}]
	if a == nil || b == nil {
		return ""
	}
	for _, pair := range [][2]*catalog.Table{{a, b}, {b, a}} {
		reader, writer := pair[0], pair[1]
		for i := range reader.Indexes {
			if x := &reader.Indexes[i]; x.State == catalog.Public && !maintains(writer, x) {
				return fmt.Sprintf("version %d reads index %q, which version %d does not maintain", reader.Version, x.Name, writer.Version)
			}
		}
	}
	return ""
}

func maintains(t *catalog.Table, index *catalog.Index) bool {
	for i := range t.Indexes {
		if x := &t.Indexes[i]; x.ID == index.ID {
			return x.State >= catalog.WriteOnly
		}
	}
	return false
}

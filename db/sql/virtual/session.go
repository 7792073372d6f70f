package virtual

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/types"
)

// AdvisoryLock is a granted or waiting request for an advisory lock.
type AdvisoryLock struct {
	Database string
	Key      int64
	Pair     bool // Key consists of two 32-bit keys
	PID      uint32
	Mode     string
	Granted  bool
}

// lockRows writes pg_locks. Row locks are not listed, as in PostgreSQL, and tables are never locked.
func lockRows(w *writer) {
	databases := map[string]catalog.ID{}
	for _, d := range w.Catalog.Databases() {
		databases[d.Name] = d.ID
	}
	for _, l := range w.Locks {
		form := 1
		if l.Pair {
			form = 2
		}
		w.add("locktype", "advisory", "database", databases[l.Database], "classid", uint32(l.Key>>32), "objid", uint32(l.Key), "objsubid", form,
			"pid", l.PID, "mode", l.Mode, "granted", l.Granted, "fastpath", false)
	}
}

// Cursor is an open cursor or named portal of the session.
type Cursor struct {
	Name, Statement      string
	Holdable, Scrollable bool
	Created              types.TimestampTZ
}

func cursorRows(w *writer) {
	for _, c := range w.Cursors {
		w.add("name", c.Name, "statement", c.Statement, "is_holdable", c.Holdable, "is_binary", false, "is_scrollable", c.Scrollable, "creation_time", c.Created)
	}
}

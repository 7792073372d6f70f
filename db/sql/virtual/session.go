package virtual

import (
	"strconv"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/advisory"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/types"
)

// AdvisoryLock is a granted or waiting request for a lock, which is advisory unless Kind is set.
type AdvisoryLock struct {
	Database string
	Key      int64
	Pair     bool // Key consists of two 32-bit keys
	PID      uint32
	Mode     string
	Granted  bool

	Kind      advisory.Kind
	FastPath  bool
	WaitStart int64 // microseconds since 1970, or 0
}

var lockTypes = [...]string{advisory.Advisory: "advisory", advisory.Relation: "relation", advisory.Object: "object", advisory.Name: "object",
	advisory.TransactionID: "transactionid", advisory.VirtualTransaction: "virtualxid"}

func (w *writer) databaseIDs() map[string]catalog.ID {
	ids := map[string]catalog.ID{}
	for _, d := range w.Catalog.Databases() {
		ids[d.Name] = d.ID
	}
	return ids
}

// timeOrNull returns a time in microseconds since 1970, or NULL for 0.
func timeOrNull(micros int64) types.Datum {
	if micros == 0 {
		return nil
	}
	return types.TimestampTZ(micros)
}

// lockRows writes pg_locks. Granted row locks are not listed, as in PostgreSQL.
func lockRows(w *writer) {
	databases := w.databaseIDs()
	for _, l := range w.Locks {
		row := []any{"locktype", lockTypes[l.Kind], "pid", l.PID, "mode", l.Mode, "granted", l.Granted, "fastpath", l.FastPath, "waitstart", timeOrNull(l.WaitStart)}
		switch l.Kind {
		case advisory.Advisory:
			form := 1
			if l.Pair {
				form = 2
			}
			row = append(row, "database", databases[l.Database], "classid", uint32(l.Key>>32), "objid", uint32(l.Key), "objsubid", form)
		case advisory.Relation:
			row = append(row, "relation", l.Key)
			if t, err := w.Catalog.TableByID(catalog.ID(l.Key)); err == nil {
				row = append(row, "database", t.Database)
			}
		case advisory.TransactionID:
			row = append(row, "transactionid", l.Key)
		case advisory.VirtualTransaction:
			row = append(row, "virtualxid", strconv.FormatInt(l.Key, 10))
		default:
			row = append(row, "objid", uint32(l.Key), "objsubid", 0)
		}
		w.add(row...)
	}
}

// Activity is a session. Its times are in microseconds since 1970, or 0.
type Activity struct {
	PID                                          uint32
	Database, User, Application, State, Query    string
	Connected, TxnStart, QueryStart, StateChange int64
	TxnID                                        int64 // 0 if none has been assigned
}

// activityRows writes pg_stat_activity. Only admins and members of a session's role see what it does.
func activityRows(w *writer) {
	databases := w.databaseIDs()
	for _, a := range w.Activities {
		row := []any{"datid", databases[a.Database], "datname", a.Database, "pid", a.PID, "usesysid", roleOID(a.User), "usename", a.User, "application_name", a.Application}
		if !schema.AccessOf(w.Catalog).ActsFor(a.User) {
			w.add(append(row, "query", "<insufficient privilege>")...)
			continue
		}
		row = append(row, "backend_start", timeOrNull(a.Connected), "xact_start", timeOrNull(a.TxnStart), "query_start", timeOrNull(a.QueryStart),
			"state_change", timeOrNull(a.StateChange), "state", a.State, "query", a.Query, "backend_type", "client backend")
		if a.TxnID != 0 {
			row = append(row, "backend_xid", a.TxnID)
		}
		if a.State != "active" {
			row = append(row, "wait_event_type", "Client", "wait_event", "ClientRead")
		}
		for _, l := range w.Locks {
			if l.PID == a.PID && !l.Granted {
				row = append(row, "wait_event_type", "Lock", "wait_event", lockTypes[l.Kind])
			}
		}
		w.add(row...)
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

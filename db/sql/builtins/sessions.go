package builtins

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// addSessionFunctions registers the functions about other sessions, transaction IDs and snapshots.
func addSessionFunctions(b *tables) {
	for _, signature := range []string{
		"pg_blocking_pids(int) int4[]", "pg_isolation_test_session_is_blocked(int4, int4[]) bool",
		"pg_cancel_backend(int) bool", "pg_terminate_backend(int) bool", "pg_terminate_backend(int, int) bool",
	} {
		b.register(scalar.Volatile, []def{{signature, fromCatalog(parseSignature(signature).name)}})
	}
	b.register(scalar.Volatile, []def{
		{"pg_stat_clear_snapshot() void", func(*scalar.Context, []types.Datum) (types.Datum, error) {
			return types.String(""), nil // each statement reads pg_stat_activity again
		}},
		{"txid_current() int", fromCatalog("txid_current")},
		{"pg_current_xact_id() xid8", fromCatalog("txid_current")},
		{"txid_current_if_assigned() int", fromCatalog("txid_current_if_assigned")},
		{"pg_current_xact_id_if_assigned() xid8", fromCatalog("txid_current_if_assigned")},
		{"txid_status(int) text", fromCatalog("txid_status")},
		{"pg_xact_status(xid8) text", fromCatalog("txid_status")},
	})
	addSnapshotFunctions(b, "pg", "xid8")
	addSnapshotFunctions(b, "txid", "int")
}

// addSnapshotFunctions registers the functions whose names have a prefix, and whose IDs have the type id.
func addSnapshotFunctions(b *tables, prefix, id string) {
	snapshot := prefix + "_snapshot"
	b.register(scalar.Stable, []def{{prefix + "_current_snapshot() " + snapshot, fromCatalog("pg_current_snapshot")}})
	b.register(scalar.Immutable, []def{
		{snapshot + "_xmin(" + snapshot + ") " + id, func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(snapshotOf(a[0]).Min), nil
		}},
		{snapshot + "_xmax(" + snapshot + ") " + id, func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(snapshotOf(a[0]).Max), nil
		}},
		{prefix + "_visible_in_snapshot(" + id + ", " + snapshot + ") bool", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(snapshotOf(a[1]).Visible(int64(a[0].(types.Int)))), nil
		}},
	})
	b.registerSets([]set{{snapshot + "_xip(" + snapshot + ")", snapshot + "_xip " + id, func(_ *scalar.Context, a []types.Datum) (rows, error) {
		var ids []types.Datum
		for _, id := range snapshotOf(a[0]).Running {
			ids = append(ids, types.Int(id))
		}
		return items(ids), nil
	}}})
}

func snapshotOf(d types.Datum) types.Snapshot {
	s, _ := types.ParseSnapshot(d.(types.Canonical).Text) // canonical text is valid
	return s
}

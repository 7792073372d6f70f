package builtins

import "simulacrum/db/sql/internal/scalar"

// addLargeObjects registers the functions for large objects, which the session implements.
func addLargeObjects(b *tables) {
	for _, signature := range []string{
		"lo_creat(int) oid", "lo_create(oid) oid", "lo_from_bytea(oid, bytea) oid", "lo_unlink(oid) int4",
		"lo_get(oid) bytea", "lo_get(oid, int, int) bytea", "lo_put(oid, int, bytea) void",
		"lo_open(oid, int) int4", "lo_close(int) int4", "loread(int, int) bytea", "lowrite(int, bytea) int4",
		"lo_lseek(int, int, int) int4", "lo_lseek64(int, int, int) int8", "lo_tell(int) int4", "lo_tell64(int) int8",
		"lo_truncate(int, int) int4", "lo_truncate64(int, int) int4",
	} {
		o := overload(scalar.Volatile, def{signature, fromCatalog(parseSignature(signature).name)})
		o.SharesState, o.SeesWrites = true, true
		b.functions[o.Name] = append(b.functions[o.Name], o)
	}
}

package always

import (
	"slices"

	"simulacrum/db/hlc"
)

// TablesWrittenAfter returns the IDs of the tables that have a version or an intent above ts.
func (r *Record) TablesWrittenAfter(ts hlc.Timestamp) map[uint64]bool {
	written := map[uint64]bool{}
	for _, x := range r.all {
		if slices.ContainsFunc(x.versions, func(v version) bool { return ts.Less(v.ts) }) {
			written[table(x.key)] = true
		}
	}
	return written
}

// Err returns why the record is incomplete, or nil.
func (r *Record) Err() error { return r.err }

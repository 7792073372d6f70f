package always

import (
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/sql/schema"
)

// Version is a committed value of a key.
type Version struct {
	Timestamp hlc.Timestamp
	Value     []byte
	Event     uint64 // in which a replica first applied the write
	Key       keys.Key
	Writer    keys.TxnID // zero if the commit wrote it without an intent
	Deleted   bool       // a later transaction has deleted the key
}

// Reencodes reports whether two versions of a catalog record differ only in their form, as after a migration.
func Reencodes(before, after Version) bool {
	if schema.IsCompact(before.Value) == schema.IsCompact(after.Value) {
		return false
	}
	a, errA := schema.RecordJSON(before.Key, before.Value)
	b, errB := schema.RecordJSON(after.Key, after.Value)
	return errA == nil && errB == nil && slices.Equal(a, b)
}

// Histories returns the committed values of each key in a span, oldest first. It omits deletions,
// and keys that never had a value.
func (r *Record) Histories(span keys.Span) [][]Version {
	var all [][]Version
	for _, x := range r.all {
		if !span.ContainsKey(x.key) {
			continue
		}
		var values []Version
		var deleted hlc.Timestamp
		for _, v := range x.versions {
			switch {
			case v.open && !r.decided(x, &v):
			case v.exists:
				values = append(values, Version{Timestamp: v.ts, Value: v.value, Event: v.event, Key: x.key, Writer: v.by})
			default:
				deleted = deleted.Forward(v.ts)
			}
		}
		for i := range values {
			values[i].Deleted = values[i].Timestamp.Less(deleted)
		}
		if len(values) > 0 {
			slices.SortFunc(values, func(a, b Version) int { return a.Timestamp.Compare(b.Timestamp) })
			all = append(all, values)
		}
	}
	return all
}

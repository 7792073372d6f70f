package always

import (
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
)

// Version is a committed value of a key.
type Version struct {
	Timestamp hlc.Timestamp
	Value     []byte
	Event     uint64 // in which a replica first applied the write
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
		for _, v := range x.versions {
			if (!v.open || r.decided(x, &v)) && v.exists {
				values = append(values, Version{v.ts, v.value, v.event})
			}
		}
		if len(values) > 0 {
			slices.SortFunc(values, func(a, b Version) int { return a.Timestamp.Compare(b.Timestamp) })
			all = append(all, values)
		}
	}
	return all
}

package always

import (
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// Archive holds the committed versions of all rows, for reads at any timestamp. It includes
// versions that garbage collection has removed.
type Archive struct {
	rows       []row // sorted by key; their versions are sorted by timestamp
	timestamps map[hlc.Timestamp]bool
}

// Archive returns what has committed so far.
func (r *Record) Archive() *Archive {
	a := &Archive{timestamps: map[hlc.Timestamp]bool{}}
	for _, x := range r.all {
		committed := row{key: x.key}
		for _, v := range x.versions {
			if !v.open || r.decided(x, &v) {
				committed.versions, a.timestamps[v.ts] = append(committed.versions, v), true
			}
		}
		slices.SortStableFunc(committed.versions, func(a, b version) int { return a.ts.Compare(b.ts) })
		a.rows = append(a.rows, committed)
	}
	slices.SortFunc(a.rows, func(a, b row) int { return a.key.Compare(b.key) })
	return a
}

// Scan returns the rows of a span as of a timestamp.
func (a *Archive) Scan(span keys.Span, at hlc.Timestamp) []kv.KeyValue {
	var found []kv.KeyValue
	first, _ := slices.BinarySearchFunc(a.rows, span.Key, func(x row, k keys.Key) int { return x.key.Compare(k) })
	for _, x := range a.rows[first:] {
		if !x.key.Less(span.EndKey) {
			break
		}
		n := len(x.versions)
		for n > 0 && at.Less(x.versions[n-1].ts) {
			n--
		}
		if n > 0 && x.versions[n-1].exists {
			found = append(found, kv.KeyValue{Key: x.key, Value: x.versions[n-1].value, Timestamp: x.versions[n-1].ts})
		}
	}
	return found
}

// HasVersionAt reports whether a write or deletion committed at exactly this timestamp.
func (a *Archive) HasVersionAt(at hlc.Timestamp) bool { return a.timestamps[at] }

package steps

import (
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/tabledesc"
)

// Until a new primary key is filled, two rows can have the same value of it. They then share entries
// in the copies of the secondary indexes, and a write to one row deletes those of the other. Such a job
// makes two passes over the table: the first fills the key, which removes that possibility, and the
// second fills the copies.
//
// In a job with two passes, Job.Resume has the prefix of the pass's first index instead of that of the
// primary index. An unfinished backfill therefore starts again when it moves between this release and one
// that makes a single pass. A backfill that the other release has finished is not repeated.

// pass is one traversal of a table by a backfill.
type pass struct {
	indexes []*catalog.Index
	// prefix replaces that of the primary index in Job.Resume. next is the prefix of the next pass, or nil.
	prefix, next keys.Key
}

// currentPass returns the pass to which the next step of a job belongs.
func currentPass(t *catalog.Table, j *records.Job) pass {
	var all []*catalog.Index
	for i := range t.Indexes {
		if t.Indexes[i].Job == j.ID {
			all = append(all, &t.Indexes[i])
		}
	}
	prefixOf := func(x *catalog.Index) keys.Key { return tabledesc.IndexSpan(t, x).Key }
	// The new key is the first index of its job. It has no duplicates if it contains the old key.
	hasCopies := len(all) > 1 && all[1].Copy
	if !hasCopies || containsKey(all[0], t.Primary()) {
		return pass{indexes: all, prefix: prefixOf(t.Primary())}
	}
	if copies := prefixOf(all[1]); j.Resume.HasPrefix(copies) {
		return pass{indexes: all[1:], prefix: copies}
	}
	return pass{indexes: all[:1], prefix: prefixOf(all[0]), next: prefixOf(all[1])}
}

// containsKey reports whether the key of x has all key columns of other.
func containsKey(x, other *catalog.Index) bool {
	return len(tabledesc.KeySuffix(other, x)) == 0
}

// run calls step with a Job.Resume in the primary index, and starts the next pass if the step has ended this one.
func (p pass) run(t *catalog.Table, j *records.Job, step func() error) error {
	rows := tabledesc.IndexSpan(t, t.Primary()).Key
	j.Resume = withPrefix(j.Resume, p.prefix, rows)
	err := step()
	j.Resume = withPrefix(j.Resume, rows, p.prefix)
	if err == nil && j.Filled && p.next != nil {
		j.Filled = false
		j.Resume = p.next
		j.Rows = 0
	}
	return err
}

// withPrefix returns k with another prefix, or nil if it lacks the old one.
func withPrefix(k, old, replacement keys.Key) keys.Key {
	if !k.HasPrefix(old) {
		return nil
	}
	return slices.Concat(replacement, k[len(old):])
}

package race

import (
	"maps"
	"slices"
	"sort"

	"simulacrum/checker/history"
	"simulacrum/internal/verdict/observed"
)

// RowChange asks for the values of a row directly before and after a commit that wrote it.
type RowChange struct {
	Key    string
	Commit history.Timestamp

	// Table is "" if the values are unknown, or if the key belongs to a secondary index.
	Table string
	// Before and After have the text of each column. They are nil where the row is absent.
	Before, After map[string]string

	unkeyed bool // see Row.Unkeyed
}

func (c *RowChange) isUpdate() bool { return c.Before != nil && c.After != nil }

// columns returns the columns whose values differ, in order.
func (c *RowChange) columns() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.After)), func(column string) bool {
		return c.Before[column] == c.After[column]
	})
}

// rowHistory finds the writers of a row, and collects the changes that the database must look up.
type rowHistory struct {
	writers []*Txn            // in the order of their commits
	byKey   map[string][]*Txn // built on first use, since most runs do not need it
	pending []*RowChange
}

// change returns a transaction's change of a row. It has no values until pending has been looked up.
func (h *rowHistory) change(x *Txn, key string) *RowChange {
	if x.changes == nil {
		x.changes = map[string]*RowChange{}
	}
	if x.changes[key] == nil {
		x.changes[key] = &RowChange{Key: key, Commit: x.TS}
		h.pending = append(h.pending, x.changes[key])
	}
	return x.changes[key]
}

// between returns the transactions that wrote a row after a snapshot and before the commit of x.
func (h *rowHistory) between(key string, snapshot history.Timestamp, x *Txn) []*Txn {
	if h.byKey == nil {
		h.byKey = map[string][]*Txn{}
		for _, writer := range h.writers {
			for _, w := range writer.written {
				h.byKey[w.key] = append(h.byKey[w.key], writer)
			}
		}
	}
	all := committedAfter(h.byKey[key], snapshot)
	return all[:sort.Search(len(all), func(i int) bool { return all[i].TS.Compare(x.TS) >= 0 })]
}

// committedAfter returns the suffix of the sorted transactions that a snapshot does not include.
func committedAfter(all []*Txn, snapshot history.Timestamp) []*Txn {
	return all[sort.Search(len(all), func(i int) bool { return all[i].TS.Compare(snapshot) > 0 }):]
}

// oldestSnapshot returns the oldest snapshot on which a step read without a lock, or limit if that is older.
func oldestSnapshot(limit history.Timestamp, steps ...*step) history.Timestamp {
	for _, s := range steps {
		for _, r := range s.reads() {
			if ts := s.snapshot(&r); r.Lock == observed.Unlocked && !ts.IsZero() && ts.Compare(limit) < 0 {
				limit = ts
			}
		}
	}
	return limit
}

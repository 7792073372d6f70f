package txnlog

import (
	"maps"
	"slices"
	"time"

	"simulacrum/db/sql/conn"
)

// Commit is a committed transaction with the rows that it wrote.
type Commit struct {
	Step
	Client     string
	At         time.Duration
	Statements []conn.Statement
	Rows       map[string]Write // by primary key

	repeat *Duplicate // the best candidate so far
}

// Write is how a transaction changed a row.
type Write uint8

// The writes. If a transaction writes a row several times, the greatest applies.
const (
	Overwritten Write = iota + 1
	Incremented
	Inserted
	Deleted
)

// WriteOf returns how a statement has changed a row that it did not delete. absent is set if
// the row is known to be new.
func (n *Namer) WriteOf(sql string, absent bool) Write {
	switch s := n.shape(sql); {
	case absent || s.inserts && !s.updates:
		return Inserted
	case s.increments:
		return Incremented
	}
	return Overwritten
}

// Duplicate is a commit whose response was lost, and a later commit of the same transaction.
type Duplicate struct {
	First, Second *Commit
	// Effect is what the second commit added: Inserted, Incremented, or only Overwritten.
	Effect Write
}

// SameValues reports whether the commits agree even in their times and UUIDs.
func (d *Duplicate) SameValues() bool { return d.First.exact == d.Second.exact }

// Harmful reports whether the effect of one transaction is in the data twice.
func (d *Duplicate) Harmful() bool { return d.SameValues() && d.Effect != Overwritten }

// Committed compares a commit with those whose responses are outstanding, and adds it to them.
func (l *Log) Committed(c *Commit) {
	for _, first := range l.unacknowledged {
		if first.similar != c.similar {
			continue
		}
		d := &Duplicate{First: first, Second: c, Effect: repeatedEffect(first.Rows, c.Rows)}
		if d.Effect != 0 && (first.repeat == nil || d.Harmful() && !first.repeat.Harmful()) {
			first.repeat = d
		}
	}
	l.unacknowledged = append(l.unacknowledged, c)
}

// Acknowledged records that the client has learned of a commit.
func (l *Log) Acknowledged(c *Commit) {
	l.unacknowledged = slices.DeleteFunc(l.unacknowledged, func(other *Commit) bool { return other == c })
}

// repeatedEffect returns what the second of two equal transactions has added to the first, or 0 if
// it did nothing or did other work, as when a worker claims the next job of a queue.
func repeatedEffect(first, second map[string]Write) Write {
	var effect Write
	var firstInserted, replaces, otherRows bool
	for _, w := range slices.Sorted(maps.Values(first)) {
		firstInserted = firstInserted || w == Inserted
	}
	for _, key := range slices.Sorted(maps.Keys(second)) {
		switch earlier, w := first[key], second[key]; {
		case earlier == 0 && w == Inserted && firstInserted:
			effect = max(effect, Inserted)
		case earlier == 0:
			otherRows = otherRows || w != Inserted
		case w == Deleted:
			replaces = true
		case w == Incremented:
			effect = max(effect, Incremented)
		default:
			effect = max(effect, Overwritten)
		}
	}
	if otherRows {
		return 0
	} else if replaces {
		return Overwritten
	}
	return effect
}

// Duplicates returns the transactions that committed again after a lost response, and more often
// than in a run without faults.
func (l *Log) Duplicates(baseline *Log) (all []*Duplicate) {
	for _, c := range l.unacknowledged {
		key := func(s Step) uint64 {
			if c.repeat.SameValues() {
				return s.exact
			}
			return s.similar
		}
		if c.repeat != nil && l.Commits.surplus(c.Step, baseline.Commits, key) > 0 {
			all = append(all, c.repeat)
		}
	}
	return all
}

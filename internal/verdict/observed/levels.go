package observed

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Level is the isolation level at which a transaction is judged.
type Level uint8

const (
	// Serializable transactions read and write at one timestamp.
	Serializable Level = iota
	// RepeatableRead transactions read one snapshot, and may commit above it.
	RepeatableRead
	// ReadCommitted transactions read a new snapshot for each statement.
	ReadCommitted
)

// Lock is the protection that a read gives to its rows.
type Lock uint8

const (
	// Unlocked reads are those of a snapshot.
	Unlocked Lock = iota
	// Released reads returned the newest version, but hold no lock at the commit.
	Released
	// KeyLocked rows may be updated by others, but not deleted.
	KeyLocked
	// RowLocked rows may not be written by others.
	RowLocked
)

// readTS returns the timestamp at which one of the transaction's reads is judged.
func (x *Txn) readTS(r *Read) history.Timestamp {
	if x.Level == Serializable {
		return x.TS
	}
	return cmp.Or(r.TS, x.TS)
}

// snapshotRead is a read whose timestamp is not that of its transaction's commit.
type snapshotRead struct {
	*Read
	txn  int32
	mine []written
}

// checkWeakLevels applies the rules that need no replay of the versions, and collects the reads that do.
func (j *judgement) checkWeakLevels() {
	for _, i := range j.order {
		x := &j.txns[i]
		if j.levels[x.Level]++; x.Level == Serializable {
			continue
		}
		if x.Level == RepeatableRead {
			j.checkOneSnapshot(i)
		}
		mine := j.writes(x)
		for a := range x.Reads {
			r := &x.Reads[a]
			if order := x.readTS(r).Compare(x.TS); order > 0 && len(final(x)) > 0 {
				j.contradict(i, -1, mine[0].key, "it committed its write of %s below one of its snapshots")
			} else if order != 0 {
				j.snapshots = append(j.snapshots, snapshotRead{r, i, mine})
			}
			j.checkLocks(i, r)
		}
		j.checkUpdates(i, mine)
	}
	slices.SortStableFunc(j.snapshots, func(a, b snapshotRead) int { return a.TS.Compare(b.TS) })
}

// checkLocks checks that the rows which a read has locked are protected until the commit.
func (j *judgement) checkLocks(i int32, r *Read) {
	if r.Lock < KeyLocked {
		return
	}
	for _, row := range r.Rows {
		k := j.table.ids[row.Key]
		if r.Lock == RowLocked {
			j.requireUnchanged(i, k, row.TS, "the first had locked %s, but the second wrote it before the first committed")
		} else if v := j.table.lives[k].at(j.txns[i].TS, i); v != nil && v.deleted {
			j.requireUnchanged(i, k, row.TS, "the first had locked the key of %s, but the second deleted it before the first committed")
		}
	}
}

// checkUpdates checks that each statement which read a row and then wrote it has seen the version
// that it replaces. Only the newest version that it read counts: it finds the row in its snapshot,
// and the subqueries of a recheck read that snapshot again.
func (j *judgement) checkUpdates(i int32, mine []written) {
	x := &j.txns[i]
	newest := make([]*Row, len(mine))
	for _, r := range x.Reads {
		for n, row := range r.Rows {
			at, wrote := slices.BinarySearchFunc(mine, j.table.ids[row.Key], func(w written, k int32) int { return cmp.Compare(w.key, k) })
			if !wrote {
				continue
			}
			if w := x.Writes[mine[at].order]; w.Undone || w.Statement == 0 || w.Statement != r.Statement {
				newest[at] = nil
			} else if newest[at] == nil || newest[at].TS.Compare(row.TS) <= 0 {
				newest[at] = &r.Rows[n]
			}
		}
	}
	for at, row := range newest {
		if row != nil && !row.Absent {
			j.requireUnchanged(i, mine[at].key, row.TS, "one statement of the first read and wrote %s, and lost the second's update in between")
		}
	}
}

// checkOneSnapshot requires the reads of all statements to be valid on the first snapshot, and checks
// that the first committer wins.
func (j *judgement) checkOneSnapshot(i int32) {
	t, x := &j.table, &j.txns[i]
	var snapshot history.Timestamp
	x.Reads = slices.Clone(x.Reads)
	for a := range x.Reads {
		if r := &x.Reads[a]; r.Begin != 0 && r.Lock == Unlocked {
			snapshot = cmp.Or(snapshot, r.TS)
			r.TS = snapshot
		}
	}
	for _, w := range final(x) {
		// As in PostgreSQL, an insert may reuse a key that was deleted after the snapshot.
		k := t.ids[w.Key]
		if v := t.lives[k].at(x.TS, i); v != nil && !v.deleted && w.Statement != 0 && !snapshot.IsZero() {
			j.requireUnchanged(i, k, snapshot, "the first wrote %s under REPEATABLE READ, although the second had written it after the first's snapshot")
		}
	}
}

// requireUnchanged reports a contradiction if another transaction has a version of a key above since,
// and not above the commit of transaction i.
func (j *judgement) requireUnchanged(i, key int32, since history.Timestamp, text string) {
	if v := j.table.lives[key].at(j.txns[i].TS, i); v != nil && v.ts.Compare(since) > 0 {
		j.contradict(i, v.txn, key, text)
	}
}

func (j *judgement) hasWeakLevels() bool { return j.levels[Serializable] < len(j.order) }

func (j *judgement) levelsSummary() string {
	return fmt.Sprintf("%s satisfy their levels (%d serializable, %d repeatable read, %d read committed)",
		checker.Plural(len(j.order), "transaction"), j.levels[Serializable], j.levels[RepeatableRead], j.levels[ReadCommitted])
}

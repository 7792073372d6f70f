package plant

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// DefaultMinReadBack is the percentage of acknowledged writes that the clients must read back.
// docs/decisions/verdicts.md gives the reason for the value.
const DefaultMinReadBack = 50

const (
	// fewUnread is how many writes may stay unread at any share. Without a final read, the last write
	// of each client is unread, and that must not decide the verdict of a short history.
	fewUnread = 5
	// maxOverwrites is how often a register may be overwritten before the read that counts for a
	// write. A system that loses data mostly loses all its recent writes, which that read would show.
	maxOverwrites = 10
)

// fate is whether a write was read back, or why not.
type fate uint8

const (
	readBack fate = iota
	noLaterRead
	neverReturned
	overwritten
	fates
)

func (f fate) reason() string {
	switch f {
	case noLaterRead:
		return "no successful read of their keys follows them; end the test with a read of each key, and retry it until it succeeds"
	case neverReturned:
		return "later reads do not return them, which the model allows; end the test with reads after the system has caught up"
	}
	return "they are overwritten many times before the next read; let the clients read more often"
}

// CountReadBack records in the Sensitivity of a pass how many acknowledged writes were read back.
// It leaves out the writes of registers that have no times, since no read is known to follow them.
func (x *Index) CountReadBack(verdicts []checker.Verdict) {
	i := slices.IndexFunc(verdicts, func(v checker.Verdict) bool { return v.Sensitivity != nil })
	if i < 0 || !Passed(verdicts) {
		return
	}
	x.build()
	var counts [fates]int
	for _, k := range x.keys {
		fateOf := x.fatesOf(k)
		for _, w := range k.writes {
			countable := w.op.Timing != history.SessionOnly || x.isElement(w)
			if countable && w.isAcknowledged() && w.op.Purpose == history.ForWorkload {
				counts[fateOf(w)]++
			}
		}
	}
	s, commonest := verdicts[i].Sensitivity, noLaterRead
	s.ReadBack, s.Unread = counts[readBack], 0
	for f := noLaterRead; f < fates; f++ {
		s.Unread += counts[f]
		if counts[f] > counts[commonest] {
			commonest = f
		}
	}
	s.WhyUnread = commonest.reason()
}

// RequireReadBack makes a pass unknown if less than a percentage of its writes were read back.
// setting names the flag or key that changes the percentage.
func RequireReadBack(verdicts []checker.Verdict, percent float64, setting string) {
	for i := range verdicts {
		v := &verdicts[i]
		s := v.Sensitivity
		if v.Valid != checker.OK || s == nil {
			continue
		}
		total := s.ReadBack + s.Unread
		// A user who has raised the floor may mean every write.
		tolerated := s.Unread <= fewUnread && percent <= DefaultMinReadBack
		if tolerated || float64(100*s.ReadBack) >= percent*float64(total) {
			continue
		}
		Withdraw(v, checker.Unknown, fmt.Sprintf("only %d of %d acknowledged writes were read back (%d %%; %s is %g %%)",
			s.ReadBack, total, 100*s.ReadBack/total, setting, percent))
		v.Details = slices.Insert(v.Details, 0, "The others could be lost unnoticed: "+s.WhyUnread+".")
	}
}

// isElement reports whether a write adds one element to a collection.
func (x *Index) isElement(w *write) bool {
	adds := w.f == history.Add || w.f == history.Append || x.options.Write == history.Add
	return adds && len(elements(w.value)) == 1
}

// fatesOf returns the function that finds the fate of each acknowledged write of a key.
func (x *Index) fatesOf(k *key) func(*write) fate {
	var lastRead int64
	for _, r := range k.reads {
		lastRead = max(lastRead, r.op.Return)
	}
	var fateOf func(*write) fate
	if slices.ContainsFunc(k.writes, func(w *write) bool { return !x.isElement(w) }) {
		fateOf = k.valueFates()
	} else {
		fateOf = k.elementFates()
	}
	return func(w *write) fate {
		f := fateOf(w)
		if f != readBack && lastRead <= w.op.Return {
			return noLaterRead
		}
		return f
	}
}

// elementFates is fatesOf for a collection, whose writes count if a read returns them.
func (k *key) elementFates() func(*write) fate {
	const severalReaders = -1
	readers := map[int64]int{}
	note := func(r *read, v history.Value) {
		for _, n := range elements(v) {
			if other, seen := readers[n]; seen && other != r.index {
				readers[n] = severalReaders
			} else {
				readers[n] = r.index
			}
		}
	}
	// Reads of a set or a list repeat each other, so only the longest is looked at. One that follows
	// a write of its own transaction does not vouch for that write.
	size := func(r *read) int { return len(r.value.List()) + len(r.value.Rows()) }
	longest := map[bool]*read{}
	for _, r := range k.reads {
		if other := longest[r.afterOwnWrite]; other == nil || size(r) >= size(other) {
			longest[r.afterOwnWrite] = r
		}
	}
	for _, r := range k.reads {
		if r.f == history.Dequeue || r == longest[r.afterOwnWrite] {
			note(r, r.value)
			for _, row := range r.value.Rows() {
				note(r, row.Value)
			}
		}
	}
	return func(w *write) fate {
		if reader, seen := readers[elements(w.value)[0]]; seen && reader != w.index {
			return readBack
		}
		return neverReturned
	}
}

// valueFates is fatesOf for a register or a counter. Values may repeat, so a write counts if a read
// follows it soon enough, unless that read is certainly older.
func (k *key) valueFates() func(*write) fate {
	overwrites := filter(k.writes, func(w *write) bool { return w.isAcknowledged() && replaces(w.f) })
	slices.SortStableFunc(overwrites, func(a, b *write) int { return cmp.Compare(a.op.Call, b.op.Call) })
	reads := filter(k.reads, func(r *read) bool { return !r.afterOwnWrite || len(overwrites) == 0 })
	slices.SortStableFunc(reads, func(a, b *read) int { return cmp.Compare(a.op.Return, b.op.Return) })
	// writtenUntil is the last time at which a write of each value can take effect.
	writtenUntil, accumulates := map[valueID]int64{}, false
	for _, w := range k.writes {
		writtenUntil[idOf(w.value)] = max(writtenUntil[idOf(w.value)], w.op.End())
		accumulates = accumulates || !replaces(w.f)
	}
	var newestRead int64 = history.Never
	if !accumulates {
		newestRead = -1
		for _, r := range reads {
			if until, written := writtenUntil[idOf(r.value)]; written {
				newestRead = max(newestRead, until)
			}
		}
	}
	return func(w *write) fate {
		next := sort.Search(len(reads), func(i int) bool { return reads[i].op.Return > w.op.Return })
		later := overwrites[sort.Search(len(overwrites), func(i int) bool { return overwrites[i].op.Call > w.op.Return }):]
		switch {
		case next == len(reads):
			return noLaterRead
		case newestRead < w.op.Call:
			return neverReturned
		case len(later) > maxOverwrites && later[maxOverwrites].op.Return < reads[next].op.Call:
			return overwritten
		}
		return readBack
	}
}

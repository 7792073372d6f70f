package checker

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"simulacrum/checker/history"
)

// minFinalReads is how many final reads must miss a write before it counts as lost. A single one
// may have reached a replica that lags.
const minFinalReads = 2

// registerAnomalies returns the anomalies of the keys that have failed, the earliest first. A lost
// write precedes all, since a loss of data makes the reads of other keys stale long before the final reads.
// noOrder reports whether the search has refuted a key too. Without that, and without a wrong
// read, a violation shows only that the timestamps are wrong.
func registerAnomalies(h *history.History, o *Options, results []KeyResult, noOrder func(key string) bool) []Anomaly {
	failed := *o
	failed.Keys = nil
	for _, r := range results {
		if r.Valid == Violation {
			failed.Keys = append(failed.Keys, r.Key)
		}
	}
	if failed.Keys == nil {
		return nil
	}
	var timed, untimed []Anomaly
	stored, rejected := storedByKey(o.Versions), rejectedWrites(h)
	for _, k := range failed.keysOf(h) {
		found := k.wrongReads(o.initial(k.key), rejected[k.key], o.SkewExceeded)
		if stored != nil && k.undecidable == "" {
			found = append(found, k.unappliedWrites(stored[k.key])...)
		}
		switch {
		case len(found) > 0:
			timed = append(timed, found...)
		case noOrder(k.key):
			untimed = append(untimed, Anomaly{Kind: NotLinearizable})
		default:
			untimed = append(untimed, Anomaly{Kind: WrongTimestamps})
		}
	}
	slices.SortStableFunc(timed, func(a, b Anomaly) int { return cmp.Compare(a.At, b.At) })
	var v Verdict
	if i := slices.IndexFunc(timed, func(a Anomaly) bool { return a.Kind == LostWrite }); i >= 0 {
		v.AddAnomaly(LostWrite, timed[i].At)
	}
	for _, a := range slices.Concat(timed, untimed) {
		v.AddAnomaly(a.Kind, a.At)
	}
	return v.Anomalies
}

// rejectedWrites returns, by key, the values of the writes that have failed.
func rejectedWrites(h *history.History) map[string][]history.Value {
	byKey := map[string][]history.Value{}
	for i := range h.Ops {
		for _, a := range h.Ops[i].Actions {
			if h.Ops[i].Outcome == history.Fail && a.F.Writes() {
				byKey[a.Key] = append(byKey[a.Key], a.Arg)
			}
		}
	}
	return byKey
}

// unappliedWrites returns the first acknowledged write whose value is in no stored version.
func (k *keyHistory) unappliedWrites(stored []Version) []Anomaly {
	applied := map[valueID]bool{absentID: true} // deleting an absent key need not leave a version
	for _, s := range stored {
		applied[k.values.id(s.Value)] = true
	}
	for i := range k.ops {
		if o := &k.ops[i]; o.isAcknowledgedWrite() && !applied[o.arg] {
			return []Anomaly{{Kind: LostWrite, At: o.end}}
		}
	}
	return nil
}

func (o *keyOp) isAcknowledgedWrite() bool { return o.does == doesSet && !o.maybe && !o.void }

// wrongReads returns the reads that no order of the writes can explain. If skewed is set, stale
// reads are permitted. A key with increments or appends has none, since its values have no single writer.
func (k *keyHistory) wrongReads(initial history.Value, rejected []history.Value, skewed bool) (found []Anomaly) {
	if k.undecidable != "" || slices.ContainsFunc(k.ops, func(o keyOp) bool { return o.does == doesAdd }) {
		return nil
	}
	writes := k.writeTimes(initial)
	var finals, staleFinals []*keyOp
	for i := range k.ops {
		r := &k.ops[i]
		if r.sees != seesValue || r.maybe || r.op.Stale {
			continue
		}
		isFinal := r.op.Purpose == history.ForFinalCheck
		if isFinal {
			finals = append(finals, r)
		}
		switch _, written := writes.until[r.seen]; {
		case !written && slices.ContainsFunc(rejected, k.values.vals[r.seen].Equal):
			found = append(found, Anomaly{Kind: AbortedRead, At: r.end})
		case !written && r.seen != absentID:
			found = append(found, Anomaly{Kind: GarbageRead, At: r.end})
		case skewed || !writes.wasOverwritten(r.seen, r.call):
		case isFinal:
			staleFinals = append(staleFinals, r)
		default:
			found = append(found, Anomaly{Kind: StaleRead, At: r.end})
		}
	}
	if len(staleFinals) == 0 {
		return found
	}
	// The write must also have had the time to reach a lagging replica.
	last := finals[len(finals)-1]
	isLost := len(staleFinals) == len(finals) && len(finals) >= minFinalReads && writes.wasOverwritten(last.seen, last.call-history.LongOperation)
	if isLost {
		return append(found, Anomaly{Kind: LostWrite, At: staleFinals[0].end})
	}
	return append(found, Anomaly{Kind: StaleRead, At: staleFinals[0].end})
}

// writeTimes determines by real time alone which values of a key were certainly overwritten.
type writeTimes struct {
	// until is the last time at which a write of each value can have taken effect.
	until map[valueID]int64
	// acknowledged has the ends of the acknowledged writes in To, sorted. From is the latest start
	// of any of them up to that one.
	acknowledged []Window
}

func (k *keyHistory) writeTimes(initial history.Value) writeTimes {
	w := writeTimes{until: map[valueID]int64{k.values.id(initial): math.MinInt64}}
	for i := range k.ops {
		o := &k.ops[i]
		if o.does == doesSet && !o.void {
			w.until[o.arg] = max(w.until[o.arg], o.end)
		}
		if o.isAcknowledgedWrite() {
			w.acknowledged = append(w.acknowledged, Window{o.call, o.end})
		}
	}
	slices.SortStableFunc(w.acknowledged, func(a, b Window) int { return cmp.Compare(a.To, b.To) })
	for i := 1; i < len(w.acknowledged); i++ {
		w.acknowledged[i].From = max(w.acknowledged[i].From, w.acknowledged[i-1].From)
	}
	return w
}

// wasOverwritten reports whether a write was acknowledged before a time, and had begun after all
// writes of a value.
func (w writeTimes) wasOverwritten(value valueID, before int64) bool {
	until, written := w.until[value]
	n := sort.Search(len(w.acknowledged), func(i int) bool { return w.acknowledged[i].To >= before })
	return n > 0 && (!written || w.acknowledged[n-1].From > until)
}

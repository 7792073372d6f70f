package driver

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// whole is all that was found in a slot, as of one moment.
type whole struct {
	slot  int
	began int64 // when the read was called
	at    history.Timestamp
	rows  []Row
	event uint64 // in which the rows arrived
}

// kept compares the final reads with the committed data: the newest version of each key at or below
// the timestamp of the read, and nothing else. Replicas that have all lost a value agree with each
// other, and no client reads a key that the workload has finished with.
func (w *Transactional) kept(h *history.History, ctx Context) checker.Verdict {
	v := checker.Verdict{Check: "kept", Valid: checker.OK}
	if ctx.Versions == nil || len(w.found) == 0 {
		v.Unjudged, v.Summary = true, "the committed versions or the final reads are not available"
		return v
	}
	slots := map[string][]checker.Version{}
	for _, x := range ctx.Versions {
		slots[Part(x.Key)] = append(slots[Part(x.Key)], x)
	}
	compared, wrong := int64(0), 0
	for _, f := range w.found {
		want := newest(slots[Part(SlotPrefix(f.slot))], f.at)
		compared += int64(len(want))
		survivals, missing := f.readBack(h, want)
		v.Survivals = append(v.Survivals, survivals...)
		for _, d := range append(f.differences(want, slots[Part(SlotPrefix(f.slot))]), missing...) {
			v.Event = cmp.Or(v.Event, f.event)
			v.AddAnomaly(d.kind, f.began)
			if wrong++; wrong <= 10 {
				v.Details = append(v.Details, d.text)
			}
		}
	}
	v.Counts = []checker.Count{{Name: "slots read whole", N: int64(len(w.found))}, {Name: "keys compared", N: compared}}
	v.Summary = fmt.Sprintf("the final reads match the committed versions: %s", checker.Plural(int(compared), "comparison"))
	if wrong > 0 {
		v.Valid, v.Summary = checker.Violation, fmt.Sprintf("the final reads differ from the committed versions: %s", checker.Plural(wrong, "difference"))
	}
	return v
}

// newest is the last version of each key at or below a timestamp.
func newest(versions []checker.Version, at history.Timestamp) map[string]checker.Version {
	last := map[string]checker.Version{}
	for _, x := range versions {
		if have, ok := last[x.Key]; x.TS.Compare(at) <= 0 && (!ok || have.TS.Compare(x.TS) < 0) {
			last[x.Key] = x
		}
	}
	return last
}

// difference is a key whose final value is wrong.
type difference struct {
	kind checker.AnomalyKind
	text string
}

// readBack returns the survivals of the keys that were written once and acknowledged before the
// read, and those that are not among the wanted versions. differences compares the others with the rows.
func (f *whole) readBack(h *history.History, want map[string]checker.Version) (survivals []checker.Window, missing []difference) {
	prefix := touchKey(f.slot) + "/"
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, a := range op.Actions {
			if op.Outcome != history.OK || op.Return >= f.began || a.F != history.Write || !strings.HasPrefix(a.Key, prefix) {
				continue
			}
			if _, committed := want[a.Key]; committed {
				survivals = append(survivals, checker.Window{From: op.Return, To: f.began})
			} else if !op.TS.IsZero() && op.TS.Compare(f.at) <= 0 { // with clocks out of bounds, the read may be older
				missing = append(missing, difference{checker.LostWrite, fmt.Sprintf("%s was acknowledged, but no write to %s was committed", op, a.Key)})
			}
		}
	}
	return survivals, missing
}

// differences describes the rows that differ from the wanted versions, in key order. committed has
// all versions of the slot.
func (f *whole) differences(want map[string]checker.Version, committed []checker.Version) []difference {
	have := map[string]history.Value{}
	var all []difference
	keys := slices.Sorted(maps.Keys(want))
	for _, r := range f.rows {
		value, err := Decode(r.Value)
		if err != nil {
			all = append(all, difference{checker.GarbageRead, fmt.Sprintf("%s: %v", r.Key, err)})
		}
		have[string(r.Key)] = value
		keys = append(keys, string(r.Key))
	}
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		found, there := have[key]
		if !there {
			found = history.NoKey()
		}
		switch x, written := want[key]; {
		case !written:
			all = append(all, difference{f.kindOf(key, found, committed), fmt.Sprintf("%s held %s at %s, but no write to it was committed", key, found, f.at)})
		case !found.Equal(x.Value):
			all = append(all, difference{f.kindOf(key, found, committed), fmt.Sprintf("%s held %s at %s, and %s was committed at %s", key, found, f.at, x.Value, x.TS)})
		}
	}
	return all
}

// kindOf returns the anomaly of a key that holds another value than its newest version.
func (f *whole) kindOf(key string, found history.Value, committed []checker.Version) checker.AnomalyKind {
	i := slices.IndexFunc(committed, func(x checker.Version) bool { return x.Key == key && x.Value.Equal(found) })
	switch {
	case found.IsAbsent(), i >= 0 && committed[i].TS.Compare(f.at) <= 0:
		return checker.LostWrite
	case i >= 0:
		return checker.WrongTimestamps
	}
	return checker.GarbageRead
}

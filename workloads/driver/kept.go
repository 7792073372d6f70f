package driver

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// whole is all that was found in a slot, as of one moment.
type whole struct {
	slot  int
	at    history.Timestamp
	rows  []Row
	event uint64 // in which the rows arrived
}

// kept holds what was there at the end against what was committed: the newest version
// of each key at or below the timestamp of the reading, and nothing else. Replicas that
// have all lost the same value agree with each other, and a key that clients have done
// with is read by nobody else.
func (w *Transactional) kept(ctx Context) checker.Verdict {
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
		for _, text := range f.differences(want) {
			v.Event = cmp.Or(v.Event, f.event)
			if wrong++; wrong <= 10 {
				v.Details = append(v.Details, text)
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

// differences describes the rows that differ from the wanted versions, in key order.
func (f *whole) differences(want map[string]checker.Version) []string {
	have := map[string]history.Value{}
	var all []string
	keys := slices.Sorted(maps.Keys(want))
	for _, r := range f.rows {
		value, err := Decode(r.Value)
		if err != nil {
			all = append(all, fmt.Sprintf("%s: %v", r.Key, err))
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
			all = append(all, fmt.Sprintf("%s held %s at %s, but no write to it was committed", key, found, f.at))
		case !found.Equal(x.Value):
			all = append(all, fmt.Sprintf("%s held %s at %s, and %s was committed at %s", key, found, f.at, x.Value, x.TS))
		}
	}
	return all
}

package spec

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"simulacrum/sim/env"
)

// DrawKnobs applies [knobs.set] and, with perturb, calls draw for each other known knob with that
// knob's own random stream. draw is DrawKnob, unless a system treats some knobs specially. The
// error is a *NameError.
func (r *Resolved) DrawKnobs(known []*env.Knob, draw func(*rand.Rand, *env.Knob) int64) error {
	set := r.Scenario.Knobs.Set
	for _, name := range slices.Sorted(maps.Keys(set)) {
		i := slices.IndexFunc(known, func(k *env.Knob) bool { return k.Name == name })
		if i < 0 {
			return &NameError{name, "unknown knob: -list shows all knobs"}
		}
		if problem := set[name].check(known[i], r.Scenario.Seed != 0); problem != "" {
			return &NameError{name, problem}
		}
		r.Knobs = append(r.Knobs, KnobValue{name, SettingOf(known[i], set[name].N)})
	}
	only := r.Scenario.Knobs.Only
	for _, prefix := range only {
		if !slices.ContainsFunc(known, func(k *env.Knob) bool { return strings.HasPrefix(k.Name, prefix) }) {
			return &NameError{prefix, "knobs.only: no knob starts with this prefix: -list shows all knobs"}
		}
	}
	for _, k := range known {
		chosen := len(only) == 0 || slices.ContainsFunc(only, func(prefix string) bool { return strings.HasPrefix(k.Name, prefix) })
		if _, fixed := set[k.Name]; fixed || !r.Scenario.Knobs.Perturb || !chosen {
			continue
		}
		if v := draw(r.Stream(r.salt+"knob/"+k.Name), k); v != k.Default {
			r.Knobs = append(r.Knobs, KnobValue{k.Name, SettingOf(k, v)})
		}
	}
	slices.SortFunc(r.Knobs, func(a, b KnobValue) int { return cmp.Compare(a.Name, b.Name) })
	return nil
}

// DrawKnob returns a knob's default in two of five runs, and otherwise a value near the default, a
// value of any order of magnitude, or one of the bounds. A switch is flipped in only one run of
// five, because many bugs need several features at their defaults together.
func DrawKnob(rng *rand.Rand, k *env.Knob) int64 {
	v := k.Default
	if k.Min == 0 && k.Max == 1 {
		if rng.IntN(5) == 0 {
			v = 1 - v
		}
		return v
	}
	// upTo is unsigned, so that bounds near the limits of int64 do not overflow.
	upTo := func(n uint64) uint64 { return rng.Uint64N(max(1, n)) }
	switch rng.IntN(10) {
	case 0, 1, 2, 3:
	case 4, 5, 6:
		if v <= 0 { // no value is near a default of zero
			v = min(k.Min, 0) + int64(upTo(uint64(k.Max-min(k.Min, 0))+1))
			break
		}
		v = v/2 + int64(upTo(uint64(v)+uint64(v/2)))
	case 7, 8:
		v = k.Min + int64(upTo(uint64(k.Max-k.Min)+1)>>rng.IntN(20))
	default:
		v = []int64{k.Min, k.Max}[rng.IntN(2)]
	}
	return min(max(v, k.Min), k.Max)
}

// DrawOffsets draws the initial clock offset of each node, unless the scenario lists them. Any two
// differ by at most the scenario's spread, and by at most limit, both as shares of the maximum
// offset. Half of them lie at the ends of that interval, where bugs are most likely.
func (r *Resolved) DrawOffsets(limit Percent) {
	if len(r.Offsets) > 0 {
		return
	}
	half := int64(r.MaxOffset) / 1000 * int64(min(r.Scenario.Clocks.Spread, limit)) / 1000 / 2
	rng := r.Stream(r.salt + "offsets")
	for range r.Topology.All() {
		offset := half
		switch rng.IntN(4) {
		case 0:
			offset = -half
		case 1:
		default:
			offset = rng.Int64N(2*half+1) - half
		}
		r.Offsets = append(r.Offsets, time.Duration(offset).Truncate(time.Microsecond))
	}
}

package scenarios

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"simulacrum/db/server"
	"simulacrum/db/storage"
	"simulacrum/db/store"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/spec"
)

// drawStorageKnob draws the knobs of the storage engine that cost processor time, or whose extremes
// slow a node down as much as a fault does. Each leaves its default in one run of ten. ok is false
// for all other knobs.
func drawStorageKnob(rng *rand.Rand, k *env.Knob) (v int64, ok bool) {
	switch k.Name {
	case "storage.compression", "storage.encryption", "storage.log.marker":
		v = 1
	case storage.WatermarkKnob:
		return k.Default, true // see requireDamageDetection
	case "storage.scrub.interval":
		v = int64(time.Second) << rng.IntN(4)
	case "storage.compaction.rate":
		v = 16 << 10 << rng.IntN(12)
	case "storage.pagecache":
		v = 256 << 10 << rng.IntN(6)
	case "storage.stall.tables":
		v = 1 + rng.Int64N(4)
	case "storage.stall.max":
		v = rng.Int64N(20) * int64(time.Millisecond)
	case "storage.encryption.rotation":
		return int64(2*time.Second) << rng.IntN(4), true // it has an effect only with encryption
	default:
		return 0, false
	}
	if rng.IntN(10) > 0 {
		v = k.Default
	}
	return v, true
}

// requireDamageDetection turns on the knobs that detect the scenario's faults, unless it sets them.
// During recovery a misdirected read of a log looks like a lost write.
func (s *Scenario) requireDamageDetection(r *spec.Resolved, known []*env.Knob) {
	require := func(knob string, detects func(nemesis.Kind) bool) {
		needed := slices.ContainsFunc(nemesis.AllKinds(), func(k nemesis.Kind) bool {
			hasKind := func(f nemesis.Fault) bool { return f.Kind == k }
			return detects(k) && (slices.Contains(s.Faults.Kinds, k.String()) || slices.ContainsFunc(r.Plan.Faults, hasKind))
		})
		at, drawn := slices.BinarySearchFunc(r.Knobs, knob, func(k spec.KnobValue, name string) int { return strings.Compare(k.Name, name) })
		if needed && !drawn && slices.ContainsFunc(known, func(k *env.Knob) bool { return k.Name == knob }) {
			r.Knobs = slices.Insert(r.Knobs, at, spec.KnobValue{Name: knob, Value: spec.Setting{N: 1}})
		}
	}
	require("storage.log.marker", nemesis.Kind.LosesWrites)
	require(storage.WatermarkKnob, func(k nemesis.Kind) bool { return k == nemesis.DamageStore })
}

// withoutUnreachableDiskProbes removes the probes that need several disks or the scrubber, unless
// the scenario asks for those. A fault that waits for one of them would almost never happen.
func (r *Resolved) withoutUnreachableDiskProbes(probes []env.Probe) []env.Probe {
	var unreachable []env.Probe
	if !slices.ContainsFunc(r.Topology.All(), func(p nemesis.Place) bool { return p.Disks > 1 }) {
		unreachable = append(unreachable, server.ProbeStoreFailed, server.ProbeStoreReopened)
	}
	if r.Scenario.Knobs.Set["storage.scrub.interval"].N == 0 {
		unreachable = append(unreachable, storage.ProbeDamageFound, storage.ProbeDamageDiscarded, store.ProbeDamagedReplica)
	}
	return slices.DeleteFunc(slices.Clone(probes), func(p env.Probe) bool { return slices.Contains(unreachable, p) })
}

package scenarios

import (
	"math/rand/v2"
	"time"

	"simulacrum/sim/env"
)

// drawStorageKnob draws the knobs of the storage engine that cost processor time, or whose extremes
// slow a node down as much as a fault does. Each leaves its default in one run of ten. ok is false
// for all other knobs.
func drawStorageKnob(rng *rand.Rand, k *env.Knob) (v int64, ok bool) {
	switch k.Name {
	case "storage.compression", "storage.encryption":
		v = 1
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

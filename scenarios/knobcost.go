package scenarios

import (
	"math/rand/v2"
	"time"

	"simulacrum/sim/env"
	"simulacrum/simtest/spec"
)

// costlyValues returns the value below which a knob makes runs much more expensive, and one in how
// many of such draws is kept. It returns 0 and 1 for the other knobs.
func costlyValues(knob string) (below int64, keptOneIn int) {
	switch knob {
	case "rpc.ping_interval", "gossip.interval": // their messages carry no news
		return int64(500 * time.Millisecond), 4
	case "raft.tick":
		return int64(120 * time.Millisecond), 2
	case "closed.interval":
		return int64(50 * time.Millisecond), 2
	case "storage.memtable":
		return 8 << 10, 2
	}
	return 0, 1
}

// drawByCost is like spec.DrawKnob, but replaces most costly values by the default. DrawKnob puts a
// fifth of its values near the minimum, and those runs would take much more than a fifth of the time.
func drawByCost(rng *rand.Rand, k *env.Knob) int64 {
	below, keptOneIn := costlyValues(k.Name)
	if v := spec.DrawKnob(rng, k); v >= below || rng.IntN(keptOneIn) == 0 {
		return v
	}
	return k.Default
}

package guest

import (
	"encoding/binary"
	"time"

	"github.com/tetratelabs/wazero/api"
)

// Offsets of the fields of simClock in overlay/std/runtime.
const (
	sharedWall, sharedMono                = 0, 24
	sharedLimit, sharedReadings           = 48, 56
	sharedClockSize                       = 64
	sharedCurrent, sharedNext, sharedStep = 0, 8, 16 // within each clock
)

// sharedClock lets the runtime read its clocks without a host call, with the results of clockTime.
// The machine's clocks stand still between two host calls, so all readings are known in advance.
type sharedClock struct {
	at uint64 // the address of simClock
	// The machine's clocks at the end of the last host call.
	mono time.Duration
	wall int64
	// firstReading is the least result of the next monotonic reading, or 0 before the first call.
	// It grows with each reading, and when the machine is drawn.
	firstReading time.Duration
}

// shareClock(*block) registers the runtime's simClock.
func shareClock(g *guest, _ api.Memory, a []uint64) errno {
	g.control.clock = &sharedClock{at: a[0]}
	return 0
}

// publish writes the readings that follow a host call, unless the block still holds them.
func (s *sharedClock) publish(g *guest, m api.Memory) {
	mono, wall := g.env.Mono(), g.env.Wall()
	firstReading := g.clocks.mono + readingCost + g.clocks.extraCost
	if mono == s.mono && wall == s.wall && firstReading == s.firstReading {
		return
	}
	s.mono, s.wall, s.firstReading = mono, wall, firstReading
	current, next := g.clocks, g.clocks
	current.extraCost = -readingCost
	current.read(s.mono, s.wall)
	next.read(s.mono, s.wall)
	second := next
	second.read(s.mono, s.wall)

	block := (*[sharedClockSize]byte)(view(m, s.at, sharedClockSize))
	put := func(at int, v int64) { binary.LittleEndian.PutUint64(block[at:], uint64(v)) }
	put(sharedWall+sharedCurrent, current.wall)
	put(sharedWall+sharedNext, next.wall)
	put(sharedWall+sharedStep, second.wall-next.wall)
	put(sharedMono+sharedCurrent, int64(current.mono+monoBase))
	put(sharedMono+sharedNext, int64(next.mono+monoBase))
	put(sharedMono+sharedStep, int64(second.mono-next.mono))
	put(sharedLimit, int64(s.mono+monoBase+maxLead))
	put(sharedReadings, 0)
}

// collect accounts for the runtime's readings since publish, each as one host call.
func (s *sharedClock) collect(g *guest, m api.Memory) {
	readings := binary.LittleEndian.Uint32(view(m, s.at+sharedReadings, 4))
	g.calls += int64(readings)
	for range readings {
		g.clocks.read(s.mono, s.wall)
	}
}

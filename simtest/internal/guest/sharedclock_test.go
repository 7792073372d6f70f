package guest

import (
	"encoding/binary"
	"testing"
	"time"

	"pgregory.net/rapid"

	"simulacrum/sim/env"
)

// manualClocks is an environment whose clocks a test sets.
type manualClocks struct {
	env.Env
	mono time.Duration
	wall int64
}

func (c *manualClocks) Mono() time.Duration { return c.mono }
func (c *manualClocks) Wall() int64         { return c.wall }

func TestSharedClockEqualsHostCalls(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		machine := &manualClocks{wall: 1e9}
		sharing, calling := &guest{env: machine}, &guest{env: machine}
		m := &flatMemory{bytes: make([]byte, sharedClockSize+8)}
		word := func(at uint64) uint64 { return binary.LittleEndian.Uint64(m.bytes[at:]) }
		var shared sharedClock
		for range 10 {
			machine.mono += rapid.SampledFrom([]time.Duration{0, 10, 500}).Draw(t, "mono")
			machine.wall += rapid.SampledFrom([]int64{0, 10, 500, -500}).Draw(t, "wall")
			shared.publish(sharing, m)
			id := rapid.Uint64Range(0, 1).Draw(t, "clock")
			at := []uint64{sharedWall, sharedMono}[id]
			expect := func(precision, got uint64) {
				clockTime(calling, m, []uint64{id, precision, sharedClockSize})
				if want := word(sharedClockSize); got != want {
					t.Fatalf("got %d, want %d", got, want)
				}
			}
			expect(freeReading, word(at+sharedCurrent))
			readings := rapid.Uint64Range(0, 4).Draw(t, "readings")
			for i := range readings {
				expect(0, word(at+sharedNext)+i*word(at+sharedStep))
				calling.calls++
			}
			putUint32(m, sharedReadings, uint32(readings))
			shared.collect(sharing, m)
		}
		if sharing.calls != calling.calls {
			t.Errorf("counted %d calls, want %d", sharing.calls, calling.calls)
		}
	})
}

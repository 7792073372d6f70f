package concurrency

import (
	"fmt"
	"testing"

	"simulacrum/db/keys"
)

// The printer shows who holds what and who waits, in order of arrival.
func TestString(t *testing.T) {
	var m Manager
	m.enter([]Latch{{Span: keys.Span{Key: keys.Key("\x06b")}, Access: Write}})
	m.enter([]Latch{{Span: keys.Span{Key: keys.Key("\x06a"), EndKey: keys.Key("\x06e")}}})
	got := fmt.Sprint(&m)
	want := "#1 w" + keys.Key("\x06b").String() + "\n#2 r" + keys.Span{Key: keys.Key("\x06a"), EndKey: keys.Key("\x06e")}.String() + " waits for 1\n"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Every request acquires latches, so the manager reuses guards and queues instead of allocating.
// After a burst it keeps only a few guards.
func TestGuardsAreReused(t *testing.T) {
	var m Manager
	// A latch that stays keeps the B-tree from dropping its root.
	m.enter([]Latch{{Span: keys.Span{Key: letter(0)}, Access: Write}})
	latches := []Latch{{Span: keys.Span{Key: letter(1)}, Access: Write}, {Span: keys.Span{Key: letter(2)}}}
	if n := testing.AllocsPerRun(100, func() { m.Release(m.enter(latches)) }); n != 0 {
		t.Errorf("%v allocations per request, want 0", n)
	}

	var burst []*Guard
	for range 4 * keepFree {
		burst = append(burst, m.enter(latches))
	}
	for _, g := range burst {
		m.Release(g)
	}
	if n := len(m.freeGuards); n > keepFree {
		t.Errorf("%d guards kept after a burst, want at most %d", n, keepFree)
	}
}

func BenchmarkPoint(b *testing.B) {
	var m Manager
	ls := []Latch{{Span: keys.Span{Key: keys.Key("key")}, Access: Write}}
	b.ReportAllocs()
	for b.Loop() {
		g, err := m.Acquire(nil, ls)
		if err != nil {
			b.Fatal(err)
		}
		m.Release(g)
	}
}

func TestLargeBatchLeavesLittleMemory(t *testing.T) {
	var m Manager
	latches := make([]Latch, 10*keepClaims)
	for i := range latches {
		latches[i].Span.Key = fmt.Appendf(nil, "key %d", i)
	}
	m.Release(m.enter(latches))
	if len(m.freeGuards) > 0 || len(m.freePoints) > keepClaims {
		t.Errorf("the manager keeps %d guards and %d queues", len(m.freeGuards), len(m.freePoints))
	}
}

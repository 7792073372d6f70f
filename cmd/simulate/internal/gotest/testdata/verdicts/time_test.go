package verdicts

import (
	"testing"
	"time"
)

func loop(stop chan struct{}, work func()) {
	for {
		select {
		case <-stop:
			return
		default:
			work()
		}
	}
}

func runUntilTimer(work func()) {
	stop := make(chan struct{})
	time.AfterFunc(time.Millisecond, func() { close(stop) })
	loop(stop, work)
}

var sink map[int]int

func TestIdleWorker(*testing.T)       { runUntilTimer(func() {}) }
func TestAllocatingWorker(*testing.T) { runUntilTimer(func() { sink = map[int]int{1: 1, 2: 2} }) }

func TestClockMoves(t *testing.T) {
	if a, b := time.Now(), time.Now(); !b.After(a) || b.UnixNano() <= a.UnixNano() {
		t.Fatal("the clock stood still")
	}
}

func TestHangs(*testing.T) { select {} }

func TestQuotesTimeout(t *testing.T) { t.Error("panic: test timed out after 1s") }
func TestQuotesWarning(*testing.T)   { println("testing: warning: no tests to run") }

func TestParallel(t *testing.T) {
	for range 4 {
		t.Run("", func(t *testing.T) { t.Parallel(); time.Sleep(time.Second) })
	}
}

func TestSkipsItself(t *testing.T) { t.Skip("its server is missing") }

var small *[2]*int

// Since Go 1.27 the compiler can call an allocator for one size, which has no hook.
func TestSmallAllocationsTakeTime(t *testing.T) {
	start := time.Now()
	for range 200_000 {
		small = new([2]*int)
	}
	if elapsed := time.Since(start); elapsed < time.Millisecond {
		t.Fatalf("the allocations took %v", elapsed)
	}
}

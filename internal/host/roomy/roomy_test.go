package roomy

import (
	"os"
	"runtime"
	"runtime/metrics"
	"testing"
	"time"
)

func TestGCPercent(t *testing.T) {
	for _, c := range []struct {
		live        uint64
		procs, want int
	}{{0, 1, 400}, {20 << 20, 2, 400}, {80 << 20, 1, 200}, {80 << 20, 4, 400}, {250 << 20, 2, 64}, {4 << 30, 8, 50}} {
		if got := gcPercent(c.live, c.procs); got != c.want {
			t.Errorf("%d bytes, %d processors: %d percent, want %d", c.live, c.procs, got, c.want)
		}
	}
}

func TestPercentFollowsTheLiveHeap(t *testing.T) {
	if os.Getenv("GOGC") != "" {
		t.Skip("GOGC is set")
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	await := func(want uint64) {
		t.Helper()
		percent := []metrics.Sample{{Name: "/gc/gogc:percent"}}
		for range 1000 {
			runtime.GC()
			time.Sleep(5 * time.Millisecond) // cleanups run on another goroutine
			if metrics.Read(percent); percent[0].Value.Uint64() == want {
				return
			}
		}
		t.Fatalf("%d percent, want %d", percent[0].Value.Uint64(), want)
	}
	large := make([]byte, 4*garbagePerProc)
	await(minPercent)
	runtime.KeepAlive(large)
	await(maxPercent)
}

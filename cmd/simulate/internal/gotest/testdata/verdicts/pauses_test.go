package verdicts

import (
	"sync/atomic"
	"testing"
	"time"
)

func TestAssumesIdleMachine(t *testing.T) {
	var n atomic.Int64
	go func() { time.Sleep(time.Second) }()
	for range 50 {
		time.Sleep(10 * time.Millisecond)
		start := time.Now()
		n.Add(1)
		if time.Since(start) > 100*time.Microsecond {
			t.Fatal("it was paused")
		}
	}
}

package counter

import (
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func TestPasses(t *testing.T) {
	time.Sleep(time.Minute)
	if text, err := os.ReadFile("testdata/greeting.txt"); string(text) != "hello\n" {
		t.Errorf("read %q, %v", text, err)
	}
}

func TestLosesIncrements(t *testing.T) {
	var n atomic.Int64
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() { n.Store(n.Load() + 1) })
	}
	if wg.Wait(); n.Load() != 4 {
		t.Errorf("the counter is %d", n.Load())
	}
}

package verdicts

import (
	"sync"
	"testing"
	"time"
)

func both(a, b sync.Locker) { a.Lock(); time.Sleep(time.Millisecond); b.Lock(); b.Unlock(); a.Unlock() }

func TestWaits(*testing.T) {
	var a, b sync.Mutex
	var wg sync.WaitGroup
	wg.Go(func() { both(&a, &b) })
	wg.Go(func() { both(&b, &a) })
	wg.Wait()
}

// The garbage collector cannot prove that nothing will unlock these.
var first, second sync.Mutex

func TestDoesNotWait(*testing.T) {
	go both(&first, &second)
	go both(&second, &first)
}

func TestReadsTwice(*testing.T) {
	var mu sync.RWMutex
	mu.RLock()
	go mu.Lock()
	time.Sleep(time.Millisecond)
	mu.RLock()
}

func TestMutexAsSemaphore(*testing.T) {
	var mu sync.Mutex
	mu.Lock()
	time.AfterFunc(5*time.Second, mu.Unlock)
	mu.Lock()
}

func TestHandsOverReadLock(*testing.T) {
	var mu sync.RWMutex
	mu.RLock()
	go mu.RUnlock()
	go func() { mu.RLock(); time.Sleep(time.Minute); mu.RUnlock() }()
	time.Sleep(time.Second)
	mu.Lock()
}

func TestSlowHandoff(*testing.T) {
	var mu sync.Mutex
	mu.Lock()
	go func() { time.Sleep(30 * time.Second); mu.Unlock() }()
	mu.Lock()
}

func TestMissingHandoff(*testing.T) {
	var mu sync.Mutex
	mu.Lock()
	go time.Sleep(30 * time.Second)
	mu.Lock()
}

func TestTimerHandoff(*testing.T) {
	var mu sync.Mutex
	mu.Lock()
	time.AfterFunc(30*time.Second, mu.Unlock)
	mu.Lock()
}

func TestGivesUp(t *testing.T) {
	var mu sync.Mutex
	go both(&mu, &mu)
	<-time.After(30 * time.Second)
	t.Fail()
}

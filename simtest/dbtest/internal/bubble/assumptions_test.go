package bubble

import (
	"context"
	"fmt"
	"net"
	"regexp"
	"runtime"
	"runtime/pprof"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// The tests in this file state what this package assumes about Go's runtime, which promises none of
// it. If one fails with a new release of Go, its name says what has changed.

func TestStackHeaderNamesGoroutineAndBubble(t *testing.T) {
	outside := current()
	if outside.id == "" || outside.state != "running" || outside.bubble != "" {
		t.Errorf("outside of a bubble, the header gives %+v", outside)
	}
	var bubbles []string
	for range 2 {
		synctest.Test(t, func(t *testing.T) {
			inside := current()
			if inside.id == outside.id || inside.bubble == "" || slices.Contains(bubbles, inside.bubble) {
				t.Errorf("after the bubbles %q, the header gives %+v", bubbles, inside)
			}
			bubbles = append(bubbles, inside.bubble)
		})
	}
}

// A header has the profiler's labels, unless the main module asks for an older Go.
func TestStackHeaderKeepsBubbleBesideLabels(t *testing.T) {
	t.Setenv("GODEBUG", "tracebacklabels=1")
	synctest.Test(t, func(t *testing.T) {
		want := current()
		pprof.Do(t.Context(), pprof.Labels("request", fmt.Sprintf("[a], %0200d", 0)), func(context.Context) {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			if got := current(); got.id != want.id || got.bubble != want.bubble || !got.isRunning() {
				t.Errorf("the header gives %+v, and without labels %+v", got, want)
			}
		})
	})
}

// blockedState runs wait on a new goroutine, and returns its entry of a dump once it has blocked.
func blockedState(wait func()) goroutine {
	ids, bubble := make(chan string, 1), current().bubble
	go func() {
		ids <- GoroutineID()
		wait()
	}()
	id := <-ids
	for {
		all := goroutinesOf(bubble)
		g := all[slices.IndexFunc(all, func(g goroutine) bool { return g.id == id })]
		if !hasPrefix(g.state, "running", "runnable", "syscall", "GC ", "preempted", "semacquire") {
			return g
		}
		runtime.Gosched()
	}
}

func TestStackDumpMarksDurableWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release, never := make(chan struct{}), make(chan struct{})
		var group sync.WaitGroup
		group.Add(1)
		cond := sync.NewCond(new(sync.Mutex))
		for name, wait := range map[string]func(){
			"a channel":    func() { <-release },
			"select":       func() { either(release, never) },
			"a wait group": group.Wait,
			"time":         func() { time.Sleep(time.Second) },
			"a condition": func() {
				cond.L.Lock()
				defer cond.L.Unlock()
				cond.Wait()
			},
		} {
			if g := blockedState(wait); !g.isDurablyBlocked() || g.waitsOutside() {
				t.Errorf("a wait for %s has the state %q", name, g.state)
			}
		}
		close(release)
		group.Done()
		cond.Broadcast()
		time.Sleep(time.Second)
	})
}

func either(a, b <-chan struct{}) {
	select {
	case <-a:
	case <-b:
	}
}

func TestStackDumpNamesMutexWaits(t *testing.T) {
	var plain sync.Mutex
	var written, read sync.RWMutex
	plain.Lock()
	written.Lock()
	read.RLock()
	synctest.Test(t, func(t *testing.T) {
		for name, wait := range map[string]func(){"Mutex.Lock": plain.Lock, "RWMutex.RLock": written.RLock, "RWMutex.Lock": read.Lock} {
			if g := blockedState(wait); !g.waitsForMutex() || g.isDurablyBlocked() {
				t.Errorf("%s has the state %q", name, g.state)
			}
		}
		plain.Unlock()
		written.Unlock()
		read.RUnlock()
	})
}

func TestStackDumpNamesWaitsOutsideOfBubble(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	release, never := make(chan struct{}), make(chan struct{})
	var group sync.WaitGroup
	group.Go(func() { <-release })
	synctest.Test(t, func(t *testing.T) {
		for name, wait := range map[string]func(){
			"a socket":     func() { listener.Accept() },
			"a channel":    func() { <-release },
			"select":       func() { either(release, never) },
			"a wait group": group.Wait,
		} {
			if g := blockedState(wait); !g.waitsOutside() {
				t.Errorf("a wait for %s has the state %q", name, g.state)
			}
		}
		listener.Close()
		close(release)
	})
}

func TestStackDumpHasTwoLinesForEachFrame(t *testing.T) {
	// The frames of this package are left out, so the caller has to be in the standard library.
	var trace string
	pprof.Do(t.Context(), pprof.Labels(), func(context.Context) { trace = Stack() })
	if !regexp.MustCompile(`^    runtime/pprof\.Do at .*runtime\.go:\d+\n$`).MatchString(trace) {
		t.Errorf("the frames are %q", trace)
	}
}

// Monitor.wakeDriver relies on this.
func TestCoroutineCanBeResumedFromAnotherBubble(t *testing.T) {
	err := Watch(t, func(m *Monitor) {
		synctest.Test(t, func(t *testing.T) {
			b := m.Enter()
			defer b.Leave()
			var mu sync.Mutex
			mu.Lock()
			go mu.Lock()
			b.Settle()
			if !b.Stalled() {
				t.Error("a goroutine that waits for a mutex does not stall the bubble")
			}
			mu.Unlock()
			for b.Stalled() {
				b.Settle()
			}
		})
	})
	if err != nil {
		t.Error(err)
	}
}

func TestGoroutinesAreRecognizedWithoutDumps(t *testing.T) {
	if Inside() {
		t.Error("the real time has no monotonic reading")
	}
	synctest.Test(t, func(t *testing.T) {
		if !Inside() {
			t.Error("the time of a bubble has a monotonic reading")
		}
		other := make(chan Callers)
		go func() { other <- CurrentCallers() }()
		if (<-other).InTestGoroutine() || !CurrentCallers().InTestGoroutine() {
			t.Error("the test's goroutine is not the only one that starts in testing.tRunner")
		}
	})
}

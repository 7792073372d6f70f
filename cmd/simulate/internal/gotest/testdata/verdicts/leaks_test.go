package verdicts

import (
	"os"
	"syscall"
	"testing"
	"time"
)

// A package's own background goroutine is no leak of its tests.
func init() { go func() { select {} }() }

func leak(n int) {
	for range n {
		fetch()
	}
}

func TestOneLeak(*testing.T)      { leak(1) }
func TestFifteenLeaks(*testing.T) { leak(15) }
func TestHundredLeaks(*testing.T) { leak(100) }
func TestEndsLate(*testing.T)     { go time.Sleep(30 * time.Second) }

func TestForgetsTicker(*testing.T) {
	go func() {
		for range time.Tick(time.Second) {
		}
	}()
}

func TestForgetsBusyLoop(*testing.T) { go loop(make(chan struct{}), func() {}) }

func TestForgetsWatchdog(*testing.T) {
	go func() { time.Sleep(5 * time.Second); panic("too slow") }()
}

// exitAfter is set by TestExitsEarly, so that the exit follows TestMain at once.
var exitAfter chan struct{}

func TestExitsEarly(*testing.T) {
	exitAfter = make(chan struct{})
	go func() { <-exitAfter; time.Sleep(time.Microsecond); syscall.Exit(0) }()
}

func TestMain(m *testing.M) {
	switch os.Args[len(os.Args)-1] {
	case "run-nothing":
		os.Exit(0)
	case "discard-result":
		m.Run()
		os.Exit(0)
	}
	if m.Run(); exitAfter != nil {
		time.Sleep(time.Second) // pays for the system calls so far
		close(exitAfter)
	}
}

package watchdog

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"simulacrum/internal/base/modpath"
	"simulacrum/internal/host/cputime"
	"simulacrum/sim"
)

const (
	// DefaultLimit is the time for which one event may run.
	DefaultLimit = time.Minute
	// interruptLimit replaces the limit once the user has asked the process to stop.
	interruptLimit = 2 * time.Second
	maxStackDump   = 256 << 20
)

// interruptions counts the calls of Interrupt.
var interruptions atomic.Int64

// Interrupt shortens the limit of the events that are executing. Commands that catch Ctrl-C call
// it, since they would otherwise wait for an event that never ends.
func Interrupt() { interruptions.Add(1) }

// Watchdog says how long an event may run and who is informed if it runs longer. A nil Watchdog
// has the default limit, prints the report and exits with status 1.
type Watchdog struct {
	Limit time.Duration // 0: DefaultLimit
	// Stuck receives the report, on another goroutine. The task cannot be stopped and keeps running.
	Stuck func(Report)
}

// Report describes an event that has exceeded the limit.
type Report struct {
	Elapsed time.Duration
	Stack   string // of the goroutine that executes the event
}

// Summary returns the report without its stack.
func (r Report) Summary() string {
	return fmt.Sprintf("a task has run for %v without yielding, so virtual time cannot advance", r.Elapsed)
}

// Watch watches a simulation until stop is called.
func (w *Watchdog) Watch(s *sim.Sim) (stop func()) {
	if w == nil {
		w = &Watchdog{Stuck: Exit}
	}
	done := make(chan struct{})
	go w.watch(s, done)
	return func() { close(done) }
}

// Exit prints a report and ends the process with status 1.
func Exit(r Report) {
	fmt.Fprintf(os.Stderr, "\nsimulate: %s\n\n%s\n", r.Summary(), r.Stack)
	os.Exit(1)
}

func (w *Watchdog) watch(s *sim.Sim, done <-chan struct{}) {
	limit := w.Limit
	if limit == 0 {
		limit = DefaultLimit
	}
	step := min(limit/2, time.Second/2)
	ticker := time.NewTicker(step)
	defer ticker.Stop()
	meter := cputime.NewMeter(os.Getpid())
	var lastSteps uint64
	var stuck time.Duration
	for seen := interruptions.Load(); ; {
		select {
		case <-done:
			return
		case <-ticker.C:
		}
		steps, executing := s.Activity()
		if !executing || steps != lastSteps {
			lastSteps, stuck, seen = steps, 0, interruptions.Load()
			continue
		}
		if meter.Advanced() {
			stuck += step
		}
		if stuck < limit && (stuck < interruptLimit || interruptions.Load() == seen) {
			continue
		}
		if stack := runningStack(s); stack != "" {
			w.Stuck(Report{Elapsed: stuck, Stack: stack})
			return
		}
		stuck = 0
	}
}

// runningStack returns the stack of the goroutine that executes the current event of s, or "" if
// that goroutine waits or runs a guest program.
func runningStack(s *sim.Sim) string {
	dump := make([]byte, 1<<20)
	for {
		n := runtime.Stack(dump, true)
		if n < len(dump) || len(dump) >= maxStackDump {
			dump = dump[:n]
			break
		}
		dump = make([]byte, 4*len(dump))
	}
	// The receiver's address distinguishes this simulation from others in the process.
	task, callback := fmt.Sprintf("sim.(*Sim).runTask(%p", s), fmt.Sprintf("sim.(*Sim).execute(%p", s)
	for stack := range strings.SplitSeq(string(dump), "\n\n") {
		header, _, _ := strings.Cut(stack, "\n")
		ours := strings.Contains(stack, task) || strings.Contains(stack, callback)
		if ours && !strings.Contains(header, "[coroutine") && !strings.Contains(stack, modpath.Path+"/simtest/internal/guest") {
			return stack
		}
	}
	return ""
}

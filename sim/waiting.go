package sim

import (
	"fmt"
	"path"
	"runtime"
	"strings"

	"simulacrum/internal/base/modpath"
)

// WaitingTask describes a task that is parked.
type WaitingTask struct {
	Machine string
	Task    string // the label given to Go
	For     string // the label given to Park
	Since   Time
	// Errand is that of the event in which the task began to wait.
	Errand Errand
	// Stack lists the calls outside the simulator, innermost first, as "pkg.Func file.go:12".
	Stack []string
}

// maxWaitingFrames limits the stack of a WaitingTask.
const maxWaitingFrames = 40

// WaitingTasks returns the parked tasks of all machines, each machine's oldest first. It must be
// called between events, and does not change the run.
func (s *Sim) WaitingTasks() []WaitingTask {
	var all []WaitingTask
	for _, m := range s.machines {
		if m.proc == nil {
			continue
		}
		for t := m.proc.first; t != nil; t = t.next {
			if t.parked {
				w := WaitingTask{Machine: m.name, Task: t.label, For: t.waiting, Since: t.parkedAt, Errand: t.parkedFor}
				t.sample = &w.Stack // Go has no way to read the stack of another goroutine alone
				t.co.next()
				all = append(all, w)
			}
		}
	}
	return all
}

// sampleStack runs on a parked task that WaitingTasks has resumed.
func (t *Task) sampleStack() {
	pcs := make([]uintptr, maxWaitingFrames)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(0, pcs)])
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		if !IsSimulatorFrame(f) {
			*t.sample = append(*t.sample, fmt.Sprintf("%s %s:%d", path.Base(f.Function), path.Base(f.File), f.Line))
		}
	}
	t.sample = nil
}

// IsSimulatorFrame reports whether a call belongs to the simulator or to the coroutines below it, and
// not to the system under test.
func IsSimulatorFrame(f runtime.Frame) bool {
	// The module's path is removed first, because a host name contains dots.
	rel, ours := modpath.Cut(f.Function)
	pkg, _, _ := strings.Cut(rel, ".")
	if !ours {
		return pkg == "runtime" || pkg == "iter"
	}
	top, _, _ := strings.Cut(pkg, "/")
	return (top == "sim" || top == "simtest") && !strings.HasSuffix(f.File, "_test.go")
}

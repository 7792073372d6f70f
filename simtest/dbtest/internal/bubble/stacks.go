package bubble

import (
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"
)

// goroutine is one entry of a stack dump.
type goroutine struct{ id, state, bubble, stack string }

var header = regexp.MustCompile(`^goroutine (\d+) [^\[]*\[([^,\]]*)(?:.*, synctest bubble (\d+))?`)

func parse(entry string) goroutine {
	first, stack, _ := strings.Cut(entry, "\n")
	m := header.FindStringSubmatch(first)
	if m == nil {
		return goroutine{}
	}
	return goroutine{id: m[1], state: m[2], bubble: m[3], stack: stack}
}

func dump(size int, all bool) string {
	for ; ; size *= 4 {
		buf := make([]byte, size)
		if n := runtime.Stack(buf, all); n < size {
			return string(buf[:n])
		}
	}
}

// current returns the calling goroutine, without its stack.
func current() goroutine {
	buf := make([]byte, 128)
	return parse(string(buf[:runtime.Stack(buf, false)]))
}

// GoroutineID identifies the calling goroutine.
func GoroutineID() string { return current().id }

// Inside reports whether the calling goroutine is in a bubble.
func Inside() bool {
	// A bubble's time has no monotonic reading for Round to remove. A stack dump would be far slower.
	now := time.Now()
	return now == now.Round(0)
}

// Stack returns the calling goroutine's frames, in the form of Bubble.Describe.
func Stack() string { return parse(dump(16<<10, false)).trace() }

func goroutinesOf(bubble string) (all []goroutine) {
	for entry := range strings.SplitSeq(dump(512<<10, true), "\n\n") {
		if g := parse(entry); g.bubble == bubble {
			all = append(all, g)
		}
	}
	return all
}

func (g goroutine) isDurablyBlocked() bool { return strings.Contains(g.state, "(durable)") }

func (g goroutine) waitsForMutex() bool { return strings.Contains(g.state, "Mutex.") }

func (g goroutine) waitsOutside() bool {
	return !g.isDurablyBlocked() && hasPrefix(g.state, "IO wait", "chan ", "select", "sync.WaitGroup")
}

func (g goroutine) isRunning() bool {
	return !g.isDurablyBlocked() && !g.waitsForMutex() && !g.waitsOutside()
}

func hasPrefix(s string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(s, p) })
}

// frames returns the calls from the innermost on, except those of the runtime and the test harness.
func (g goroutine) frames() (frames []string) {
	lines := slices.DeleteFunc(strings.Split(g.stack, "\n"), func(line string) bool { return strings.HasPrefix(line, "...") })
	for ; len(lines) >= 2 && !strings.HasPrefix(lines[0], "created by "); lines = lines[2:] {
		function := lines[0][:max(strings.LastIndexByte(lines[0], '('), 0)]
		position, _, _ := strings.Cut(strings.TrimSpace(lines[1]), " +0x")
		frames = appendFrame(frames, function, position)
	}
	return frames
}

// appendFrame appends a call, unless it belongs to the runtime or the test harness.
func appendFrame(frames []string, function, position string) []string {
	if function == "panic" || hasPrefix(function, "runtime.", "internal/", "sync.", "time.", "iter.", "testing.", "testing/", "pgregory.net/rapid.", "simulacrum/simtest/dbtest.", "simulacrum/simtest/dbtest/internal/") {
		return frames
	}
	return append(frames, function+" at "+position)
}

// Callers is a stack that is cheap to record.
type Callers []uintptr

// CurrentCallers returns the stack of the calling goroutine.
func CurrentCallers() Callers {
	var pcs [64]uintptr // enough for most stacks with a driver and an ORM
	return slices.Clone(pcs[:runtime.Callers(1, pcs[:])])
}

// InTestGoroutine reports whether the stack is that of a test function, of which a bubble has one. It
// reports false for a stack that was too deep to record.
func (c Callers) InTestGoroutine() bool {
	entry := len(c) - 2 // runtime.goexit follows
	return entry >= 0 && runtime.FuncForPC(c[entry]-1).Name() == "testing.tRunner"
}

// SameLines reports whether two stacks have the same source lines. Their addresses may still differ,
// because the compiler copies the code of each function that it inlines.
func (c Callers) SameLines(other Callers) bool {
	return slices.EqualFunc(c.frames(), other.frames(), func(a, b runtime.Frame) bool { return a.File == b.File && a.Line == b.Line })
}

func (c Callers) frames() (frames []runtime.Frame) {
	for all, more := runtime.CallersFrames(c), len(c) > 0; more; {
		var f runtime.Frame
		f, more = all.Next()
		frames = append(frames, f)
	}
	return frames
}

// String returns the application's frames in the form of Stack.
func (c Callers) String() string {
	var frames []string
	for _, f := range c.frames() {
		frames = appendFrame(frames, f.Function, fmt.Sprintf("%s:%d", f.File, f.Line))
	}
	return formatFrames(frames)
}

// site returns the call at which the goroutine waits.
func (g goroutine) site() string { return append(g.frames(), "")[0] }

func (g goroutine) trace() string { return formatFrames(g.frames()) }

// formatFrames puts one frame on each line. Of consecutive frames in the SQL driver it keeps the
// one that the application has called.
func formatFrames(frames []string) string {
	inDriver := func(frame string) bool { return hasPrefix(frame, "database/sql", "github.com/jackc/", "io.") }
	var b strings.Builder
	for i, frame := range frames {
		if i+1 == len(frames) || !inDriver(frame) || !inDriver(frames[i+1]) {
			fmt.Fprintf(&b, "    %s\n", frame)
		}
	}
	return b.String()
}

// maxDescribed limits the distinct stacks in a description.
const maxDescribed = 20

func describe(all []goroutine) string {
	var entries []string
	for _, g := range all {
		if trace := g.trace(); trace != "" {
			entries = append(entries, fmt.Sprintf("  goroutine [%s]:\n%s", strings.TrimSuffix(g.state, " (durable)"), trace))
		}
	}
	slices.Sort(entries)
	entries = slices.Compact(entries)
	if more := len(entries) - maxDescribed; more > 0 {
		entries = append(entries[:maxDescribed], fmt.Sprintf("  ... and %d more\n", more))
	}
	return strings.Join(entries, "")
}

package guest

import (
	"fmt"

	"github.com/tetratelabs/wazero/api"
)

// LimitKind is something that Linux provides and the simulator does not.
type LimitKind uint32

// The overlay passes these numbers to the host.
const (
	// LimitCall is a system call, or a use of one, that is not simulated.
	LimitCall LimitKind = iota
	// LimitSubprocess is an attempt to find or start another program.
	LimitSubprocess
	// LimitInternet is a name or an address outside of the simulation.
	LimitInternet
	// LimitMemory is the end of the address space.
	LimitMemory
	// LimitKernelFile is a name in /proc or /sys.
	LimitKernelFile
	// LimitLinuxCode is the code that a Substitute replaces. Config.Limit never receives it.
	LimitLinuxCode
	// LimitHostFile is a file that SourceHost.Has and the copy of Sources lacks.
	LimitHostFile
	// LimitHostDetail is the content or the time of a file that differs on the host.
	LimitHostDetail
)

// Limit is a request that failed only because the program runs in the simulator.
type Limit struct {
	Kind   LimitKind
	Detail string // the call, program, host or allocation
	Test   string // the Go test that started the goroutine, or ""
}

// String returns what the program needed, as a noun phrase.
func (l Limit) String() string {
	what := "a system call that is not simulated"
	switch l.Kind {
	case LimitSubprocess:
		what = "a subprocess"
	case LimitInternet:
		what = "the internet"
	case LimitMemory:
		what = "more than a guest's 4 GiB of address space"
	case LimitLinuxCode:
		return "code that only Linux runs: " + l.Detail
	case LimitHostFile:
		what = "a file outside its module"
	case LimitHostDetail:
		return l.Detail
	case LimitKernelFile:
		what = "a file of the Linux kernel"
	}
	return fmt.Sprintf("%s (%s)", what, l.Detail)
}

// maxLimitDetail limits the text that a program can put into a Limit.
const maxLimitDetail = 200

// reportLimit notifies Config.Limit. It must be called during a host call.
func (g *guest) reportLimit(kind LimitKind, detail string) {
	if g.cfg.Limit != nil {
		g.cfg.Limit(Limit{kind, detail, g.runningTest()})
	}
}

// unsupported reports a use of a system call that is not simulated, and returns its error.
func (g *guest) unsupported(what string) errno {
	g.reportLimit(LimitCall, what)
	return eNOSYS
}

// limitReached(kind, *detail, length)
func limitReached(g *guest, m api.Memory, a []uint64) errno {
	g.reportLimit(LimitKind(a[0]), string(view(m, a[1], min(a[2], maxLimitDetail))))
	return 0
}

// testNames attributes goroutines to Go tests. Each runtime.g has a field with 1 + an index into
// names, which new goroutines inherit.
type testNames struct {
	names  []string
	offset uint64 // of that field
}

// TestState is how far a Go test, subtest or example has come.
type TestState uint32

// The overlay passes these numbers to the host.
const (
	TestRunning TestState = iota
	TestPassed
	TestSkipped
	TestFailed
)

// testState(*name, length, state, offset of the field) reports a TestState. The calling goroutine
// belongs to the test while that is running.
func testState(g *guest, m api.Memory, a []uint64) errno {
	t, name, state, index := &g.kernel.tests, string(view(m, a[0], a[1])), TestState(a[2]), 0
	if t.offset = a[3]; state == TestRunning {
		t.names = append(t.names, name)
		index, g.throttle = len(t.names), throttle{} // a stress test must not slow down the next one
	}
	running, _ := g.control.running()
	putUint32(m, running+t.offset, uint32(index))
	if g.cfg.TestState != nil {
		g.cfg.TestState(name, state)
	}
	return 0
}

// runningTest returns the test of the goroutine that is in a host call, or "".
func (g *guest) runningTest() string {
	t := &g.kernel.tests
	if len(t.names) == 0 {
		return ""
	}
	running, _ := g.control.running()
	if i := g.control.uint32(running+t.offset) - 1; running != 0 && i < uint64(len(t.names)) {
		return t.names[i]
	}
	return ""
}

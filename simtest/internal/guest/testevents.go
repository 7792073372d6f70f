package guest

import "github.com/tetratelabs/wazero/api"

// TestEvent is a step in the life of a test binary. The binary reports these itself, because its
// tests can print anything.
type TestEvent uint32

const (
	// TestsStarted follows the initialization of packages, and precedes TestMain.
	TestsStarted TestEvent = iota
	// TestsMissing means that no test matches the binary's flags.
	TestsMissing
	// TestsTimedOut precedes the panic for -test.timeout.
	TestsTimedOut
	// TestsPassed is where the binary would exit with status 0. Its goroutines keep running.
	TestsPassed
	// TestsIdle follows a millisecond later, with the leaked goroutines marked.
	TestsIdle
	// TestsSettled follows when the goroutines have ended or have had a minute to do so, with the
	// leaked ones marked.
	TestsSettled
)

// testEvent(event) reports a TestEvent.
func testEvent(g *guest, _ api.Memory, a []uint64) errno {
	if g.cfg.Testing != nil {
		g.cfg.Testing(TestEvent(a[0]), g.goroutines())
	}
	return 0
}

// TestClue is a kind of evidence for why a test skips itself.
type TestClue uint32

// The overlay passes these numbers to the host.
const (
	// ClueSkippedAt is a line on the stack of a call of Skip, as "IMPORT-PATH/FILE:LINE".
	ClueSkippedAt TestClue = iota
	// ClueMissingVariable is the name of an environment variable that the program has not found.
	ClueMissingVariable
)

// testClue(kind, *text, length) reports a TestClue.
func testClue(g *guest, m api.Memory, a []uint64) errno {
	if g.cfg.TestClue != nil {
		g.cfg.TestClue(g.runningTest(), TestClue(a[0]), string(view(m, a[1], min(a[2], maxPathLength))))
	}
	return 0
}

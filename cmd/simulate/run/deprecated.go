// Package run forwards to simulacrum/simtest/run.
//
// Deprecated: import simulacrum/simtest/run instead.
package run

import "simulacrum/simtest/run"

// Deprecated: use the types of the same names in simulacrum/simtest/run.
type (
	Request    = run.Request
	Fork       = run.Fork
	Window     = run.Window
	Result     = run.Result
	Flows      = run.Flows
	RoundTrip  = run.RoundTrip
	Lead       = run.Lead
	FaultCount = run.FaultCount
	EventCount = run.EventCount
	OpCount    = run.OpCount
	Verdict    = run.Verdict
	Event      = run.Event
	Runner     = run.Runner
	Section    = run.Section
	Entry      = run.Entry
	Shrunk     = run.Shrunk
	UsageError = run.UsageError
)

// Deprecated: use the constants of the same names in simulacrum/simtest/run.
const (
	ExitOK               = run.ExitOK
	ExitInternal         = run.ExitInternal
	ExitUsage            = run.ExitUsage
	ExitSafety           = run.ExitSafety
	ExitLiveness         = run.ExitLiveness
	ExitNotDeterministic = run.ExitNotDeterministic
	ExitUnknown          = run.ExitUnknown
	ExitVacuous          = run.ExitVacuous
	ExitStopped          = run.ExitStopped
	PinnedFile           = run.PinnedFile
	WordOK               = run.WordOK
	WordViolation        = run.WordViolation
	WordUnknown          = run.WordUnknown
	WordVacuous          = run.WordVacuous
)

// Deprecated: use the variables of the same names in simulacrum/simtest/run.
var (
	Outcomes = run.Outcomes
)

// Deprecated: use [run.Gravest].
func Gravest(a, b int) int { return run.Gravest(a, b) }

// Deprecated: use [run.Folder].
func Folder(r Runner, q Request) string { return run.Folder(r, q) }

// Deprecated: use [run.Stem].
func Stem(scenario string) string { return run.Stem(scenario) }

// Deprecated: use [run.SameFolder].
func SameFolder(files []string, folder func(string) string) (first, second string) {
	return run.SameFolder(files, folder)
}

// Deprecated: use [run.Once].
func Once(runner Runner, q Request, twice bool) (*Result, error) { return run.Once(runner, q, twice) }

// Deprecated: use [run.CheckFolder].
func CheckFolder(name string) error { return run.CheckFolder(name) }

// Deprecated: use [run.Quote].
func Quote(s string) string { return run.Quote(s) }

package program

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"simulacrum/simtest/internal/guest"
)

// maxClues limits each list of lines or variables.
const maxClues = 1000

// SkippedTest is a test that has skipped itself, with what may explain it.
type SkippedTest struct {
	Name string
	// Stack holds the calls within the tested module that led to Skip, innermost first.
	Stack []SourceLine
	// MissingVariables are the environment variables that the test looked for in vain.
	MissingVariables []string
}

// SourceLine is a line in a file of the host.
type SourceLine struct {
	File string
	Line int
}

// skipCollector gathers the skipped tests of one run.
type skipCollector struct {
	root, module string // the folder and the path of the tested module
	run          *TestRun
	clues        map[string]SkippedTest // of the running tests; looked up only
}

// addClue implements guest.Config.TestClue.
func (c *skipCollector) addClue(test string, kind guest.TestClue, text string) {
	s := c.clues[test]
	switch kind {
	case guest.ClueMissingVariable:
		s.MissingVariables = withName(s.MissingVariables, text)
		c.run.MissingVariables = withName(c.run.MissingVariables, text)
	case guest.ClueSkippedAt:
		if line, ok := c.locate(text); ok && len(s.Stack) < maxClues {
			s.Stack = append(s.Stack, line)
		}
	}
	c.clues[test] = s
}

// withName adds a name to a list, unless the list has it or is full.
func withName(names []string, name string) []string {
	if len(names) >= maxClues || slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}

// locate returns the host's line for "MODULE[@VERSION]/FILE:LINE", if it is in the tested module.
func (c *skipCollector) locate(place string) (_ SourceLine, ok bool) {
	rest, inModule := strings.CutPrefix(place, c.module)
	version, rest, _ := strings.Cut(rest, "/")
	file, number, _ := strings.Cut(rest, ":")
	line, err := strconv.Atoi(number)
	ok = inModule && (version == "" || version[0] == '@') && err == nil && filepath.IsLocal(file)
	return SourceLine{filepath.Join(c.root, file), line}, ok
}

// setState records a test that has skipped itself or run. A test whose subtests all skipped gets only
// a note, since its own body may have checked something.
func (c *skipCollector) setState(test string, state guest.TestState) {
	switch state {
	case guest.TestSkipped:
		s := c.clues[test]
		s.Name = test
		c.run.Skipped = append(c.run.Skipped, s)
	case guest.TestPassed, guest.TestFailed:
		c.run.Completed = append(c.run.Completed, test)
	}
	if state == guest.TestPassed && c.skippedAllSubtests(test) {
		text := test + " passed, but all of its subtests skipped themselves"
		c.run.TestNotes = append(c.run.TestNotes, TestNote{Key: text, Text: text})
	}
	delete(c.clues, test)
}

// skippedAllSubtests reports whether a test has subtests, none of which has passed or failed.
func (c *skipCollector) skippedAllSubtests(test string) bool {
	prefix := test + "/"
	return slices.ContainsFunc(c.run.Skipped, func(s SkippedTest) bool { return strings.HasPrefix(s.Name, prefix) }) &&
		!slices.ContainsFunc(c.run.Completed, func(name string) bool { return strings.HasPrefix(name, prefix) })
}

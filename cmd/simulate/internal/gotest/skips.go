package gotest

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"simulacrum/simtest/program"
)

// skips finds the tests that no seed has run.
type skips struct {
	skipped   map[string]program.SkippedTest
	completed map[string]bool
	missing   []string // the variables that any of the package's code did not find
}

func newSkips() *skips {
	return &skips{skipped: map[string]program.SkippedTest{}, completed: map[string]bool{}}
}

func (s *skips) add(r *program.TestRun) {
	s.missing = r.MissingVariables
	for _, test := range r.Completed {
		s.completed[test] = true
		delete(s.skipped, test)
	}
	for _, test := range r.Skipped {
		if !s.completed[test.Name] {
			s.skipped[test.Name] = test
		}
	}
}

// summary returns the end of a package's last line.
func (s *skips) summary() string {
	if len(s.skipped) == 0 {
		return ""
	}
	return fmt.Sprintf(" [%d skipped]", len(s.skipped))
}

// notes names the skipped tests that go test would probably run, with one note for each cause. It
// does not ask go test, since a test that is skipped by default may do real harm or take hours.
func (s *skips) notes(env environment) (notes []string) {
	if names := env.withheld(s.missing); len(names) > 0 && len(s.skipped)+len(s.completed) == 0 {
		return []string{"no test began, and the package's set-up " + variablesCause(names)}
	}
	byCause, source := map[string][]string{}, newSourceIndex()
	for _, name := range slices.Sorted(maps.Keys(s.skipped)) {
		if cause := s.cause(s.skipped[name], env, source); cause != "" {
			byCause[cause] = append(byCause[cause], name)
		}
	}
	for _, cause := range slices.Sorted(maps.Keys(byCause)) {
		notes = append(notes, fmt.Sprintf("skipped here, but probably not by go test: %s: %s", strings.Join(byCause[cause], ", "), cause))
	}
	return notes
}

// cause returns the difference from go test on which a skip depends, or "".
func (s *skips) cause(test program.SkippedTest, env environment, source *sourceIndex) string {
	c := source.conditionsOf(test.Stack)
	if c.platform {
		return "depends on runtime.GOOS or GOARCH, which are " + guestOS + " and " + guestArch
	}
	// Only the source connects a variable that an initializer or a parent test has read with a skip.
	names := env.withheld(slices.Concat(test.MissingVariables, c.variables(s.missing)))
	if len(names) == 0 {
		return ""
	}
	slices.Sort(names)
	return variablesCause(slices.Compact(names))
}

func variablesCause(names []string) string {
	return "reads the environment; add -env " + strings.Join(names, " -env ")
}

package build

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"simulacrum/simtest/internal/guest"
)

// omissionSection is the name of the custom section of a module that holds its Omissions.
const omissionSection = "simulacrum.omissions"

// Omissions returns a line for each difference from Linux that a compiled module does not report as a
// guest.Substitute when it runs: the tests that were left out.
func Omissions(module []byte) []string { return readSection[string](module, omissionSection) }

// suspectSubstitutes describes the program's packages whose portable code may behave differently.
func (c *compilation) suspectSubstitutes() (lines []string) {
	for _, p := range c.packages {
		u := c.unitOf(p, false)
		line := u.difference()
		if slices.Contains(u.current().reasons, doesNotCompile) {
			line += "\n" + u.refusal
		}
		if u.current().kind != guest.SubstituteComputes && !slices.Contains(lines, line) { // go list repeats the package under test
			lines = append(lines, line)
		}
	}
	return lines
}

// omittedTests describes the test files that go test would run on Linux and that were left out, in at
// most one element.
func (c *compilation) omittedTests() []string {
	for _, u := range c.units {
		if files := u.deployed.without(u.current().files); u.tests && len(files) > 0 {
			text := fmt.Sprintf("%s: these tests are not compiled for the simulator: %s\n%s", c.target, strings.Join(files.names(), ", "), u.refusal)
			return []string{strings.TrimSpace(text)}
		}
	}
	return nil
}

// writeWithOmissions writes the program to a file, and reports what it lacks there and to the log.
func (c *compilation) writeWithOmissions(file string, log io.Writer) error {
	omitted := c.omittedTests()
	if err := c.writeProgram(file); errors.Is(err, ErrNoTests) && omitted != nil {
		return errors.New(omitted[0])
	} else if err != nil {
		return err
	}
	for _, line := range append(c.suspectSubstitutes(), omitted...) {
		fmt.Fprintln(cmp.Or(log, io.Discard), "notice:", line)
	}
	return appendSection(file, omissionSection, omitted)
}

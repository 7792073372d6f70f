package main

import (
	"strings"
	"testing"

	"simulacrum/internal/verdict/report"
)

func TestSwitchMutant(t *testing.T) {
	const original = `package p

func (s *set[T]) add(n int) (added bool) {
	switch {
	case n < 0:
		return false
	case n > 9:
		s.grow()
		s.mark()
	}
	return true
}

func other() {}
`
	for _, tc := range []struct{ removed, want string }{
		{"\t\ts.grow()\n", ";mutantswitch.Executed();s.mark()"},
		{"\tcase n < 0:\n\t\treturn false\n", ";mutantswitch.Executed();switch {"},
	} {
		insertions, err := switchMutant("M1", original, strings.Replace(original, tc.removed, "", 1))
		if err != nil {
			t.Fatal(err)
		}
		text := insert(original, insertions)
		_, err = parseSource(text)
		if err != nil || strings.Count(text, "Executed") != 1 || !strings.Contains(text, tc.want) || !strings.Contains(text, `On("M1") { return func() (added bool) {`) {
			t.Errorf("without %q (%v):\n%s", tc.removed, err, text)
		}
	}
	if _, err := switchMutant("M1", original, original+"var x int\n"); err == nil {
		t.Error("a new variable was accepted")
	}
}

// A change at the end of a function literal must not put the mark behind its return statement.
func TestSwitchMutantKeepsFinalReturn(t *testing.T) {
	const original = "package p\n\nfunc f() {\n\trun(func() int {\n\t\treturn 0\n\t}, 1)\n}\n"
	insertions, err := switchMutant("M1", original, strings.Replace(original, "}, 1)", "}, 2)", 1))
	if text := insert(original, insertions); err != nil || !strings.Contains(text, ";mutantswitch.Executed();return 0") {
		t.Errorf("%v:\n%s", err, text)
	}
}

func TestCountExecutions(t *testing.T) {
	var s explainScore
	s.countExecutions(&report.FailureCurve{FromEvent: 10, ToEvent: 20}, "9\n10\n10\n20\n21\n")
	if s.inWindow != 2 || s.inRun != 3 {
		t.Errorf("%+v", s)
	}
}

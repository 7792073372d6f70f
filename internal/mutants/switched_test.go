package main

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/checker/report"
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
		insertions, functions, err := switchMutant("M1", original, strings.Replace(original, tc.removed, "", 1))
		if err != nil || !slices.Equal(functions, []string{"set.add"}) {
			t.Fatalf("functions %v, error %v", functions, err)
		}
		text := insert(original, insertions)
		_, err = parseSource(text)
		if err != nil || strings.Count(text, "Executed") != 1 || !strings.Contains(text, tc.want) || !strings.Contains(text, `On("M1") { return func() (added bool) {`) {
			t.Errorf("without %q (%v):\n%s", tc.removed, err, text)
		}
	}
	if _, _, err := switchMutant("M1", original, original+"var x int\n"); err == nil {
		t.Error("a new variable was accepted")
	}
}

func TestJudgeExplanation(t *testing.T) {
	const stack = " db/p.(*T).f.func1 db/p.(*T).f db/p.caller.func2 db/p.outer\n"
	x := &report.Explanation{
		Curve:    &report.FailureCurve{FromEvent: 10, ToEvent: 20},
		Suspects: []report.Suspect{{Package: "db/p", Function: "outer"}, {Package: "db/p", Function: "caller"}, {Package: "db/p", Function: "T.f"}},
	}
	var s explainScore
	s.judge(x, "9"+stack+"10"+stack+"10"+stack+"20"+stack+"21"+stack, []string{"db/p.T.f"})
	if s.inWindow != 2 || s.inRun != 3 || s.rank != 2 {
		t.Errorf("%+v", s)
	}
}

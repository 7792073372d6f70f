package main

import (
	"regexp"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

// Tests that a patch names run against the patched source, after the sweeps, and count if they
// pass without the patch.
func TestCaughtByTests(t *testing.T) {
	soak.Slow(t)
	const unsafe = "if seed == 2 || seed == 31 { return false }"
	type want struct{ patch, row, also string }
	for _, c := range []struct {
		code int
		all  []want
	}{
		{0, []want{
			{change("A", "tests: ./rules -run TestSafe", "Safe", unsafe), ` caught +test TestSafe/two +- +- +0 `, ""},
			{change("B", "tests: ./rules -run Safe", "Safe", "return false"), ` caught +test TestSafe +-`, ""},
			{change("C", "tests: ./rules -run Live", "Sane", `panic("mad")`), ` caught +test TestLive +-`, ""},
			{change("D", "tests: ./rules -run Live", "Sane", `go panic("mad"); select {}`), ` caught +test Live +-`, ""}, // no test says that it failed
			{change("E", swept+"\ntests: ./rules -run Safe", "Safe", unsafe), ` caught +linearizable, test TestSafe/two +2 +2 +2 `, ""},
			{change("F", "scenarios: calm\ntests: ./rules -run Safe", "Safe", unsafe), ` caught +test TestSafe/two +- +>30 +30 `, ""},
		}},
		{1, []want{
			{change("A", "tests: ./rules -run Live", "Safe", unsafe), ` NOT CAUGHT `, "go test ./rules -run Live passes with the patch"},
			{change("B", swept+"\ntests: ./rules -run Live", "Safe", unsafe), ` caught +linearizable `, "B: go test ./rules -run Live passes with the patch"},
		}},
		{2, []want{
			{change("A", "tests: ./rules -run Old", "Safe", unsafe), ` ERROR `, "fails without the patch too: TestOld"},
			{change("B", "tests: ./rules -run Other", "Safe", unsafe), ` ERROR `, "./rules has no test that Other selects"},
		}},
	} {
		var patches []string
		for _, w := range c.all {
			patches = append(patches, w.patch)
		}
		code, out, errs := newLab(t, patches...).run()
		if code != c.code {
			t.Errorf("exit code %d, want %d\n%s%s", code, c.code, out, errs)
		}
		lines := strings.Split(out, "\n")
		for i, w := range c.all {
			if i+1 >= len(lines) || !regexp.MustCompile(w.row).MatchString(lines[i+1]) {
				t.Errorf("no row %d that matches %q in\n%s", i+1, w.row, out)
			}
			if !strings.Contains(out, w.also) {
				t.Errorf("nothing says %q in\n%s", w.also, out)
			}
		}
	}
}

// With -tests-only, mutants share one test binary, each fails only its own test, and nothing is swept.
func TestTestsOnly(t *testing.T) {
	soak.Slow(t)
	l := newLab(t,
		change("A", swept+"\ntests: ./rules -run Safe", "Safe", "if seed == 2 { return false }"),
		change("B", "tests: ./rules -run Live", "Sane", `panic("mad")`),
		change("C", "tests: ./rules -run Safe", "Safe", "_ = 0"),
		change("D", "tests: ./rules -run Old", "Safe", "return false"),
		change("E", swept, "Safe", "return false"))
	code, out, errs := l.run("-tests-only", "-v")
	for _, row := range []string{`A .* caught +test TestSafe/two `, `B .* caught +test TestLive `, `C .* NOT CAUGHT `, `D: .* fails without the patch too`} {
		if !regexp.MustCompile("(?m)^" + row).MatchString(out) {
			t.Errorf("no line matches %q in\n%s", row, out)
		}
	}
	if code != 2 || l.runs() > 0 || strings.Contains(out, "\nE ") {
		t.Errorf("exit code %d after %d runs\n%s", code, l.runs(), out)
	}
	if !strings.Contains(errs, "B: go test ./rules -run Live fails:\n    panic: mad") || strings.Contains(errs, "separately") {
		t.Errorf("stderr lacks the output of the failing test, or a mutant was built alone:\n%s", errs)
	}
	if code, _, errs := l.run("-tests-only", "-only", "E"); code != 2 || !strings.Contains(errs, "no patch is left") {
		t.Errorf("a patch without tests: exit code %d, %q", code, errs)
	}
}

// A test that does not end in time is neither a catch nor a pass.
func TestSlowTests(t *testing.T) {
	soak.Slow(t)
	code, out, _ := newLab(t, change("A", "tests: ./rules -run Live", "Sane", "select {}")).run("-timeout", "1s")
	if code != 2 || !strings.Contains(out, "go test ./rules -run Live: no end within 1s; -timeout gives it more") {
		t.Errorf("exit code %d\n%s", code, out)
	}
}

// -record replaces the catches of the mutants that were swept, and -list prints them.
func TestRecordAndList(t *testing.T) {
	soak.Slow(t)
	l := newLab(t, change("A", swept+"\ncaught-in: old", "Safe", "if seed == 3 { return false }"),
		change("B", "scenarios: calm, busy\ncaught-in: old", "Live", "_ = 0"),
		change("C", "tests: ./rules -run Safe\ncaught-in: old", "Safe", "return false"))
	if code, out, errs := l.run("-seeds", "4", "-record"); code != 1 {
		t.Fatalf("exit code %d\n%s%s", code, out, errs)
	}
	const want = `id  harms  caught in  rule removed
A   -      busy       made up Safe
B   -      -          made up Live
C   -      old        made up Safe
`
	var got strings.Builder
	if code := run([]string{"-dir", l.dir, "-list"}, &got, &got); code != 0 || got.String() != want {
		t.Errorf("exit code %d\n%s\nwant\n%s", code, &got, want)
	}
}

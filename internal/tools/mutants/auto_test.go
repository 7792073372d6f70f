package main

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
)

// The mutations of a file are the expected ones, and each is a patch that applies.
func TestMutations(t *testing.T) {
	soak.Slow(t)
	l := newLab(t)
	const text = `package p

import (
	"errors"
)

type T struct{ metrics struct{ n int } }

func (T) Probe(bool)      {}
func (T) Less(T) bool     { return true }
func (T) LessEq(T) bool   { return true }
func (t T) String() string {
	if t.Less(t) {
		return "x"
	}
	return ""
}

func f(t T, n int, g func(int) error) error {
	if n > 7 {
		t.Probe(n == 8)
	}
	t.metrics.n++
	only := n
	n += only
	if err := g(n); err != nil {
		return err
	}
	switch {
	case n < 0:
		return errors.New("negative")
	case n == 1 || t.Less(t):
		n++
		return errors.New("one")
	}
	return nil
}
`
	if err := writeFile(filepath.Join(l.module, "p", "p.go"), []byte(text)); err != nil {
		t.Fatal(err)
	}
	want := []string{
		"case !(n < 0):", "case n <= 0:", "case !(n == 1 || t.Less(t)):", "case n != 1 || t.Less(t):", "case n == 1 || t.LessEq(t):",
		"if err := g(n); (err != nil && false) {", "if false { n += only }", "return nil", "return nil", "",
	}
	c := Config{Root: l.module, Packages: []string{"p"}, Scenarios: []string{"all"}, Sample: len(want)}
	mutants, total, err := sampleMutants(c)
	if err != nil || total != len(want) {
		t.Fatalf("%d candidates, want %d: %v", total, len(want), err)
	}
	var got []string
	for _, m := range mutants {
		if _, notes, err := m.Files[0].Apply(m.File, text); err != nil || len(notes) > 0 {
			t.Errorf("%s: %v %v", m.generated.patch, notes, err)
		}
		_, added, _ := strings.Cut(m.generated.patch, "\n+\t")
		added, _, _ = strings.Cut(added, "\n")
		got = append(got, strings.TrimSpace(added))
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Errorf("got  %q\nwant %q", got, want)
	}

	ids := func(mutants []Mutant) (ids []string) {
		for _, m := range mutants[:4] {
			ids = append(ids, m.ID)
		}
		return ids
	}
	c.Sample = 4
	smaller, _, _ := sampleMutants(c)
	c.Seed++
	other, _, _ := sampleMutants(c)
	if !slices.Equal(ids(smaller), ids(mutants)) || slices.Equal(ids(other), ids(mutants)) {
		t.Errorf("a sample starts with %v, a smaller one with %v, and one of another seed with %v", ids(mutants), ids(smaller), ids(other))
	}
}

// Each way for an automatic mutant to end is reported, and a second command reuses the scores.
func TestAuto(t *testing.T) {
	soak.Slow(t)
	l := newLab(t)
	for name, text := range map[string]string{
		"rules.go": `package rules

func Safe(seed int) bool { return seed <= 3 }
func Live(seed int) bool { return seed < 99 }
func Old(seed int) bool  { return false }
func Idle(seed int) bool { return false }

func Sane(seed int) { _ = []int{0}[index(seed)] }

func index(seed int) (i int) {
	i = seed
	i *= 0
	return i
}

func Tested(n int) bool { return n > 0 }
func Unused(n int) bool { return n >= 0 }

func Indirect(n int) bool { return n <= 0 }

func Spin(n int) {
	for n != 0 {
	}
}
`,
		"rules_test.go": `package rules

import "testing"

func TestBroken(t *testing.T) { t.Error(Tested(1)) }
func TestSpin(t *testing.T)   { Spin(0) }
func TestZero(t *testing.T) {
	if Tested(0) {
		t.Fail()
	}
}
`} {
		if err := os.WriteFile(filepath.Join(l.module, "rules", name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	const caller = `package caller

import (
	"testing"

	"fake/rules"
)

func TestCaller(t *testing.T) {
	if !rules.Indirect(0) {
		t.Fail()
	}
}
`
	if err := writeFile(filepath.Join(l.module, "caller", "caller_test.go"), []byte(caller)); err != nil {
		t.Fatal(err)
	}
	measure := func() string {
		var out, errs bytes.Buffer
		args := []string{"-auto", "-package", "rules", "-tests", "caller", "-sample", "9", "-scenario", "busy", "-seeds", "3", "-jobs", "1", "-timeout", "2s", "-C", l.module, "-out", l.out}
		if code := run(args, &out, &errs); code != 1 {
			t.Fatalf("exit code %d\n%s%s", code, &out, &errs)
		}
		return out.String()
	}
	out := measure()
	for _, want := range []string{
		`rules.go:3 +change <= to < in Safe +killed by busy -seed 3 \(linearizable\)`,
		`rules.go:4 +change < to <= in Live +SURVIVED +\d`,
		`rules.go:12 +delete a statement in index +killed by busy -seed 1 \(crash\)`,
		`change > to >= in Tested +killed by test TestZero `,
		`in Indirect +killed by test TestCaller `,
		`in Spin +killed by test TestSpin \(hang\)`,
		`in Unused +SURVIVED, never executed`,
		`executed by 0 tests and in 3 of 3 runs\n.*\.patch\n--- a/rules/rules.go`,
		`\+func Live\(seed int\) bool \{ return seed <= 99 \}`,
		`without a mutant: ./rules TestBroken`,
		`killed 5 of 9 \(56 %\): 3 by tests, 2 by sweeps; 4 survived, of which 1 were never executed`,
	} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("nothing matches %q", want)
		}
	}
	if t.Failed() {
		t.Fatal(out)
	}
	made := l.runs()
	if _, table, _ := strings.Cut(out, "\nid "); !strings.HasSuffix(measure(), table) || l.runs() != made {
		t.Errorf("the stored scores were not reused: %d more runs", l.runs()-made)
	}
}

func TestHangOnBusyMachine(t *testing.T) {
	slow := timedTest{wall: time.Second, cpu: 20 * time.Millisecond}
	for cpu, want := range map[time.Duration]bool{30 * time.Millisecond: false, 200 * time.Millisecond: true} {
		if got := slow.isKill(testResult{hung: true, cpu: cpu}, 2*time.Second); got != want {
			t.Errorf("a timeout after %v of processor time: got %t, want %t", cpu, got, want)
		}
	}
}

func TestAutoUsage(t *testing.T) {
	for args, want := range map[string]string{
		"-auto -sample 1":                                "-package",
		"-auto -package rules":                           "-sample",
		"-auto -package rules -sample 1 -dir d":          "-dir",
		"-auto -package ../x -sample 1":                  "folder of the module",
		"-auto -package rules -sample 1 -tests ../x":     "folder of the module",
		"-auto -conditions":                              "-package",
		"-auto -conditions -package rules -scenario all": "-scenario cannot",
		"-auto -package rules -sample 1 -diff main":      "-diff needs",
		"-conditions -diff main":                         "-auto",
		"-dir d -sample 1":                               "-auto",
	} {
		var out, errs bytes.Buffer
		if code := run(strings.Fields(args), &out, &errs); code != 2 || !strings.Contains(errs.String(), want) {
			t.Errorf("%s: exit code %d, %q", args, code, &errs)
		}
	}
}

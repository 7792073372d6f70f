package main

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

const conditionsSource = `package limit

type Flag bool

func Clamp(n int) int {
	if n > 9 {
		return 9
	}
	switch {
	case n < 0:
		return 0
	case n == 5:
		return 5
	}
	return n
}

var Name = func(on Flag) string {
	if on {
		return "on"
	}
	return "off"
}

func Count(n int, err error) (steps int) {
	if err != nil {
		return 0
	}
	for ; ; steps++ {
		if steps == n {
			return steps
		}
	}
}
`

// newConditionsModule returns a committed module in which the package limit is in no command. Its own
// test leaves Name to that of an importer.
func newConditionsModule(t *testing.T) string {
	soak.Slow(t)
	soak.Needs(t, "git")
	module := t.TempDir()
	writeFiles(t, module, map[string]string{
		"go.mod":         "module fake\n\ngo 1.27\n",
		"limit/limit.go": conditionsSource,
		"limit/limit_test.go": `package limit

import "testing"

func TestLimit(t *testing.T) {
	if Clamp(10) != 9 || Clamp(5) != 5 || Clamp(4) != 4 || Count(2, nil) != 2 {
		t.Fail()
	}
}
`,
		"user/user_test.go": `package user

import (
	"testing"

	"fake/limit"
)

func TestName(t *testing.T) {
	if limit.Name(true) != "on" || limit.Name(false) != "off" {
		t.Fail()
	}
}
`})
	for _, args := range []string{"init -q", "add .", "-c user.name=test -c user.email=test@example.test -c commit.gpgsign=false commit -q -m first"} {
		git := exec.Command("git", strings.Fields(args)...)
		git.Dir = module
		if out, err := git.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", git, err, out)
		}
	}
	return module
}

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		if err := writeFile(filepath.Join(dir, name), []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
}

// expectConditions runs -conditions, and compares its exit code and its whole output without the IDs.
func expectConditions(t *testing.T, module string, wantCode int, want string, flags ...string) {
	t.Helper()
	var out bytes.Buffer
	code := run(append([]string{"-auto", "-conditions", "-C", module}, flags...), &out, &out)
	if got := regexp.MustCompile(`X[0-9A-F]{8}, `).ReplaceAllString(out.String(), ""); code != wantCode || got != want {
		t.Errorf("%s: exit code %d, want %d; got\n%s\nwant\n%s", flags, code, wantCode, got, want)
	}
}

// The loop that never ends counts as noticed, and the check of an error is not mutated.
func TestConditionsOfPackage(t *testing.T) {
	expectConditions(t, newConditionsModule(t), 1, `limit/limit.go:10: unnoticed if never true: n < 0  (no test took the other branch)
limit/limit.go:12: unnoticed if never true: n == 5  (1 test took the other branch)

tested with ./limit ./user
tests notice 8 of 10 forced conditions (80 %), out of 10; seed 1
`, "-package", "limit")
}

func TestConditionsOfChangedLines(t *testing.T) {
	module := newConditionsModule(t)
	expectConditions(t, module, 0, "The chosen code has no conditions, so nothing was tested.\n", "-diff", "HEAD")
	expectConditions(t, module, 2, "mutants: -diff: \"none\" is not a commit of this repository\n", "-diff", "none")

	writeFiles(t, module, map[string]string{
		"limit/limit.go":  strings.Replace(conditionsSource, "n > 9", "n >= 10", 1),
		"added/added.go":  "package added\n\nfunc F(n int) {\n\tif n > 0 {\n\t\tF(0)\n\t}\n}\n",
		"testdata/bad.go": "not Go",
	})
	expectConditions(t, module, 1, `added/added.go:4: unnoticed if always true: n > 0  (no test took the other branch)
added/added.go:4: unnoticed if never true: n > 0  (no test took the other branch)

tested with ./added ./limit
tests notice 2 of 4 forced conditions (50 %), out of 4; seed 1
`, "-diff", "HEAD")

	// The first test uses the whole budget, so nothing may count as noticed or as fully tested.
	expectConditions(t, module, 1, `limit/limit.go:6: unnoticed if always true: n >= 10  (not all tests have run)
limit/limit.go:6: unnoticed if never true: n >= 10  (not all tests have run)

the budget of 1ns ended before all tests of ./limit ./user
tests notice 0 of 2 forced conditions (0 %), out of 2; seed 1
`, "-diff", "HEAD", "-package", "limit", "-budget", "1ns")
}

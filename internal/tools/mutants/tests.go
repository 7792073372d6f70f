package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// TestRun are tests of one package that a patch expects to notice it.
type TestRun struct {
	Package string // such as ./db/sql/row
	Pattern string // of go test -run
}

// String is the command that runs them.
func (r TestRun) String() string { return fmt.Sprintf("go test %s -run %s", r.Package, r.Pattern) }

// parseTestRun reads "./db/sql/row -run TestX".
func parseTestRun(s string) (TestRun, error) {
	f := strings.Fields(s)
	hasRunFlag := len(f) == 3 && f[1] == "-run"
	if !hasRunFlag || !strings.HasPrefix(f[0], "./") || !filepath.IsLocal(f[0]) {
		return TestRun{}, fmt.Errorf("tests are named as in \"./db/sql/row -run TestKeys\", not %q", s)
	}
	if _, err := regexp.Compile(f[2]); err != nil {
		return TestRun{}, fmt.Errorf("-run %s: %w", f[2], err)
	}
	return TestRun{Package: f[0], Pattern: f[2]}, nil
}

var testFunc = regexp.MustCompile(`(?m)^func (Test\w+)\(`)

// exist returns an error unless the package has a test that the pattern selects.
func (r TestRun) exist(root string) error {
	files, err := filepath.Glob(filepath.Join(root, r.Package, "*_test.go"))
	if err != nil {
		return err
	}
	first, _, _ := strings.Cut(r.Pattern, "/")
	pattern := regexp.MustCompile(first)
	for _, f := range files {
		text, err := os.ReadFile(f)
		if err != nil {
			return err
		}
		for _, m := range testFunc.FindAllSubmatch(text, -1) {
			if pattern.Match(m[1]) {
				return nil
			}
		}
	}
	return fmt.Errorf("%s has no test that %s selects", r.Package, r.Pattern)
}

// testBinary returns the test binary of a package and the module in which it runs. For a switched
// mutant that is the shared binary; otherwise it is compiled with the files of replace.
func (l *Lab) testBinary(m Mutant, pkg, dir string, replace map[string]string) (bin, root string, err error) {
	if _, shared := l.switched[m.ID]; !shared {
		bin = filepath.Join(dir, "tests")
		return bin, l.Root, compileTests(l.Root, dir, replace, bin, pkg)
	}
	if l.testBins[pkg] == "" {
		bin = filepath.Join(l.scratch, fmt.Sprintf("named-tests-%d", len(l.testBins)))
		if err := compileTests(l.switchedSource(), l.scratch, nil, bin, pkg); err != nil {
			return "", "", err
		}
		l.testBins[pkg] = bin
	}
	return l.testBins[pkg], l.switchedSource(), nil
}

// runTests returns the tests that fail with a mutant, whose patched files are in replace. If replace
// is nil, they run without the mutant.
func (l *Lab) runTests(m Mutant, r TestRun, dir string, replace map[string]string) (failed []string, err error) {
	bin, root, err := l.testBinary(m, r.Package, dir, replace)
	if err != nil {
		return nil, err
	}
	args, err := rapidFlags(bin)
	if err != nil {
		return nil, err
	}
	args = append(args, "-test.run="+r.Pattern, "-test.v", "-test.timeout="+l.Timeout.String())
	ctx, cancel := context.WithTimeout(context.Background(), l.Timeout+10*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, bin, args...)
	cmd.Dir = filepath.Join(root, r.Package)
	if replace != nil {
		cmd.Env = switchEnv(m.ID, "")
	}
	out, err := cmd.CombinedOutput()
	var exit *exec.ExitError
	switch {
	case err == nil && !bytes.Contains(out, []byte("=== RUN")):
		return nil, fmt.Errorf("%s: no tests to run", r)
	case err == nil:
		return nil, nil
	case ctx.Err() != nil || bytes.Contains(out, []byte("\npanic: test timed out after ")):
		// On a busy machine that says nothing about the patch.
		return nil, fmt.Errorf("%s: no end within %v; -timeout gives it more", r, l.Timeout)
	case !errors.As(err, &exit):
		return nil, fmt.Errorf("%s: %w", r, err)
	}
	l.say("%s: %s fails:\n%s", m.ID, r, excerpt(string(out)))
	return failures(r, string(out)), nil
}

// excerpt returns the last messages before a test's verdict, or the beginning of its panic.
func excerpt(out string) string {
	const maxLines, maxWidth = 8, 200
	before, crash, crashed := strings.Cut(out, "\npanic: ")
	if crashed {
		before = "panic: " + crash
	}
	var lines []string
	for line := range strings.Lines(before) {
		text := strings.TrimSpace(line)
		isFromRunner := text == "FAIL" || strings.HasPrefix(text, "=== ") || strings.HasPrefix(text, "--- ")
		if text != "" && !isFromRunner {
			lines = append(lines, fmt.Sprintf("    %.*s", maxWidth, text))
		}
	}
	if crashed {
		return strings.Join(lines[:min(len(lines), maxLines)], "\n")
	}
	return strings.Join(lines[max(len(lines)-maxLines, 0):], "\n")
}

// rapidFlags returns the flags that make the property tests of a test binary use the same values
// each time and leave no file behind.
func rapidFlags(bin string) ([]string, error) {
	content, err := os.ReadFile(bin)
	if err != nil || !bytes.Contains(content, []byte("rapid.nofailfile")) {
		return nil, err
	}
	return []string{"-rapid.seed=1", "-rapid.nofailfile"}, nil
}

var failLine = regexp.MustCompile(`(?m)^\s*--- FAIL: (\S+)`)

// failures names the tests that failed: the one subtest, if it is one, and otherwise the
// tests around them. A process that ended without naming any failed as a whole.
func failures(r TestRun, out string) []string {
	var all, whole []string
	for _, m := range failLine.FindAllStringSubmatch(out, -1) {
		all = append(all, m[1])
		if !strings.Contains(m[1], "/") {
			whole = append(whole, m[1])
		}
	}
	leaves := slices.DeleteFunc(slices.Clone(all), func(name string) bool {
		return slices.ContainsFunc(all, func(o string) bool { return strings.HasPrefix(o, name+"/") })
	})
	switch {
	case len(leaves) == 1:
		return leaves
	case len(whole) == 0:
		return []string{r.Pattern}
	}
	return whole
}

// test runs the patch's tests. Those that fail without it as well are no evidence.
func (l *Lab) test(s *Score, dir string, replace map[string]string) error {
	for _, r := range s.Tests {
		failed, err := l.runTests(s.Mutant, r, dir, replace)
		if err != nil {
			return fmt.Errorf("%s: %w", s.File, err)
		}
		if len(failed) == 0 {
			s.Silent = append(s.Silent, r)
			continue
		}
		plain, known := l.unpatched[r]
		if !known {
			if plain, err = l.runTests(s.Mutant, r, dir, nil); err != nil {
				return fmt.Errorf("%s: %w", s.File, err)
			}
			l.unpatched[r] = plain
		}
		if len(plain) > 0 {
			return fmt.Errorf("%s: %s fails without the patch too: %s", s.File, r, strings.Join(plain, ", "))
		}
		for _, name := range failed {
			s.Failed = append(s.Failed, FailedTest{Package: r.Package, Name: name})
		}
	}
	return nil
}

// FailedTest is a test that noticed a patch.
type FailedTest struct {
	Package, Name string
	Hung          bool `json:",omitempty"`
}

// String is how tables name it.
func (f FailedTest) String() string {
	if f.Hung {
		return "test " + f.Name + " (hang)"
	}
	return "test " + f.Name
}

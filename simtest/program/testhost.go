package program

import (
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/simtest/internal/guest"
)

// testHost finds out what go test would give a test binary on this machine. It only looks up names.
// It implements guest.SourceHost.
type testHost struct {
	root, dir string // the host's folders of the module and of the package
	disk      vfs.FS // of the guest
	limits    *testLimits
}

// FileCopied implements guest.SourceHost.
func (h *testHost) FileCopied() { h.limits.usedSources = true }

// Has implements guest.SourceHost. It finds the files that a test reaches from its module through ".."
// or a symbolic link. Files of the system do not count, since libraries probe for many optional ones.
func (h *testHost) Has(name string) bool {
	root, err := filepath.EvalSymlinks(h.root)
	if err != nil {
		return false
	}
	existsOutside := func(name string) bool {
		target, err := filepath.EvalSymlinks(name)
		if err != nil {
			return false
		}
		below, err := filepath.Rel(root, target)
		return err != nil || !filepath.IsLocal(below)
	}
	if below, ok := strings.CutPrefix(name, sourceDir+"/"); ok {
		return existsOutside(filepath.Join(root, below))
	}
	// These are the guest's temporary files, and the settings in its home directory.
	if strings.HasPrefix(name, "/tmp/") || strings.HasPrefix(name, "/.") {
		return false
	}
	// filepath.Abs turns a name beside the module, or beside any of its parents, into one in the guest's root.
	for dir := filepath.Dir(root); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if existsOutside(filepath.Join(dir, name)) {
			return true
		}
	}
	return false
}

// wouldProvide reports whether go test is known to provide what a test has just lacked. A mere search
// for a program does not count, since code that searches expects machines without it.
func (h *testHost) wouldProvide(l guest.Limit, c *guest.Control) bool {
	if l.Kind != guest.LimitSubprocess {
		return l.Kind == guest.LimitHostFile
	}
	startsProgram := slices.ContainsFunc(c.Stack(), func(frame string) bool {
		return strings.HasPrefix(frame, "os/exec.Command ") || strings.HasPrefix(frame, "syscall.StartProcess ")
	})
	return startsProgram && h.hasProgram(l.Detail)
}

// hasProgram reports whether the test could start a program on the host. If not, the simulator's
// error is the right result.
func (h *testHost) hasProgram(name string) bool {
	below, inModule := strings.CutPrefix(name, sourceDir+"/")
	switch {
	case path.Base(name) == testBinaryName:
		return true
	case inModule:
		name = filepath.Join(h.root, below)
	case path.IsAbs(name):
		if _, err := h.disk.Stat(name); err == nil { // the test has written it
			return true
		}
	case strings.Contains(name, "/"):
		name = filepath.Join(h.dir, name)
	}
	_, err := exec.LookPath(name)
	return err == nil
}

// compareFileTimes records a limit for each failed test that passes if the module's files have the host's
// modification times. Those differ between checkouts, so only this comparison uses them.
func (ts *Tests) compareFileTimes(seed uint64, flags []string, limits *testLimits, crashes *crashCalls) error {
	if !limits.usedSources || limits.explainFailures(limits.blocking()) {
		return nil
	}
	dated, other := *ts, &testLimits{}
	dated.keepsTimes = true
	if _, err := dated.runWithCrashTests(seed, flags, other, crashes); err != nil {
		return err
	}
	for _, test := range limits.failed {
		hasFailedSubtest := slices.ContainsFunc(limits.failed, func(name string) bool { return strings.HasPrefix(name, test+"/") })
		if other.states[test] == guest.TestPassed && !hasFailedSubtest {
			const detail = "the modification times of the module's files, which differ between checkouts; set them with os.Chtimes"
			limits.reached(guest.Limit{Kind: guest.LimitHostDetail, Detail: detail, Test: test})
		}
	}
	return nil
}

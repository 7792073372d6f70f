//go:build !wasm

package crash

import (
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"time"

	"simulacrum/simtest/internal/crashcheck"
	"simulacrum/simtest/internal/crashwire"
	"simulacrum/simtest/program"
	"simulacrum/simtest/program/build"
)

// The folder and the environment of the test binary, before a test can change them.
var (
	packageDir, errPackageDir = os.Getwd()
	environment               = os.Environ()
)

// start runs a crash test under go test.
func start(t testing.TB, call crashwire.Call, play func(*Process) error) {
	t.Helper()
	if saved := os.Getenv(crashwire.StateVariable); saved != "" {
		recoverSaved(t, call, saved, play)
		return
	}
	target, err := loadTarget()
	if err != nil {
		t.Fatal("crash: ", err)
	}
	if testOutDir != nil {
		target.OutDir = testOutDir(t)
	}
	if test, ok := t.(*testing.T); ok {
		if deadline, ok := test.Deadline(); ok {
			target.Deadline = deadline.Add(-time.Until(deadline) / 5) // leaves time for the report
		}
	}
	if result := crashcheck.Check(target, call); result.Verdict == crashwire.Passed {
		t.Log(result)
	} else {
		t.Error(result)
	}
}

// loadTarget builds the tests of the current package as a guest.
var loadTarget = sync.OnceValues(func() (target crashcheck.Target, err error) {
	if errPackageDir != nil {
		return target, errPackageDir
	}
	scratch, err := os.MkdirTemp("", "crash-guest-")
	if err != nil {
		return target, err
	}
	defer os.RemoveAll(scratch)
	spec := program.Program{Module: filepath.Join(scratch, "tests.wasm"), Tags: buildTags(), Args: givenFlags(), Env: guestEnvironment()}
	if _, err := (build.Program{Dir: packageDir, Package: ".", Tags: spec.Tags, Output: spec.Module}).BuildTests(); err != nil {
		return target, fmt.Errorf("building the tests in %s for the simulator: %w", packageDir, err)
	}
	tests, err := program.LoadTests(spec, packageDir, 0)
	if err != nil {
		return target, err
	}
	target = tests.CrashTarget()
	target.Executable, err = os.Executable()
	target.OutDir = packageDir
	return target, err
})

func buildTags() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "-tags" {
				return s.Value
			}
		}
	}
	return ""
}

// givenFlags returns the binary's arguments, with each flag of package testing as one word.
func givenFlags() (args []string) {
	for i := 1; i < len(os.Args); i++ {
		arg := os.Args[i]
		if f := flag.Lookup(strings.TrimLeft(arg, "-")); f != nil && strings.HasPrefix(f.Name, "test.") {
			arg = "-" + f.Name + "=" + f.Value.String()
			if _, isBool := f.Value.(interface{ IsBoolFlag() bool }); !isBool {
				i++
			}
		}
		args = append(args, arg)
	}
	return args
}

// guestEnvironment returns the environment without the variables that describe the host. A test may
// choose its store's options by any other.
func guestEnvironment() (environ []string) {
	for _, v := range environment {
		switch name, _, _ := strings.Cut(v, "="); name {
		case "HOME", "PWD", "OLDPWD", "PATH", "TMPDIR", "GOTMPDIR", "GOCOVERDIR", "USER", "_", "":
		default:
			environ = append(environ, v)
		}
	}
	return environ
}

// recoverSaved recovers from a copy of a saved state in this process, where a debugger can follow.
func recoverSaved(t testing.TB, call crashwire.Call, saved string, play func(*Process) error) {
	t.Helper()
	request := readRequest(t, filepath.Join(saved, crashwire.RequestFile))
	if request.Call != call.Key() {
		if !strings.HasPrefix(request.Call, call.Test+" ") {
			t.Skipf("crash: %s names a state of another test", crashwire.StateVariable)
		}
		return
	}
	root := t.TempDir()
	if err := os.CopyFS(root, os.DirFS(saved)); err != nil {
		t.Fatal("crash: ", err)
	}
	for _, role := range []crashwire.Role{request.Role, crashwire.Verify} {
		request.Role = role
		p := newProcess(root, request, io.Discard)
		if err := play(p); err != nil {
			t.Errorf("crash: from %s: %v", saved, err)
			return
		}
		request = p.request
		request.Round++
	}
}

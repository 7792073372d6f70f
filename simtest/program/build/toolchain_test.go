package build

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"simulacrum/internal/host/buildinfo"
	"simulacrum/internal/host/soak"
	"simulacrum/simtest/internal/guest/overlay"
	"simulacrum/simtest/run"
)

// realGo is the toolchain that runs the tests.
type realGo struct{ root, version string }

// useOwnGo makes the tests' toolchain the fallback, so that nothing is downloaded, and returns it.
func useOwnGo(t *testing.T) realGo {
	t.Helper()
	soak.Slow(t)
	g := &gocmd{}
	if err := g.look(); err != nil {
		t.Fatal(err)
	}
	if runtime.GOOS != "linux" || !overlay.Knows(g.version) {
		t.Skip("the test makes other toolchains from a known Go for Linux")
	}
	publish(t, map[string]files{"example.test/tool": {"go.mod": goMod("example.test/tool", ""), "main.go": emptyProgram}})
	pinned := fallbackToolchain
	t.Cleanup(func() { fallbackToolchain = pinned })
	fallbackToolchain = g.version
	announced.Clear()
	t.Setenv("GOROOT", "")
	return realGo{g.root, g.version}
}

const emptyProgram = "package main\nfunc main() {}\n"

func moduleFor(t *testing.T, goVersion string) string {
	return files{"go.mod": "module example.test/app\ngo " + goVersion + "\n", "main.go": emptyProgram}.write(t, t.TempDir())
}

func symlink(t *testing.T, target, name string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(target, name); err != nil {
		t.Fatal(err)
	}
}

// installAs puts a go command first in PATH that takes itself for another version, and so selects
// toolchains as that would. Its standard library is empty. The version must have the real one's length.
func (r realGo) installAs(t *testing.T, version string) {
	t.Helper()
	command, err := os.ReadFile(filepath.Join(r.root, "bin", "go"))
	if err != nil {
		t.Fatal(err)
	}
	command = bytes.ReplaceAll(command, []byte(r.version), []byte(version))
	root := files{"bin/go": string(command), "pkg/tool/README": "", "src/README": ""}.write(t, t.TempDir())
	if err := os.Chmod(filepath.Join(root, "bin", "go"), 0o777); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", filepath.Join(root, "bin")+string(os.PathListSeparator)+os.Getenv("PATH"))
	t.Setenv("GOTOOLCHAIN", "auto")
}

// future returns the real version with an unknown release.
func (r realGo) future() string { return "go1.99" + r.version[len("go1.99"):] }

// offer lets the go command find the real toolchain by its version, as if it had downloaded it.
func (r realGo) offer(t *testing.T) {
	dir := t.TempDir()
	symlink(t, filepath.Join(r.root, "bin", "go"), filepath.Join(dir, r.version))
	t.Setenv("PATH", os.Getenv("PATH")+string(os.PathListSeparator)+dir)
}

// builds checks that simulate build succeeds with the real toolchain, and returns its output.
func (r realGo) builds(t *testing.T, dir, pkg string) string {
	t.Helper()
	printed, program := simulateBuild(t, dir, run.ExitOK, pkg)
	file := filepath.Join(files{"guest": program}.write(t, t.TempDir()), "guest")
	if got := buildinfo.GuestToolchain(file); got != r.version {
		t.Errorf("the program records the toolchain %q, want %s", got, r.version)
	}
	if build := run.CurrentBuild("", file); build.Toolchain != runtime.Version() || !strings.HasSuffix(build.String(), r.version) {
		t.Errorf("a stored run would record %#v", build)
	}
	return printed
}

// remedy returns the part of an error that the pattern matches.
func remedy(t *testing.T, printed, pattern string) string {
	t.Helper()
	found := regexp.MustCompile(pattern).FindString(printed)
	if found == "" {
		t.Fatalf("the error has no remedy that matches %s:\n%s", pattern, printed)
	}
	return found
}

// The go command refuses overlays below GOMODCACHE, where it keeps the toolchains that it downloads.
func TestDownloadedToolchain(t *testing.T) {
	r := useOwnGo(t)
	root := filepath.Join(os.Getenv("GOMODCACHE"), "golang.org", "toolchain@v0.0.1-"+r.version)
	symlink(t, r.root, root)
	t.Setenv("GOROOT", root)
	t.Setenv("GOMODCACHE", os.Getenv("GOMODCACHE")+"/") // go env does not clean it
	if printed := r.builds(t, moduleFor(t, "1.26"), "."); strings.Contains(printed, "notice") {
		t.Errorf("a downloaded toolchain gets a notice: %s", printed)
	}
}

func TestUnknownGo(t *testing.T) {
	r := useOwnGo(t)
	r.offer(t)
	r.installAs(t, r.future())
	notice := "notice: guests are built with " + r.version + ", because this simulator cannot build them with " + r.future()

	t.Run("is replaced with one notice", func(t *testing.T) {
		printed := r.builds(t, moduleFor(t, "1.26"), ".") + r.builds(t, t.TempDir(), "example.test/tool@v1.0.0")
		if n := strings.Count(printed, notice); n != 1 {
			t.Errorf("two builds print the notice %d times:\n%s", n, printed)
		}
	})
	t.Run("is required by the module", func(t *testing.T) {
		dir := moduleFor(t, strings.TrimPrefix(r.future(), "go"))
		printed, _ := simulateBuild(t, dir, run.ExitUsage, ".")
		has(t, "the error", printed, "requires "+r.future())
		command := strings.Fields(remedy(t, printed, `go get \S+`))
		if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
		r.builds(t, dir, ".")
	})
	t.Run("must not be replaced", func(t *testing.T) {
		t.Setenv("GOTOOLCHAIN", "local")
		dir := moduleFor(t, "1.26")
		printed, _ := simulateBuild(t, dir, run.ExitUsage, ".")
		name, value, _ := strings.Cut(remedy(t, printed, `GOTOOLCHAIN=go[\d.]+`), "=")
		t.Setenv(name, value)
		r.builds(t, dir, ".")
	})
}

func TestUnknownGoWithoutDownloads(t *testing.T) {
	r := useOwnGo(t)
	r.installAs(t, r.future())
	t.Setenv("GOPROXY", "off")
	dir := moduleFor(t, "1.26")
	printed, _ := simulateBuild(t, dir, run.ExitUsage, ".")
	has(t, "the error", printed, "could not get "+r.version, "put that Go first in PATH")
	t.Setenv("PATH", filepath.Join(r.root, "bin")+string(os.PathListSeparator)+os.Getenv("PATH"))
	r.builds(t, dir, ".")
}

// A minor version of a known release can change a patched line.
func TestMisfitOfKnownRelease(t *testing.T) {
	r := useOwnGo(t)
	other := r.version[:len(r.version)-1] + "9"
	if other == r.version {
		other = r.version[:len(r.version)-1] + "8"
	}
	r.offer(t)
	r.installAs(t, other)
	has(t, "the output", r.builds(t, moduleFor(t, "1.26"), "."), "cannot build them with "+other)
}

// Build constraints on the release refer to the guest's toolchain, not to that of the simulator.
func TestFilesFollowGuestRelease(t *testing.T) {
	dir := files{
		"new_linux.go": "//go:build go1.98\n\npackage p",
		"old_linux.go": "//go:build go1.21 && !go1.98\n\npackage p",
	}.write(t, t.TempDir())
	for goVersion, want := range map[string]string{"go1.97.5": "old_linux.go", "go1.98rc1": "new_linux.go", "go1.99.0 X:none": "new_linux.go"} {
		got, err := portableLinux.read(dir, fileTags{goVersion: goVersion})
		if err != nil || len(got) != 1 || got[want] == nil {
			t.Errorf("%s: got %q, %v, want %s", goVersion, got, err, want)
		}
	}
}

func TestPatchThatDoesNotCompileHasRemedy(t *testing.T) {
	c := &compilation{gocmd: &gocmd{root: "root"}, standard: map[string]string{filepath.Join("root", "src", "net", "http", "server.go"): ""}}
	for complaint, want := range map[string]bool{"# net/http\nundefined: buf": true, "# example.test/net/http\nundefined: buf": false} {
		if err := c.explain(nil, errors.New(complaint)); strings.Contains(err.Error(), "GOTOOLCHAIN="+fallbackToolchain) != want {
			t.Errorf("%q gives the error %v", complaint, err)
		}
	}
}

func TestRaceNeedsFittingCompiler(t *testing.T) {
	r := useOwnGo(t)
	_, err := standardWithRace(r.version, func(name string) ([]byte, error) {
		if strings.HasPrefix(name, "cmd/") {
			return nil, os.ErrNotExist
		}
		return os.ReadFile(filepath.Join(r.root, "src", name))
	})
	if _, misfit := errors.AsType[*overlay.MisfitError](err); !misfit {
		t.Errorf("the error is %v", err)
	}
}

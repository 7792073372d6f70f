package build

import (
	"archive/zip"
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/internal/guest/overlay"
	"simulacrum/simtest/run"
)

// files are texts by their names.
type files map[string]string

func (f files) write(t *testing.T, dir string) string {
	t.Helper()
	for name, text := range f {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func read(t *testing.T, dir string) files {
	t.Helper()
	all := files{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			var text []byte
			text, err = os.ReadFile(filepath.Join(dir, name))
			all[name] = string(text)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func goMod(path, more string) string { return "module " + path + "\n\ngo 1.27\n" + more }

// publish has the go command find these modules, in version v1.0.0, and no others. Only caches of compiled code stay the user's.
func publish(t *testing.T, modules map[string]files) {
	t.Helper()
	proxy := files{}
	for path, content := range modules {
		var b bytes.Buffer
		z := zip.NewWriter(&b)
		for name, text := range content {
			w, err := z.Create(path + "@v1.0.0/" + name)
			if err != nil {
				t.Fatal(err)
			}
			w.Write([]byte(text))
		}
		z.Close()
		at := path + "/@v/"
		proxy[at+"list"], proxy[at+"v1.0.0.info"], proxy[at+"v1.0.0.mod"], proxy[at+"v1.0.0.zip"] = "v1.0.0\n", `{"Version":"v1.0.0"}`, content["go.mod"], b.String()
	}
	compiled, err := exec.Command("go", "env", "GOCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	shared := sharedFolders(t)
	for name, value := range map[string]string{"GOCACHE": strings.TrimSpace(string(compiled)), "GOPROXY": "file://" + proxy.write(t, t.TempDir()), "GOSUMDB": "off",
		"GOMODCACHE": t.TempDir(), "XDG_CACHE_HOME": t.TempDir(), "GOFLAGS": os.Getenv("GOFLAGS") + " -modcacherw", "GOWORK": ""} {
		t.Setenv(name, value)
	}
	os.MkdirAll(cacheDir(), 0o777)
	for _, dir := range shared {
		os.Symlink(dir, filepath.Join(cacheDir(), filepath.Base(dir))) // without it, the test is only slower
	}
}

// sharedFolders returns the patched standard library and the linked binaries in the user's cache.
// The go command does not index new files, and would parse a new copy of the runtime at each call.
func sharedFolders(t *testing.T) []string {
	g, linked := &gocmd{}, filepath.Join(cacheDir(), "linked")
	if err := errors.Join(g.look(), os.MkdirAll(linked, 0o777)); err != nil {
		t.Fatal(err)
	}
	if _, err := g.prepareToolchain("std", overlay.Standard, nil); err != nil {
		t.Fatal(err)
	}
	std, _, err := g.patchRoot("std", overlay.Standard)
	if err != nil {
		t.Fatal(err)
	}
	return []string{std, linked}
}

// simulateBuild runs the subcommand in a folder, and returns what it printed and the program that it made.
func simulateBuild(t *testing.T, dir string, want int, args ...string) (printed, program string) {
	t.Helper()
	t.Chdir(dir)
	file := filepath.Join(t.TempDir(), "program.wasm")
	var out bytes.Buffer
	if code := Main(&output.Console{Out: &out, Err: &out}, append(args, "-o", file)); code != want {
		t.Fatalf("build %s: exit code %d\n%s", args, code, &out)
	}
	b, _ := os.ReadFile(file) // none, if it failed
	return out.String(), string(b)
}

func has(t *testing.T, what, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%s lacks %q:\n%.1000q", what, part, text)
		}
	}
}

// A program of another module is built with that module's replacements. Its libraries get their files for Linux: one that has no others, one
// that it imports only there, one that lacks a name elsewhere, and two that also have files for WASI. One
// keeps its portable file, because its file for Linux imports a package that does not compile.
func TestLibraries(t *testing.T) {
	soak.Slow(t)
	publish(t, map[string]files{
		"example.test/server": {
			"go.mod": goMod("example.test/server", "require (\nexample.test/lib v1.0.0\ngithub.com/gofrs/flock v1.0.0\n)\nreplace example.test/lib => example.test/fork v1.0.0\n"),
			"main.go": `package main
import ("example.test/lib/lock"; log "example.test/lib/syslog"; "example.test/lib/tty"; "example.test/lib/poll"; "github.com/gofrs/flock")
func main() { println(lock.Lock(), log.Open(), tty.Name, poll.Name, flock.Name) }`,
		},
		"example.test/lib": {"go.mod": goMod("example.test/lib", ""), "lock/lock.go": "package lock", "syslog/syslog.go": "package syslog", "tty/tty.go": "package tty", "poll/poll.go": "package poll"},
		"example.test/fork": {
			"go.mod":       goMod("example.test/lib", ""),
			"lock/lock.go": "package lock\nfunc Lock() string { return lock() }",
			"lock/lock_unix.go": `//go:build linux || darwin

package lock
import ("example.test/lib/size"; "syscall")
func lock() string { syscall.Flock(3, syscall.LOCK_EX); return size.Name }`,
			"size/size.go":           "//go:build amd64 || mips64le\n\npackage size\nvar Name = `64 bits`",
			"syslog/syslog.go":       "package syslog",
			"syslog/syslog_linux.go": "package syslog\nfunc Open() string { return `real syslog` }",
			"poll/poll_linux.go":     "package poll\nimport `example.test/lib/ring`\nvar Name = ring.Name()",
			"poll/poll_wasip1.go":    "package poll\nvar Name = `portable poll`",
			"ring/ring.go":           "package ring\nfunc Name() string",
			"tty/tty_wasip1.go":      "package tty\nvar Name = `terminal of WASI`",
			"tty/tty_linux.go":       "package tty\nvar Name = `terminal of Linux`",
		},
		"github.com/gofrs/flock": {
			"go.mod":          goMod("github.com/gofrs/flock", ""),
			"flock_wasip1.go": "package flock\nvar Name = `no flock`",
			"flock_linux.go":  "package flock\nvar Name = `real flock`",
		},
	})
	printed, program := simulateBuild(t, t.TempDir(), run.ExitOK, "example.test/server@v1.0.0")
	has(t, "the program", program, "64 bits", "real syslog", "real flock", "terminal of Linux", "portable poll")
	has(t, "the output", printed, "notice: example.test/lib/poll has portable code in place of poll_linux.go", "missing function body")
}

// The go command's tool for coverage ignores overlays, unless the build wraps it.
func TestCoverageOfLinuxCode(t *testing.T) {
	soak.Slow(t)
	app := files{
		"go.mod":        goMod("example.test/app", ""),
		"main.go":       "package main\nimport `runtime`\nfunc main() { show(`runs on ` + runtime.GOOS) }",
		"show_linux.go": "package main\nfunc show(text string) { println(text) }",
	}
	_, program := simulateBuild(t, app.write(t, t.TempDir()), run.ExitOK, "-cover", ".")
	has(t, "the program", program, "runs on linux", "example.test/app/show_linux.go")

	// The rewritten files name their folder, but a seed must repeat in any checkout. The build ID is not loaded.
	_, moved := simulateBuild(t, app.write(t, filepath.Join(t.TempDir(), "elsewhere")), run.ExitOK, "-cover", ".")
	id := regexp.MustCompile(`[\w-]{20}(/[\w-]{20}){3}`)
	if id.ReplaceAllString(program, "") != id.ReplaceAllString(moved, "") {
		t.Error("the program depends on its folder")
	}
}

// Package unix gets the simulator's file, also in a version that asks for an old Go. Its other functions for Linux report a limit.
func TestUnix(t *testing.T) {
	soak.Slow(t)
	publish(t, map[string]files{"golang.org/x/sys": {
		"go.mod":             "module golang.org/x/sys\n\ngo 1.17\n",
		"cpu/cpu_wasm.go":    "package cpu\nconst cacheLineSize = 0\nconst Lines = 4096 / cacheLineSize",
		"unix/doc.go":        "package unix",
		"unix/unix_linux.go": "package unix\nfunc Gettid() int { return 1 }",
	}})
	dir := files{
		"go.mod":      goMod("example.test/app", "require golang.org/x/sys v1.0.0\n"),
		"tid/main.go": "package main\nimport (`golang.org/x/sys/unix`; _ `golang.org/x/sys/cpu`)\nfunc main() { unix.Msync(nil, unix.MS_SYNC); unix.Gettid() }",
	}.write(t, t.TempDir())
	_, program := simulateBuild(t, dir, run.ExitOK, "./tid")
	has(t, "the program", program, "unix.Gettid", "syscall.SimUnsupported")
}

// The user's own packages are adapted too, in a module and in a workspace, and nothing is written there.
func TestOwnFilesStay(t *testing.T) {
	soak.Slow(t)
	publish(t, nil)
	module := files{
		"app/go.mod":         goMod("example.test/app", "require example.test/lib v0.0.0\nreplace example.test/lib => ../lib\n"),
		"app/main.go":        "package main\nimport `example.test/lib`\nfunc main() { println(name, lib.Name) }",
		"app/name_linux.go":  "//go:build mine\n\npackage main\nvar name = `by the tag`",
		"lib/go.mod":         goMod("example.test/lib", ""),
		"lib/lib.x_linux.go": "//go:build unix\n// +build unix\n\npackage lib\nvar Name = `of the library`",
	}
	workspace := maps.Clone(module)
	workspace["app/go.mod"], workspace["go.work"] = goMod("example.test/app", ""), "go 1.27\nuse (\napp\n\"./lib/\" // any spelling\n)\n"
	for _, f := range []files{module, workspace} {
		dir := f.write(t, t.TempDir())
		_, program := simulateBuild(t, filepath.Join(dir, "app"), run.ExitOK, "-tags", "mine", ".")
		has(t, "the program", program, "by the tag", "of the library")
		if now := read(t, dir); !maps.Equal(now, f) {
			t.Errorf("the folder has changed: %q", now)
		}
	}
}

// Each error names what is in the way.
func TestErrors(t *testing.T) {
	soak.Slow(t)
	publish(t, nil)
	dir := files{
		"go.mod":             goMod("example.test/app", ""),
		"epoll/main.go":      "package main\nimport `example.test/app/poll`\nfunc main() { poll.Open() }",
		"poll/poll_linux.go": "package poll\nimport `syscall`\nfunc Open() { syscall.Kqueue() }",
		"cgo/main.go":        "package main\nimport _ `example.test/app/c`\nfunc main() {}",
		"c/c.go":             "package c\nimport \"C\"",
		"lib/lib.go":         "package lib",
	}.write(t, t.TempDir())
	for _, c := range []struct{ args, want []string }{
		{[]string{"./epoll"}, []string{"example.test/app/poll (tried with its files for Linux as well)", "poll_linux.go:3", "syscall.Kqueue"}},
		{[]string{"./cgo"}, []string{"without cgo: example.test/app/c has no files"}},
		{[]string{"./lib"}, []string{"./lib is not a program"}},
		{[]string{"./none"}, []string{"./none does not compile"}},
		{[]string{"example.test/none@v1.0.0"}, []string{"cannot download example.test/none@v1.0.0"}},
		{[]string{"./lib", "./cgo"}, []string{"one package, not 2"}},
	} {
		printed, program := simulateBuild(t, dir, run.ExitUsage, c.args...)
		if has(t, c.args[0], printed, c.want...); program != "" {
			t.Errorf("%s leaves a file", c.args)
		}
	}
	printed, _ := simulateBuild(t, t.TempDir(), run.ExitUsage, ".")
	has(t, "the error outside of a module", printed, "there is no go.mod")

	vendored := files{
		"go.mod":                             goMod("example.test/app", "require example.test/private v1.0.0"),
		"main.go":                            "package main\nimport _ `example.test/private`\nfunc main() {}",
		"vendor/modules.txt":                 "# example.test/private v1.0.0\n## explicit\nexample.test/private\n",
		"vendor/example.test/private/lib.go": "package private",
	}
	printed, _ = simulateBuild(t, vendored.write(t, t.TempDir()), run.ExitUsage, ".")
	has(t, "the error for a vendored module", printed, "which does not use the folder vendor")
}

// A constraint on the version of the language stays: it decides what the file may use.
func TestUnconstrained(t *testing.T) {
	got := strings.Split(string(unconstrained("// Copyright\n//go:build linux && go1.21\n// +build linux,go1.21\n\npackage p\n//go:build later")), "\n")
	if want := []string{"// Copyright", "//go:build go1.21", "", "", "package p", "//go:build later"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

package build

import (
	"go/ast"
	gobuild "go/build"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"simulacrum/simtest/internal/guest/overlay"
)

func TestSyscallHasTheNamesOfLinux(t *testing.T) {
	g := &gocmd{root: goroot(t), version: runtime.Version()}
	files, err := g.patchedFiles("names", overlay.Standard)
	if err != nil {
		t.Skip(err) // this release of Go builds no guests
	}
	names := maps.Clone(g.syscallNames)
	for _, name := range declared(files["syscall/"+generatedFile]) {
		names[name] = true
	}
	linux := gobuild.Default
	linux.GOOS, linux.GOARCH = "linux", "amd64"
	pkg, err := linux.ImportDir(filepath.Join(g.root, "src", "syscall"), 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range pkg.GoFiles {
		text, err := os.ReadFile(filepath.Join(pkg.Dir, file))
		if err != nil {
			t.Fatal(err)
		}
		if missing := slices.DeleteFunc(declared(text), func(name string) bool { return names[name] || !ast.IsExported(name) || strings.Contains(name, ".") }); len(missing) > 0 {
			t.Errorf("a guest lacks %v of %s", missing, file)
		}
	}
}

func goroot(t *testing.T) string {
	out, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}

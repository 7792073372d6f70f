package overlay

import (
	"errors"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// library returns a function that reads the standard library with which this test is built. With an
// unknown release the test is skipped, since that release builds no guests.
func library(t *testing.T) func(name string) ([]byte, error) {
	if !Knows(runtime.Version()) {
		t.Skipf("guests are not built with %s yet: CONTRIBUTING.md says how to add a release", runtime.Version())
	}
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	return func(name string) ([]byte, error) {
		return os.ReadFile(filepath.Join(strings.TrimSpace(string(root)), "src", filepath.FromSlash(name)))
	}
}

// The edits fit the standard library of the Go that runs this test. If they do not, the error says
// what to adapt.
func TestFitsThisGo(t *testing.T) {
	files, err := Standard(runtime.Version(), library(t))
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		if !strings.HasSuffix(name, ".go") {
			continue
		}
		if _, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution); err != nil {
			t.Error(err)
		}
	}
}

// One error lists all edits that do not fit.
func TestMisfits(t *testing.T) {
	read := library(t)
	changes := strings.NewReplacer("func (m *Mutex) Unlock", "func (m *Mutex) Release", "cheaprandn(", "cheaperrandn(")
	_, err := Standard(runtime.Version(), func(name string) ([]byte, error) {
		if name == "os/pipe_wasm.go" {
			return nil, os.ErrNotExist
		}
		text, err := read(name)
		return []byte(changes.Replace(string(text))), err
	})
	misfit, ok := errors.AsType[*MisfitError](err)
	if !ok {
		t.Fatalf("the error is %v", err)
	}
	for _, want := range []string{
		"internal/sync/mutex.go: Mutex.Unlock is not declared",
		"os/pipe_wasm.go: file does not exist",
		`runtime/select.go: the file has the text that begins with "cheaprandn(" 0 times, not once`,
	} {
		if !slices.Contains(misfit.Problems, want) {
			t.Errorf("the error lacks %q: %v", want, err)
		}
	}
}

func TestKnows(t *testing.T) {
	for version, want := range map[string]bool{
		Toolchain(): true, "go1.27.0": true, "go1.27rc1": true, "go1.27.1 X:nodwarf5": true, "go1.27.3-X:nodwarf5": true,
		"go1.26.8": false, "go1.99.0": false, "devel go1.99-abcdef": false, "": false,
	} {
		if Knows(version) != want {
			t.Errorf("Knows(%q) is not %v", version, want)
		}
	}
}

// Each file for a library belongs to one that is known: else it would never be compiled.
func TestLibraries(t *testing.T) {
	all, err := Libraries()
	if err != nil {
		t.Fatal(err)
	}
	files, err := libraryFiles()
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range all {
		for name, text := range l.Files {
			if string(files[l.Module+"/"+name]) != string(text) {
				t.Errorf("%s has another %s", l.Module, name)
			}
			delete(files, l.Module+"/"+name)
		}
	}
	for name := range files {
		t.Errorf("%s is of no library", name)
	}
}

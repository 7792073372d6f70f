package main

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"simulacrum/internal/host/soak"
)

// sampleFiles returns a module whose path is the argument, and whose product is named oldname.
func sampleFiles(path string) map[string]string {
	files := map[string]string{
		"go.mod":     "module PATH\n\ngo 1.27\n\nrequire middle.test/dep v1.0.0\n",
		".gitignore": "out/\n",
		"sim/a.go": "package sim\n\nimport (\n" + sortedLines(`"PATH/db"`, `"middle.test/dep"`, path) + ")\n\n" +
			"const frame, cache = \"panic\\nPATH/sim.(*Sim)\", \"oldname\"\n",
		"sim/testdata/go.mod": "module PATH/sim/testdata\n\nreplace PATH => ../..\n\nrequire (\n" +
			sortedLines("PATH v0.0.0", "middle.test/dep v1.0.0", path) + ")\n",
		"sim/testdata/invalid.go": "import  \"PATH/db\" {",
		"db/a.patch":              "@@ -5,7 +5,7 @@ import \"PATH/db\"\n+\t\"PATH/sim\"\n",
		"db/a.go.txt":             "//go:wasmimport oldname open\n//go:linkname f PATH/db.f\n",
		"script": "go mod edit -require PATH@v0.0.0 -replace \"PATH=$root\" # for oldname\n" +
			"go list -m -f '{{.Dir}}' PATH\ngo build -gcflags=PATH/...=-N -ldflags='-X PATH/db.v=1'\n" +
			"printf 'module x\\nrequire PATH v0.0.0\\nreplace PATH => ..'\n",
		"README.md": "# oldname\nPaths begin with `PATH/`. After `go mod tidy`, oldname writes oldname/build, ~/.cache/oldname/db,\n" +
			"oldname_ranges, oldname.assertions and my-oldname/db. The module oldname is small.\n",
	}
	for name, text := range files {
		files[name] = strings.ReplaceAll(text, "PATH", path)
	}
	return files
}

// sortedLines returns a block with a line for the module and one for its dependency.
func sortedLines(own, dependency, path string) string {
	if path > "middle.test" {
		own, dependency = dependency, own
	}
	return "\t" + own + "\n\t" + dependency + "\n"
}

// untouched are files that name the path, but are binary or ignored by git.
var untouched = map[string]string{"db/binary": "\x00oldname/db", "out/stack.txt": "oldname/db"}

func newCheckout(t *testing.T) string {
	t.Helper()
	soak.Needs(t, "git")
	root, tree, files := t.TempDir(), fstest.MapFS{}, sampleFiles("oldname")
	maps.Copy(files, untouched)
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	if err := errors.Join(os.CopyFS(root, tree), exec.Command("git", "init", root).Run()); err != nil {
		t.Fatal(err)
	}
	return root
}

func wantPath(t *testing.T, root, path string) {
	t.Helper()
	files := sampleFiles(path)
	maps.Copy(files, untouched)
	for name, want := range files {
		if got, err := os.ReadFile(filepath.Join(root, name)); err != nil || string(got) != want {
			t.Errorf("%s: %v\ngot:\n%s\nwant:\n%s", name, err, got, want)
		}
	}
}

func TestRenameRepeatedly(t *testing.T) {
	root := newCheckout(t)
	// The paths sort on both sides of the dependency, and the third extends the second by a folder.
	for _, path := range []string{"oldname", "example.test/oldname", "example.test/oldname/sim", "z.test/A-b_c.d"} {
		if err := rename(root, path, io.Discard); err != nil {
			t.Fatal(err)
		}
		wantPath(t, root, path)
	}
}

func TestBadPathChangesNothing(t *testing.T) {
	root := newCheckout(t)
	for path, want := range map[string]string{
		"nohost/x":                "missing dot",
		"https://example.test/x":  "malformed module path",
		"example.test/a b":        "invalid char",
		"example.test/x@v1.0.0":   "invalid char",
		"example.test/x/":         "trailing slash",
		"example.test/x/v2":       "omit /v2",
		"example.test/internal/x": `element "internal"`,
		"middle.test":             "overlaps",
		"middle.test/dep/x":       "overlaps",
	} {
		if err := rename(root, path, io.Discard); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", path, err, want)
		}
	}
	if err := rename(filepath.Join(root, "db"), "example.test/x", io.Discard); err == nil || !strings.Contains(err.Error(), "root of the checkout") {
		t.Errorf("in a subfolder: got %v", err)
	}
	wantPath(t, root, "oldname")
}

func TestFailedWriteRestoresTheFiles(t *testing.T) {
	root := newCheckout(t)
	c, err := readCheckout(root)
	if err != nil {
		t.Fatal(err)
	}
	diskFull := errors.New("disk full")
	err = c.write(sampleFiles("example.test/x"), func(name string, data []byte, mode fs.FileMode) error {
		if filepath.Base(name) == "script" {
			return errors.Join(os.WriteFile(name, data[:1], mode), diskFull)
		}
		return os.WriteFile(name, data, mode)
	})
	if !errors.Is(err, diskFull) {
		t.Errorf("got %v, want %v", err, diskFull)
	}
	wantPath(t, root, "oldname")
}

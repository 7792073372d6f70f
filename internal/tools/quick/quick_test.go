package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"simulacrum/internal/base/modpath"
	"simulacrum/internal/host/soak"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newRepository commits a module in which top imports mid, mid imports glue, which has no tests,
// and glue imports low.
func newRepository(t *testing.T) string {
	soak.Needs(t, "git")
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"go.mod":           "module MODULE\ngo 1.27\n",
		".gitignore":       "ignored\n",
		"low/a.go":         "package low\nconst One = 1",
		"low/a_test.go":    `package low; import "testing"; func TestOne(t *testing.T) { if One != 1 { t.Error("wrong sum") } }`,
		"glue/a.go":        `package glue; import _ "MODULE/low"`,
		"mid/a.go":         "package mid; import (\"embed\"; _ \"MODULE/glue\")\n//go:embed files/*.toml\nvar F embed.FS",
		"mid/files/a.toml": "",
		"mid/a_test.go":    `package mid; import "path"; var _ = path.Join("..", "docs", "mid.md")`,
		"top/a.go":         `package top; import _ "MODULE/mid"`,
		"top/a_test.go":    `package top_test; import _ "MODULE/helper"; var _ = []string{"../docs/*.md", "../tree", "..", "README.md"}`,
		"helper/a.go":      `package helper; import _ "testing"`,
		"helper/a_test.go": `package helper`,
		"stale/a.go":       `package stale; import _ "MODULE/deleted"`,
		"tree/leaf/a.go":   `package leaf`,
		house + "/a.go":    `package house`,
	} {
		files[name] = &fstest.MapFile{Data: []byte(strings.ReplaceAll(text, "MODULE", modpath.Path))}
	}
	root := t.TempDir()
	check(t, os.CopyFS(root, files))
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	git(t, root, "init")
	git(t, root, "add .")
	git(t, root, "-c user.name=test -c user.email=test@example.test commit -m first")
	return root
}

func git(t *testing.T, root, args string) {
	t.Helper()
	_, err := output(root, "git", strings.Fields(args)...)
	check(t, err)
}

func TestPlan(t *testing.T) {
	m, err := loadModule(newRepository(t))
	check(t, err)
	for file, want := range map[string]string{ // full | short | left out
		"low/a.go":               "low | glue mid | top",
		"glue/a.go":              "glue mid | top |",
		"low/a_test.go":          "low | |",
		"low/testdata/x/main.go": "low | |",
		"low/README.md":          "house | |",
		"mid/files/deleted.toml": "mid | top |",
		"helper/testdata/sample": "helper | top |",
		"deleted/a.go":           "| stale |",
		"docs/mid.md":            "house mid top | |",
		"docs/other.md":          "house top | |",
		"README.md":              "house top | |",
		"Makefile":               "| |",
		"go.mod":                 "| glue helper house low mid stale top tree/leaf |",
		"tree/leaf/testdata/x":   "tree/leaf | | top",
	} {
		p, bar := newPlan(m, []string{file}, false), []string{"|"}
		got := strings.Join(slices.Concat(p.packages(full), bar, p.packages(short), bar, p.packages(leftOut)), " ")
		got = strings.NewReplacer("./", "", "internal/tools/", "", "internal/", "").Replace(got)
		if got != want {
			t.Errorf("%s: got %q, want %q", file, got, want)
		}
	}
	if got := newPlan(m, []string{"low/a.go"}, true).packages(short); !slices.Contains(got, "./top") {
		t.Errorf("-all selects only %q", got)
	}
}

func TestChangedFiles(t *testing.T) {
	root := newRepository(t)
	git(t, root, "mv low/a.go low/b.go")
	check(t, os.Remove(filepath.Join(root, "glue/a.go")))
	for _, name := range []string{"top/a.go", "new é.md", "ignored"} {
		check(t, os.WriteFile(filepath.Join(root, name), nil, 0o666))
	}
	got, err := changedFiles(root, "HEAD")
	check(t, err)
	if want := []string{"glue/a.go", "low/a.go", "low/b.go", "top/a.go", "new é.md"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if _, err := changedFiles(root, "typo"); err == nil || !strings.Contains(err.Error(), "typo") {
		t.Errorf("an unknown commit gives %v", err)
	}
}

func TestRun(t *testing.T) {
	soak.Slow(t)
	root := newRepository(t)
	expect := func(o options, wantErr error, want string) {
		t.Helper()
		var out strings.Builder
		if err := o.run(root, &out); !errors.Is(err, wantErr) || !strings.Contains(out.String(), want) {
			t.Errorf("got %v, want %v and %q in:\n%s", err, wantErr, want, &out)
		}
	}
	expect(options{base: "HEAD"}, nil, "nothing was tested")
	check(t, os.WriteFile(filepath.Join(root, "low/a.go"), []byte("package low\nconst One = 2"), 0o666))
	expect(options{base: "HEAD", dryRun: true}, nil, "(make quick ALL=1): ./top\n")
	expect(options{base: "HEAD", dryRun: true}, nil, "TestHouse -args ./low\n")
	expect(options{base: "HEAD"}, errFailed, "wrong sum")
}

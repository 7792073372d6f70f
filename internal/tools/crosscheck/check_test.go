package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

// A name that only Linux has is reported for Windows, in the code and in both kinds of tests.
func TestCheckSystem(t *testing.T) {
	soak.Only(t) // it reads much of the standard library twice
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":           "module example\n\ngo 1.27.0\n",
		"p_linux.go":       "package p\nfunc Linux() {}",
		"p.go":             "package p\nfunc f() { Linux() }",
		"internal_test.go": "package p\nfunc Exported() { Linux() }",
		"external_test.go": "package p_test\nimport p `example`\nfunc f() { p.Exported(); p.Linux() }",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	files := newFileCache()
	if problems, err := checkSystem(files, dir, "linux/arm64"); err != nil || len(problems) > 0 {
		t.Errorf("linux: %q, %v", problems, err)
	}
	problems, err := checkSystem(files, dir, "windows/amd64")
	want := []string{"external_test.go:3:28: undefined: p.Linux", "internal_test.go:2:19: undefined: Linux", "p.go:2:12: undefined: Linux"}
	if err != nil || len(problems) != len(want) {
		t.Fatalf("windows: got %q, %v, want %q", problems, err, want)
	}
	for i, problem := range problems {
		if !strings.HasSuffix(problem, want[i]) {
			t.Errorf("windows: got %q, want %q", problem, want[i])
		}
	}
}

func TestBadSystem(t *testing.T) {
	if _, err := checkSystem(newFileCache(), ".", "windows"); err == nil || !strings.Contains(err.Error(), "GOOS/GOARCH") {
		t.Errorf("got %v, want an error that shows the form", err)
	}
}

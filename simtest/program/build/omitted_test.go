package build

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"simulacrum/internal/host/soak"
)

// A module that is copied to be patched keeps its tests, their data and its GODEBUG defaults. Tests
// that cannot be compiled are an error, and not "no test files".
func TestNoTestIsDroppedSilently(t *testing.T) {
	soak.Slow(t)
	publish(t, map[string]files{"github.com/gofrs/flock": {
		"go.mod":                "module github.com/gofrs/flock\ngo 1.22\n",
		"flock_linux.go":        "package flock",
		"flock_test.go":         "package flock",
		"testdata/input":        "",
		"bad/bad.go":            "package bad",
		"bad/bad_linux_test.go": "package bad\nvar _ = missing",
	}})
	out := t.TempDir()
	dir, err := Program{Package: "github.com/gofrs/flock@v1.0.0", Output: filepath.Join(out, "a")}.BuildTests()
	if _, missing := os.Stat(filepath.Join(dir, "testdata", "input")); err != nil || missing != nil {
		t.Error(err, missing)
	}
	binary, _ := os.ReadFile(filepath.Join(out, "a"))
	has(t, "the test binary", string(binary), "randseednop=0")
	_, err = Program{Package: "github.com/gofrs/flock/bad@v1.0.0", Output: filepath.Join(out, "b")}.BuildTests()
	if err == nil || errors.Is(err, ErrNoTests) {
		t.Fatal(err)
	}
	has(t, "the error", err.Error(), "not compiled for the simulator: bad_linux_test.go", "undefined: missing")
}

package build

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"simulacrum/internal/host/soak"
)

// The cached binary is reused while it is current, and never stands in for changed or deleted tests.
func TestCachedBinary(t *testing.T) {
	soak.Slow(t)
	publish(t, nil)
	dir := files{"go.mod": goMod("example.test/app", ""), "a.go": "package a", "a_test.go": "package a"}.write(t, t.TempDir())
	p := Program{Dir: dir, Package: ".", Output: filepath.Join(dir, "out")}
	build := func() string {
		if _, err := p.BuildTests(); err != nil {
			t.Fatal(err)
		}
		return read(t, dir)["out"]
	}
	linked := filepath.Join(cacheDir(), "linked")
	os.Remove(linked) // the link to the user's
	build()
	for name, binary := range read(t, linked) {
		files{name: binary + "from the cache"}.write(t, linked)
	}
	has(t, "an unchanged program", build(), "from the cache")

	files{"a.go": "package a\nfunc init() { println(`after the edit`) }"}.write(t, dir)
	has(t, "a changed program", build(), "after the edit")

	os.Remove(filepath.Join(dir, "a_test.go"))
	if _, err := p.BuildTests(); !errors.Is(err, ErrNoTests) {
		t.Errorf("without test files: %v", err)
	}
}

func TestOutputKeepsOtherFiles(t *testing.T) {
	dir := files{"main.go": "package main"}.write(t, t.TempDir())
	if err := (&compilation{binary: []byte(wasmMagic)}).writeProgram(filepath.Join(dir, "main.go")); err == nil {
		t.Error("a source file was overwritten")
	}
}

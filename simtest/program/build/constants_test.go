package build

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"simulacrum/internal/host/soak"
)

// The constants are in the module cache, in a file for Linux, and in the standard library. The version
// of the library in go.mod does not exist.
func TestConstantsOfLibraries(t *testing.T) {
	soak.Slow(t)
	publish(t, map[string]files{
		"example.test/plain": {"go.mod": goMod("example.test/plain", ""), "a.go": "package plain\nconst Size = 1\nconst base = 2\nconst Twice = 2 * base"},
		"example.test/linux": {"go.mod": goMod("example.test/linux", ""), "a_linux.go": "package linux\nvar Size = 3"},
	})
	dir := files{
		"go.mod": goMod("example.test/server", "require example.test/plain v1.9.0\nrequire example.test/linux v1.0.0\n"),
		"main.go": `package main
import ("example.test/linux"; "example.test/plain"; "hash/adler32")
func main() { println(plain.Size, plain.Twice, linux.Size, adler32.Checksum(nil)) }`,
	}.write(t, t.TempDir())
	values := []string{"8", "16"}
	p := Program{Dir: dir, Package: ".", Output: filepath.Join(t.TempDir(), "a.wasm"), Library: "example.test/plain@v1.0.0", Cover: true, CoverPackages: "example.test/..."}
	p.Constants = []Constant{{"plain.Size", values}, {"plain.base", values}, {"linux.Size", values}, {"adler32.nmax", values}}
	if err := p.Build(); err != nil {
		t.Fatal(err)
	}
	module, _ := os.ReadFile(p.Output)
	if got, want := Constants(module), []BuiltConstant{{"1", false}, {"2", true}, {"3", false}, {"5552", false}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	files{"main.go": "package main\nfunc main() {}"}.write(t, dir)
	if err := p.Build(); err == nil || !strings.Contains(err.Error(), "imports no package of it") {
		t.Errorf("an unused library: %v", err)
	}
}

func TestDigestCoversRulesAndSettings(t *testing.T) {
	with := func(name, text string) string {
		digest, _ := digestOf("", fstest.MapFS{name: {Data: []byte(text)}})
		return digest
	}
	if with("a.go", "1") == with("a.go", "2") || with("a_test.go", "1") != with("a_test.go", "2") {
		t.Error("the digest must depend on all files except tests")
	}
	before, _ := Digest()
	t.Setenv("GOFLAGS", "-gcflags=-N")
	if after, err := Digest(); err != nil || after == before {
		t.Errorf("GOFLAGS does not change the digest: %v", err)
	}
}

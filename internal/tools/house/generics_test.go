package house

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"testing"

	"simulacrum/internal/base/modpath"
	"simulacrum/internal/host/soak"
)

// The compiler generates the methods of a generic type in each package that can reach it through
// fields or methods. What reaches db/server also reaches about thirty packages above it.
func TestLargeGenericsAreCompiledOnce(t *testing.T) {
	soak.Slow(t)
	load(t) // declares the inputs, and compiles the package
	archive, err := exec.Command("go", "list", "-export", "-f", "{{.Export}}", modpath.Path+"/db/server").Output()
	if err != nil {
		t.Fatal(err)
	}
	code, err := os.ReadFile(strings.TrimSpace(string(archive)))
	if err != nil {
		t.Fatal(err)
	}
	for _, symbol := range []string{"/btree.(*BTreeG[", "/pool.(*Bounded[", "/lease.(*Manager[", "/fieldrule.Table["} {
		if bytes.Contains(code, []byte(symbol)) {
			t.Errorf("db/server compiles %s...]: hide that type behind an interface, as db/concurrency/tree.go does", symbol)
		}
	}
}

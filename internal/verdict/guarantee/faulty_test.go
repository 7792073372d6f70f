package guarantee

import (
	"io/fs"
	"os"
	"strings"
	"testing"
)

// The checks are internal to many packages, so each faulty system runs in a test near its check.
func TestEachGuaranteeHasAFaultySystem(t *testing.T) {
	const helper = `"simulacrum/internal/verdict/guarantee/` + `guaranteetest"`
	var tests strings.Builder
	module := os.DirFS("../../..")
	err := fs.WalkDir(module, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(module, name)
		if strings.Contains(string(text), helper) {
			tests.Write(text)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, g := range table {
		if !strings.Contains(tests.String(), g.Name+`"`) && !strings.Contains(tests.String(), g.Name+", ") {
			t.Errorf("no test violates %q: run a mutant or a toy system, and call guaranteetest.WantViolated", g.Name)
		}
	}
}

package house

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/base/modpath"
	"simulacrum/internal/host/soak"
)

// Without package soak, rapid draws new values in each go test, which could then fail without a change.
func TestPropertiesAreSeeded(t *testing.T) {
	soak.Slow(t)
	const format = `{{.ImportPath}} {{join .TestImports " "}} {{join .XTestImports " "}}`
	out, err := exec.Command("go", "list", "-f", format, modpath.Path+"/...").Output()
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(out)) {
		paths := strings.Fields(line)
		// The package's own path comes first, which covers the tests of soak itself.
		if slices.Contains(paths, "pgregory.net/rapid") && !slices.Contains(paths, modpath.Path+"/internal/host/soak") {
			t.Errorf("the tests of %s use rapid: import internal/host/soak in one of them", paths[0])
		}
	}
}

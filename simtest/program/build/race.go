package build

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"simulacrum/internal/host/status"
	"simulacrum/simtest/internal/guest/overlay"
)

// enableRace makes the compilation instrument memory accesses. The go command refuses -race for
// WebAssembly, so the build tag and the compiler's flag are passed separately.
func (c *compilation) enableRace(p Program) error {
	compiler, err := c.raceCompiler(p)
	if err != nil {
		return fmt.Errorf("building the compiler for the race detector: %w", err)
	}
	c.tags = strings.Join(append(strings.Fields(strings.ReplaceAll(c.tags, ",", " ")), "race"), ",")
	c.compiler = compiler
	c.buildFlags = []string{"-gcflags=all=-race -d=checkptr=0 -dwarf=false"}
	return nil
}

// standardWithRace is overlay.StandardWithRace. It also fails if the compiler cannot be patched, since
// another toolchain must then build both.
func standardWithRace(version string, read func(name string) ([]byte, error)) (map[string][]byte, error) {
	if _, err := overlay.RaceCompiler(version, read); err != nil {
		return nil, err
	}
	return overlay.StandardWithRace(version, read)
}

// raceCompiler returns the path of a compiler that accepts -race. It is built from the source of
// the guest's toolchain, once for each version.
func (c *compilation) raceCompiler(p Program) (string, error) {
	dir, replaced, err := c.patchRoot("compiler-"+runtime.GOOS+"-"+runtime.GOARCH, overlay.RaceCompiler)
	if err != nil {
		return "", err
	}
	compiler := filepath.Join(dir, "toolexec.exe") // Windows needs the suffix
	if _, err := os.Stat(compiler); err == nil {
		return compiler, nil
	}
	if p.Log != nil {
		fmt.Fprintf(p.Log, "building the compiler for the race detector, once for %s\n", c.version)
	}
	defer status.Begin("building the compiler for the race detector").End()
	list := filepath.Join(c.scratch, "compiler.json")
	if err := writeOverlay(list, replaced); err != nil {
		return "", err
	}
	return compiler, c.buildForHost(compiler, c.dir, "-overlay="+list, "-pgo=off", "cmd/compile")
}

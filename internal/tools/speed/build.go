package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// allocatedPrefix begins the line of standard error on which a build reports its allocated bytes.
const allocatedPrefix = "speed: allocated "

// exitSource replaces os.Exit in main.go, because released builds do not report what they allocate.
const exitSource = `package main

import (
	"fmt"
	"os"
	"runtime"
)

func totalAlloc() uint64 {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.TotalAlloc
}

// Package initialization is left out: it reserves address space that is not touched.
var allocatedAtStart = totalAlloc()

func exitWithStats(code int) {
	fmt.Fprintf(os.Stderr, "\n` + allocatedPrefix + `%d\n", totalAlloc()-allocatedAtStart)
	os.Exit(code)
}
`

// runIn runs a command in dir. The error includes its output.
func runIn(dir, name string, args ...string) error {
	cmd := exec.Command(name, args...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}

// extract writes the files of a commit to the new directory dir.
func extract(commit, dir string) error {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	if err := runIn(".", "git", "archive", "-o", dir+".tar", "--end-of-options", commit); err != nil {
		return err
	}
	return runIn(dir, "tar", "-xf", dir+".tar")
}

// build compiles the simulate command of the tree at root to binary, without changing the tree.
func build(root, binary string) error {
	dir, err := filepath.Abs(filepath.Join(root, "cmd", "simulate"))
	if err != nil {
		return err
	}
	source, err := os.ReadFile(filepath.Join(dir, "main.go"))
	if err != nil {
		return fmt.Errorf("%w; run this command in the root of the module", err)
	}
	// The appended line keeps the import of os in use.
	source = append(bytes.ReplaceAll(source, []byte("os.Exit("), []byte("exitWithStats(")), "\nvar _ = os.Exit\n"...)
	overlay, err := json.Marshal(map[string]map[string]string{"Replace": {
		filepath.Join(dir, "main.go"):          binary + "-main.go",
		filepath.Join(dir, "exitwithstats.go"): binary + "-exit.go",
	}})
	if err != nil {
		return err
	}
	for _, f := range []struct {
		suffix string
		data   []byte
	}{{"-main.go", source}, {"-exit.go", []byte(exitSource)}, {".json", overlay}} {
		if err := os.WriteFile(binary+f.suffix, f.data, 0o644); err != nil {
			return err
		}
	}
	return runIn(root, "go", "build", "-overlay", binary+".json", "-o", binary, "./cmd/simulate")
}

package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/internal/host/source"
	"simulacrum/internal/host/status"
	"simulacrum/internal/host/twobuilds"
	"simulacrum/internal/tools/patch"
)

// noDebugInfo halves the time to link a command.
const noDebugInfo = "-ldflags=-s -w"

// Binary is a built command. Equal sources give equal hashes, wherever they were
// patched and built.
type Binary struct {
	Path, Hash string
	Mutant     string // selected in a switched build
	From       string // the commit that is linked in as the old build, or ""
}

// Build compiles the command of the module at root with the files of replace in
// place of the module's own, into a file below dir.
func Build(root, pkg, dir, name string, replace map[string]string) (Binary, error) {
	defer status.Begin("building " + pkg + ": " + name).End()
	b := Binary{Path: filepath.Join(dir, name)}
	err := patch.WithOverlay(dir, name, replace, func(flags []string) error { return source.BuildCommand(root, pkg, b.Path, flags...) })
	if err != nil {
		return b, err
	}
	return hashBinary(b.Path)
}

// build is Build for the lab's command, with the commit of -from.
func (c *Config) build(root, dir, name string, replace map[string]string) (Binary, error) {
	if c.From == "" {
		return Build(root, c.Package, dir, name, replace)
	}
	commit, err := twobuilds.Find(c.Root, c.From)
	if err != nil {
		return Binary{}, err
	}
	both, err := commit.Overlay(root)
	if err != nil {
		return Binary{}, err
	}
	maps.Copy(both, replace)
	b, err := Build(root, c.Package, dir, name, both)
	b.From = commit.Hash
	return b, err
}

func hashBinary(path string) (Binary, error) {
	content, err := os.ReadFile(path)
	sum := sha256.Sum256(content)
	return Binary{Path: path, Hash: hex.EncodeToString(sum[:6])}, err
}

// compileTests builds the test binary of a package of the module at root.
func compileTests(root, dir string, replace map[string]string, bin, pkg string) error {
	defer status.Begin("building the tests of " + pkg).End()
	return patch.WithOverlay(dir, "tests", replace, func(flags []string) error {
		cmd := exec.Command("go", slices.Concat([]string{"test", "-c", "-vet=off", noDebugInfo, "-o", bin}, flags, []string{pkg})...)
		cmd.Dir = root
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("does not build (%w):\n%s", err, bytes.TrimSpace(out))
		}
		return nil
	})
}

// Folders are those of all packages that a command consists of.
func Folders(root, pkg string) ([]string, error) {
	cmd := exec.Command("go", "list", "-deps", "-f", "{{.Dir}}", pkg)
	cmd.Dir = root
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list %s: %w", pkg, err)
	}
	return strings.Fields(string(out)), nil
}

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/internal/host/source"
)

// goPackage is a package as go list prints it.
type goPackage struct {
	ImportPath, Dir                    string
	TestGoFiles, XTestGoFiles          []string
	Imports, TestImports, XTestImports []string
	EmbedPatterns                      []string

	testInputs     []string // patterns, relative to the root, of files elsewhere that its tests name
	sharesTestData bool     // it is a test helper, which may read its testdata for other packages
}

func (p *goPackage) testFiles() []string { return slices.Concat(p.TestGoFiles, p.XTestGoFiles) }

// module holds the packages by their folders, relative to the root.
type module map[string]*goPackage

// loadModule lists the packages below root, including those that do not compile.
func loadModule(root string) (module, error) {
	out, err := output(root, "go", "list", "-e",
		"-json=ImportPath,Dir,TestGoFiles,XTestGoFiles,Imports,TestImports,XTestImports,EmbedPatterns", "./...")
	if err != nil {
		return nil, err
	}
	m := module{}
	for decoder := json.NewDecoder(strings.NewReader(out)); decoder.More(); {
		p := &goPackage{}
		if err := decoder.Decode(p); err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		dir := path.Clean(source.Rel(p.ImportPath))
		var literals []string
		for _, name := range p.testFiles() {
			literals = append(literals, pathLiterals(filepath.Join(p.Dir, name))...)
		}
		p.testInputs = outsidePaths(dir, literals)
		p.sharesTestData = slices.Contains(p.Imports, "testing")
		m[dir] = p
	}
	return m, nil
}

// changedFiles returns the files that differ from the commit base. A renamed file has both names.
func changedFiles(root, base string) ([]string, error) {
	tracked, err := output(root, "git", "diff", "--name-only", "--no-renames", "--relative", "-z", "--end-of-options", base, "--")
	if err != nil {
		return nil, err
	}
	untracked, err := output(root, "git", "ls-files", "--others", "--exclude-standard", "-z")
	return strings.FieldsFunc(tracked+untracked, func(r rune) bool { return r == 0 }), err
}

// output runs a command in dir, and returns its standard output.
func output(dir, name string, args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.Command(name, args...)
	cmd.Dir = dir
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w: %s", name, args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return string(out), nil
}

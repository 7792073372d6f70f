package program

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"simulacrum/simtest/internal/guest"
)

// sourceDir is where a test binary finds the files of its module.
const sourceDir = "/src"

var moduleDirective = regexp.MustCompile(`(?m)^\s*module\s+"?([^\s"]+)`)

// moduleSources returns the module that contains a package's folder, and the environment in which
// the package's tests run in a copy of it. Outside of a module, the folder stands alone.
func moduleSources(dir string) (_ *guest.Sources, environ []string, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, nil, err
	}
	if _, err := os.Stat(dir); err != nil {
		return nil, nil, err
	}
	root, module := findModule(dir)
	if module == "std" { // its tests also read files beside src
		root, environ = filepath.Dir(root), []string{"GOROOT=" + sourceDir}
	}
	below, err := filepath.Rel(root, dir)
	environ = append(environ, "PWD="+path.Join(sourceDir, filepath.ToSlash(below)))
	return &guest.Sources{FS: os.DirFS(root), Dir: sourceDir, Module: module}, environ, err
}

// findModule returns the root and the path of the module that contains dir, or dir and "".
func findModule(dir string) (root, module string) {
	for root = dir; root != filepath.Dir(root); root = filepath.Dir(root) {
		text, _ := os.ReadFile(filepath.Join(root, "go.mod")) // most folders have none
		if m := moduleDirective.FindSubmatch(text); m != nil {
			return root, string(m[1])
		}
		if strings.Contains(filepath.Base(root), "@v") { // in the module cache, and older than go.mod
			return root, ""
		}
	}
	return dir, ""
}

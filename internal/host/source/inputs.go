package source

import (
	"io/fs"
	"path/filepath"
	"testing"
)

// DeclareInputs records all files below a folder as inputs of the running test. The cache of go test
// knows only the files that the test's own process opens, so it would keep a pass after a change of what
// a subprocess reads. Outside of a test, DeclareInputs does nothing.
func DeclareInputs(folder string) error {
	if !testing.Testing() {
		return nil
	}
	// For an opened folder, the cache records the size and time of each file in it.
	return filepath.WalkDir(folder, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && (d.Name() == ".git" || d.Name() == "simulate-out" || d.Name() == "node_modules") {
			return fs.SkipDir
		}
		return err
	})
}

// declareModule calls DeclareInputs for the module that contains dir, if there is one.
func declareModule(dir string) error {
	root, err := rootOf(dir)
	if err != nil {
		return nil // the go command has the better message
	}
	return DeclareInputs(root)
}

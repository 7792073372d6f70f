package main

import (
	"compress/gzip"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"strings"

	"golang.org/x/tools/txtar"

	"simulacrum/internal/modpath"
)

// writeSnapshot writes the API of m as a compressed archive of Go files, one for each package. Unlike
// export data, source stays readable for later releases of Go.
func writeSnapshot(w io.Writer, m module) error {
	compressed, err := gzip.NewWriterLevel(w, gzip.BestCompression)
	if err != nil {
		return err
	}
	if _, err := compressed.Write(txtar.Format(stubsOf(m))); err != nil {
		return err
	}
	return compressed.Close()
}

// readSnapshot returns the module that writeSnapshot has written. The packages of other modules come
// from libraries, by their import paths.
func readSnapshot(r io.Reader, libraries map[string]*types.Package) (module, error) {
	compressed, err := gzip.NewReader(r)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(compressed)
	if err != nil {
		return nil, err
	}
	files := txtar.Parse(text).Files
	imports := stubImporter{stubs: map[string][]byte{}, checked: module{}, libraries: libraries}
	for _, f := range files {
		imports.stubs[f.Name] = f.Data
	}
	for _, f := range files {
		if _, err := imports.Import(f.Name); err != nil {
			return nil, err
		}
	}
	return imports.checked, nil
}

// stubImporter type-checks the packages of a snapshot when they are first imported.
type stubImporter struct {
	stubs     map[string][]byte // by relative path
	checked   module
	libraries map[string]*types.Package
}

// Import implements types.Importer.
func (i stubImporter) Import(path string) (*types.Package, error) {
	if p := i.checked[path]; p != nil {
		return p, nil
	}
	if p := i.libraries[path]; p != nil {
		return p, nil
	}
	if i.stubs[path] == nil {
		return nil, fmt.Errorf("the release's API names %s, which the module no longer imports", path)
	}
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, i.stubs[path], parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	// The packages get the module's present path, which make rename may have changed.
	config := types.Config{Importer: i, IgnoreFuncBodies: true}
	p, err := config.Check(modpath.Path+strings.TrimPrefix(path, "."), positions, []*ast.File{file}, nil)
	if err != nil {
		return nil, err
	}
	i.checked[path] = p
	return p, nil
}

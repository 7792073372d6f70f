package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/importer"
	goparser "go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/tools/go/packages"

	"simulacrum/internal/host/status"
)

// typeChecker checks that patched packages still compile. It uses the export data of the unpatched
// build, which is many times faster than running the compiler for each patch.
type typeChecker struct {
	fset     *token.FileSet
	importer types.Importer
	byFolder map[string]*packages.Package
}

// newTypeChecker loads the packages of a command.
func newTypeChecker(root, command string) (*typeChecker, error) {
	defer status.Begin("compiling the packages of " + command).End()
	loaded, err := packages.Load(&packages.Config{
		Dir:        root,
		BuildFlags: []string{"-trimpath", "-buildvcs=false"},
		Mode:       packages.NeedName | packages.NeedFiles | packages.NeedImports | packages.NeedDeps | packages.NeedExportFile,
	}, command)
	if err != nil {
		return nil, err
	}
	c := &typeChecker{fset: token.NewFileSet(), byFolder: map[string]*packages.Package{}}
	exports := map[string]string{}
	for p := range packages.Postorder(loaded) {
		if len(p.Errors) > 0 {
			return nil, p.Errors[0]
		}
		c.byFolder[p.Dir], exports[p.PkgPath] = p, p.ExportFile
	}
	c.importer = importer.ForCompiler(c.fset, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	return c, nil
}

// check returns the first error in the packages of the replaced files, and in those through which
// one of them imports another. It does not check other importers, since a patch may add declarations
// but does not change signatures.
func (c *typeChecker) check(replace map[string]string) error {
	var patched []*packages.Package
	for _, original := range slices.Sorted(maps.Keys(replace)) {
		p := c.byFolder[filepath.Dir(original)]
		if p == nil || !slices.Contains(p.GoFiles, original) {
			return fmt.Errorf("the change in %s is not in the command", original)
		}
		patched = append(patched, p)
	}
	imports := patchedImporter{unpatched: c.importer, checked: map[string]*types.Package{}}
	for p := range packages.Postorder(patched) {
		stale := slices.Contains(patched, p)
		for path := range p.Imports {
			stale = stale || imports.checked[path] != nil
		}
		if !stale {
			continue
		}
		checked, err := c.checkPackage(p, replace, imports)
		if err != nil {
			return fmt.Errorf("does not build:\n%w", err)
		}
		imports.checked[p.PkgPath] = checked
	}
	return nil
}

// checkPackage type-checks the source of p with the replaced files.
func (c *typeChecker) checkPackage(p *packages.Package, replace map[string]string, imports types.Importer) (*types.Package, error) {
	var files []*ast.File
	for _, name := range p.GoFiles {
		text, err := os.ReadFile(cmp.Or(replace[name], name))
		if err != nil {
			return nil, err
		}
		file, err := goparser.ParseFile(c.fset, name, text, goparser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return (&types.Config{Importer: imports}).Check(p.PkgPath, c.fset, files, nil)
}

// patchedImporter prefers the packages that were checked with a patch to their export data.
type patchedImporter struct {
	unpatched types.Importer
	checked   map[string]*types.Package
}

// Import implements types.Importer.
func (i patchedImporter) Import(path string) (*types.Package, error) {
	if p := i.checked[path]; p != nil {
		return p, nil
	}
	return i.unpatched.Import(path)
}

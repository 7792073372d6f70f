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
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/tools/go/packages"

	"simulacrum/internal/status"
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

// check returns the first error in the packages of the replaced files. It does not check their
// importers, since a patch changes what functions do and not their signatures.
func (c *typeChecker) check(replace map[string]string) error {
	var folders []string
	for original := range replace {
		p := c.byFolder[filepath.Dir(original)]
		if p == nil || !slices.Contains(p.GoFiles, original) {
			return fmt.Errorf("the change in %s is not in the command", original)
		}
		folders = append(folders, p.Dir)
	}
	slices.Sort(folders)
	for _, folder := range slices.Compact(folders) {
		if err := c.checkPackage(c.byFolder[folder], replace); err != nil {
			return fmt.Errorf("does not build:\n%w", err)
		}
	}
	return nil
}

func (c *typeChecker) checkPackage(p *packages.Package, replace map[string]string) error {
	var files []*ast.File
	for _, name := range p.GoFiles {
		text, err := os.ReadFile(cmp.Or(replace[name], name))
		if err != nil {
			return err
		}
		file, err := goparser.ParseFile(c.fset, name, text, goparser.SkipObjectResolution)
		if err != nil {
			return err
		}
		files = append(files, file)
	}
	_, err := (&types.Config{Importer: c.importer}).Check(p.PkgPath, c.fset, files, nil)
	return err
}

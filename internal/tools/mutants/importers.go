package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"path/filepath"
	"slices"

	"simulacrum/internal/tools/coverage/table"
)

// listedPackage is a package of the module, as go list prints it.
type listedPackage struct {
	ImportPath, Dir                          string
	Deps, Imports, TestImports, XTestImports []string
	TestGoFiles, XTestGoFiles                []string

	pattern string // such as ./db/mvcc
}

// listPackages returns the packages of the module at root, by their number of dependencies.
func listPackages(root string) (packages []listedPackage, err error) {
	out, err := table.Output(root, "go", "list", "-e", "-json=ImportPath,Dir,Deps,Imports,TestImports,XTestImports,TestGoFiles,XTestGoFiles", "./...")
	if err != nil {
		return nil, err
	}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p listedPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, err
		}
		folder, err := filepath.Rel(root, p.Dir)
		if err != nil {
			return nil, err
		}
		p.pattern = "./" + filepath.ToSlash(folder)
		packages = append(packages, p)
	}
	slices.SortStableFunc(packages, func(a, b listedPackage) int { return cmp.Compare(len(a.Deps), len(b.Deps)) })
	return packages, nil
}

// testedImporters returns the packages with tests that import one of the given packages directly, in
// the order of all.
func testedImporters(all []listedPackage, patterns []string) (importers []string) {
	imported := map[string]bool{}
	for _, p := range all {
		imported[p.ImportPath] = slices.Contains(patterns, p.pattern)
	}
	for _, p := range all {
		hasTests := len(p.TestGoFiles)+len(p.XTestGoFiles) > 0
		imports := slices.Concat(p.Imports, p.TestImports, p.XTestImports)
		if hasTests && slices.ContainsFunc(imports, func(path string) bool { return imported[path] }) {
			importers = append(importers, p.pattern)
		}
	}
	return importers
}

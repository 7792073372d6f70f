package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// listedPackage is a package in the output of go list. A package that is compiled again for the
// tests of q has the ImportPath "p [q.test]".
type listedPackage struct {
	ImportPath, Dir, Name string
	DepOnly               bool
	GoFiles               []string
	ImportMap             map[string]string
	Module                *struct{ GoVersion string }
	Error                 *struct{ Pos, Err string }
}

// listPackages returns the packages below dir, their tests and their dependencies. Each package
// comes after those that it imports.
func listPackages(dir, goos, goarch string) ([]listedPackage, error) {
	cmd := exec.Command("go", "list", "-e", "-deps", "-test", "-json=ImportPath,Dir,Name,DepOnly,GoFiles,ImportMap,Module,Error", "./...")
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOOS="+goos, "GOARCH="+goarch, "CGO_ENABLED=0")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list for %s/%s: %w\n%s", goos, goarch, err, &stderr)
	}
	var packages []listedPackage
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p listedPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, fmt.Errorf("reading the output of go list: %w", err)
		}
		packages = append(packages, p)
	}
	return packages, nil
}

// fileCache parses each file once for all systems and test variants.
type fileCache struct {
	positions *token.FileSet
	files     map[string]*ast.File
}

func newFileCache() *fileCache {
	return &fileCache{positions: token.NewFileSet(), files: map[string]*ast.File{}}
}

func (c *fileCache) parse(path string) (*ast.File, error) {
	if file := c.files[path]; file != nil {
		return file, nil
	}
	file, err := parser.ParseFile(c.positions, path, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	c.files[path] = file
	return file, nil
}

// importer resolves the imports of one package to packages that are already checked.
type importer struct {
	renamed map[string]string
	checked map[string]*types.Package
}

func (i importer) Import(path string) (*types.Package, error) {
	if path == "unsafe" {
		return types.Unsafe, nil
	}
	p := i.checked[cmp.Or(i.renamed[path], path)]
	if p == nil {
		return nil, fmt.Errorf("%s does not build for this system", path)
	}
	return p, nil
}

// checkSystem returns the sorted errors of the packages below dir for a system such as linux/arm64.
func checkSystem(cache *fileCache, dir, system string) ([]string, error) {
	goos, goarch, _ := strings.Cut(system, "/")
	sizes := types.SizesFor("gc", goarch)
	if sizes == nil {
		return nil, fmt.Errorf("%q is not a system: give GOOS/GOARCH, such as linux/arm64", system)
	}
	packages, err := listPackages(dir, goos, goarch)
	if err != nil {
		return nil, err
	}
	var problems []string
	checked := map[string]*types.Package{}
	for _, p := range packages {
		if p.Error != nil {
			problems = append(problems, p.ImportPath+": "+p.Error.Err)
			continue
		}
		if p.Name == "main" && strings.HasSuffix(p.ImportPath, ".test") {
			continue // the generated main package of a test
		}
		var files []*ast.File
		for _, name := range p.GoFiles {
			file, err := cache.parse(filepath.Join(p.Dir, name))
			if err != nil {
				return nil, err
			}
			files = append(files, file)
		}
		config := types.Config{
			Importer:         importer{p.ImportMap, checked},
			Sizes:            sizes,
			IgnoreFuncBodies: p.DepOnly,
			Error:            func(err error) { problems = append(problems, err.Error()) },
		}
		if p.Module != nil && p.Module.GoVersion != "" {
			config.GoVersion = "go" + p.Module.GoVersion
		}
		path, _, _ := strings.Cut(p.ImportPath, " ")
		checked[p.ImportPath], _ = config.Check(path, cache.positions, files, nil) // config.Error has the errors
	}
	// A package and its test variant report the same errors.
	slices.Sort(problems)
	return slices.Compact(problems), nil
}

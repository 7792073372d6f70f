package main

import (
	"path"
	"slices"
	"strings"

	"simulacrum/internal/base/modpath"
)

// house is the package whose tests read all sources and documents.
const house = "internal/tools/house"

// level is the extent to which a package is tested.
type level int

const (
	unaffected level = iota
	leftOut          // it imports the change only indirectly
	short
	full
)

// plan holds the level of each package by its folder.
type plan struct {
	module module
	levels map[string]level
	// exported holds the highest level that each package has passed on to its importers.
	exported map[string]level
	indirect level // of indirect importers
}

// newPlan selects the packages for the changed files. With all, it leaves no importer out.
func newPlan(m module, files []string, all bool) *plan {
	p := &plan{module: m, levels: map[string]level{}, exported: map[string]level{}, indirect: leftOut}
	if all {
		p.indirect = short
	}
	for _, file := range files {
		// These tests compile the whole module. For other files, run checks only the changed packages.
		if all || path.Ext(file) == ".md" {
			p.raise(house, full)
		}
		p.addOwner(file)
		p.addReaders(file)
	}
	return p
}

func (p *plan) raise(dir string, l level) { p.levels[dir] = max(p.levels[dir], l) }

// addOwner selects the package that contains a file.
func (p *plan) addOwner(file string) {
	dir, ext := path.Dir(file), path.Ext(file)
	testData := strings.Contains("/"+file, "/testdata/")
	switch {
	case file == "go.mod" || file == "go.sum":
		for dir := range p.module {
			p.raise(dir, short)
		}
	case !testData && strings.HasSuffix(file, "_test.go"):
		p.raise(dir, full)
	case !testData && (ext == ".go" || ext == ".s"):
		p.addCode(dir) // the package may be deleted, and still be imported
	case testData || ext != ".md":
		for dir != "." && p.module[dir] == nil {
			dir = path.Dir(dir)
		}
		p.raise(dir, full)
		if owner := p.module[dir]; owner != nil && owner.sharesTestData {
			p.addCode(dir)
		}
	}
}

// addReaders selects the packages that embed a file, or whose tests name it. It matches patterns,
// because a deleted file is in no list of files.
func (p *plan) addReaders(file string) {
	readers := full
	if path.Ext(file) == ".go" {
		readers = short // like importers
	}
	for dir, pkg := range p.module {
		for _, pattern := range pkg.EmbedPatterns {
			if matches(path.Join(dir, strings.TrimPrefix(pattern, "all:")), file) {
				p.addCode(dir)
			}
		}
		for _, pattern := range pkg.testInputs {
			switch {
			case !matches(pattern, file):
			case p.isInPackageBelow(pattern, file):
				p.raise(dir, p.indirect)
			default:
				p.raise(dir, readers)
			}
		}
	}
}

// isInPackageBelow reports whether a file belongs to a package below the folder. A test that walks
// such a tree is no closer to the change than an indirect importer.
func (p *plan) isInPackageBelow(folder, file string) bool {
	for dir := path.Dir(file); strings.HasPrefix(dir, folder+"/"); dir = path.Dir(dir) {
		if p.module[dir] != nil {
			return true
		}
	}
	return false
}

// addCode selects a package whose compiled code has changed, and its importers.
func (p *plan) addCode(dir string) {
	p.raise(dir, full)
	p.addImporters(dir, full)
}

// addImporters selects the importers of a package that is tested at level l.
func (p *plan) addImporters(dir string, l level) {
	// Each import lowers the level, except from a package that has no tests to run at it.
	if pkg := p.module[dir]; pkg == nil || len(pkg.testFiles()) > 0 {
		l = max(l-1, p.indirect)
	}
	if p.exported[dir] >= l {
		return
	}
	p.exported[dir] = l
	importPath := path.Join(modpath.Path, dir)
	for importer, pkg := range p.module {
		if slices.Contains(pkg.Imports, importPath) {
			p.raise(importer, l)
			p.addImporters(importer, l)
		} else if slices.Contains(pkg.TestImports, importPath) || slices.Contains(pkg.XTestImports, importPath) {
			p.raise(importer, l)
		}
	}
}

// packages returns the existing packages of a level in order, as arguments of the go command.
func (p *plan) packages(l level) []string {
	var dirs []string
	for dir := range p.module {
		if p.levels[dir] == l {
			dirs = append(dirs, "./"+dir)
		}
	}
	slices.Sort(dirs)
	return dirs
}

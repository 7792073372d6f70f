package house

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/source"
)

var (
	links   = regexp.MustCompile(`(?:\]\(|src=")([^)"#:]+)(?:#[^)"]*)?[)"]`)
	anchors = regexp.MustCompile(`\]\(([^)#:]+\.md)?#([^)]+)\)`)
	codes   = regexp.MustCompile("`([a-z][a-zA-Z0-9_./-]*\\.go):([A-Za-z.]+)`")
	paths   = regexp.MustCompile("`([a-z][a-zA-Z0-9_-]*(?:/[a-zA-Z0-9_.*-]+)+/?)`")
	tests   = regexp.MustCompile("`(Test[A-Z][A-Za-z]*)`")
	mutants = regexp.MustCompile(`\bM[0-9]{2}\b`)
)

// TestDocuments checks that everything that a Markdown file names exists: the files, folders and
// headings that it links to, code written as `file.go:Symbol` or `file.go:Type.Method`, tests and
// mutants.
func TestDocuments(t *testing.T) {
	soak.Slow(t)
	root, err := source.Root()
	if err != nil {
		t.Fatal(err)
	}
	files := markdownFiles(t, root)
	for _, name := range []string{"README.md", "docs/README.md", "docs/decisions/simulation.md", "db/README.md"} {
		if !slices.Contains(files, name) {
			t.Errorf("%s is not among the %d files that are checked", name, len(files))
		}
	}
	all := declaredTests(t, root)
	for _, rel := range files {
		name := filepath.Join(root, rel)
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range documentProblems(root, name, string(text), all) {
			t.Errorf("%s %s", rel, p)
		}
	}
}

// markdownFiles returns the paths of the module's Markdown files relative to root, except for those
// in test data, hidden folders, output folders and installed npm packages.
func markdownFiles(t *testing.T, root string) []string {
	t.Helper()
	var files []string
	err := fs.WalkDir(os.DirFS(root), ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || path == "." {
			return err
		}
		name := e.Name()
		if e.IsDir() && (name[0] == '.' || name == "testdata" || name == "simulate-out" || name == "node_modules") {
			return fs.SkipDir
		}
		if !e.IsDir() && strings.HasSuffix(name, ".md") {
			files = append(files, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// TestDocumentProblems checks that each kind of broken reference is reported, and no valid one.
func TestDocumentProblems(t *testing.T) {
	root, err := source.Root()
	if err != nil {
		t.Fatal(err)
	}
	here := filepath.Join(root, "x.md")
	text := "[a](no/such.md) [b](cmd/simulate) `internal/tools/house/sizes.go:tooLong` `internal/tools/house/sizes.go:nobody` " +
		"`internal/nowhere/x` `internal/tools/house/` `TestHouse` `TestNobody` `internal/tools/house/imports.go:importRule.binds` M99 " +
		"[c](ARCHITECTURE.md#fault-model) [d](ARCHITECTURE.md#no-such) [e](#the--v-flag) [f](#gone)\n## The `-v` flag\n"
	got := strings.Join(documentProblems(root, here, text, declaredTests(t, root)), "\n")
	want := "links to no/such.md, which is not there\n" +
		"links to ARCHITECTURE.md#no-such, which is no heading\nlinks to #gone, which is no heading\n" +
		"names nobody, which internal/tools/house/sizes.go does not declare\n" +
		"names internal/nowhere/x, which is not there\nnames TestNobody, which is no test\nnames the mutant M99, which has no patch"
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// documentProblems returns the broken references in text, the contents of the file name.
func documentProblems(root, name, text string, tested map[string]bool) []string {
	var out []string
	missing := func(path string) bool {
		found, err := filepath.Glob(path)
		return err != nil || len(found) == 0
	}
	for _, m := range links.FindAllStringSubmatch(text, -1) {
		if missing(filepath.Join(filepath.Dir(name), m[1])) {
			out = append(out, fmt.Sprintf("links to %s, which is not there", m[1]))
		}
	}
	for _, m := range anchors.FindAllStringSubmatch(text, -1) {
		target := text
		if m[1] != "" {
			data, err := os.ReadFile(filepath.Join(filepath.Dir(name), m[1]))
			if err != nil {
				continue // reported above
			}
			target = string(data)
		}
		if !hasHeading(target, m[2]) {
			out = append(out, fmt.Sprintf("links to %s#%s, which is no heading", m[1], m[2]))
		}
	}
	for _, m := range codes.FindAllStringSubmatch(text, -1) {
		if !declares(filepath.Join(root, m[1]), m[2]) {
			out = append(out, fmt.Sprintf("names %s, which %s does not declare", m[2], m[1]))
		}
	}
	for _, m := range paths.FindAllStringSubmatch(text, -1) {
		top, _, _ := strings.Cut(m[1], "/")
		if top != "simulate-out" && !missing(filepath.Join(root, top)) && missing(filepath.Join(root, m[1])) {
			out = append(out, fmt.Sprintf("names %s, which is not there", m[1]))
		}
	}
	for _, m := range tests.FindAllStringSubmatch(text, -1) {
		if !tested[m[1]] {
			out = append(out, fmt.Sprintf("names %s, which is no test", m[1]))
		}
	}
	for _, m := range mutants.FindAllString(text, -1) {
		if missing(filepath.Join(root, "internal", "tools", "mutants", "patches", m+".patch")) {
			out = append(out, fmt.Sprintf("names the mutant %s, which has no patch", m))
		}
	}
	return out
}

var (
	headings    = regexp.MustCompile(`(?m)^#+ (.+)$`)
	punctuation = regexp.MustCompile(`[^\pL\pN _-]`)
)

// hasHeading reports whether a Markdown text has a heading to which GitHub gives this anchor.
func hasHeading(text, anchor string) bool {
	for _, m := range headings.FindAllStringSubmatch(text, -1) {
		words := punctuation.ReplaceAllString(strings.ToLower(m[1]), "")
		if strings.ReplaceAll(words, " ", "-") == anchor {
			return true
		}
	}
	return false
}

// declares reports whether a file declares a name at its top level, or a method as
// Type.Method.
func declares(file, symbol string) bool {
	f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
	if err != nil {
		return false
	}
	for _, d := range f.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			name := d.Name.Name
			if d.Recv != nil {
				recv := d.Recv.List[0].Type
				if star, ok := recv.(*ast.StarExpr); ok {
					recv = star.X
				}
				if id, ok := recv.(*ast.Ident); ok {
					name = id.Name + "." + name
				}
			}
			if name == symbol {
				return true
			}
		case *ast.GenDecl:
			for _, s := range d.Specs {
				switch s := s.(type) {
				case *ast.TypeSpec:
					if s.Name.Name == symbol {
						return true
					}
				case *ast.ValueSpec:
					for _, n := range s.Names {
						if n.Name == symbol {
							return true
						}
					}
				}
			}
		}
	}
	return false
}

// declaredTests are the names of all tests of the module.
func declaredTests(t *testing.T, root string) map[string]bool {
	t.Helper()
	found := map[string]bool{}
	decl := regexp.MustCompile(`(?m)^func (Test[A-Z][A-Za-z]*)\(`)
	err := filepath.WalkDir(root, func(path string, e os.DirEntry, err error) error {
		if err != nil || e.IsDir() && path != root && (e.Name()[0] == '.' || e.Name() == "simulate-out") {
			if err == nil {
				err = filepath.SkipDir
			}
			return err
		}
		if strings.HasSuffix(path, "_test.go") {
			text, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			for _, m := range decl.FindAllStringSubmatch(string(text), -1) {
				found[m[1]] = true
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

package build

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/build/constraint"
	"go/token"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/simtest/internal/guest"
)

// insertion replaces length bytes at an offset of a file. None adds a line before the file's end.
type insertion struct {
	offset, length int
	text           string
}

// rewrittenFiles returns the changes with which the go command compiles the current selection, although
// it selects files for WASI: nil for a file to leave out, and the text of one to add or replace.
func (u *unit) rewrittenFiles() map[string][]byte {
	files, chosen := map[string][]byte{}, u.current().files
	for _, f := range u.wasi.without(chosen) {
		files[f.name] = nil
	}
	reports := u.substituteReports()
	for _, f := range chosen {
		changes := append(linuxAsGOOS(f), reports[f]...)
		if !u.wasi.has(f) {
			files[u.unconstrainedName(f.name)] = unconstrained(u.rewrite(f, changes))
		} else if len(changes) > 0 {
			files[f.name] = []byte(u.rewrite(f, changes))
		}
	}
	return files
}

// rewrite returns the changed text of a file. Stacks, coverage and errors still name the user's file.
func (u *unit) rewrite(f *goFile, changes []insertion) string {
	s, text := f.syntax(), string(f.text)
	if !s.Package.IsValid() {
		return text
	}
	start := s.offset(s.Package)
	directive := fmt.Sprintf("/*line %s:%d:1*/", filepath.Join(u.dir, f.name), 1+strings.Count(text[:start], "\n"))
	return insert(text, append(changes, insertion{offset: start, text: directive}))
}

// insert returns a text with the changes applied.
func insert(text string, changes []insertion) string {
	slices.SortStableFunc(changes, func(a, b insertion) int { return cmp.Or(a.offset-b.offset, a.length-b.length) })
	var result strings.Builder
	copied := 0
	for _, change := range changes {
		result.WriteString(text[copied:change.offset] + change.text)
		copied = change.offset + change.length
	}
	return result.String() + text[copied:]
}

// linuxAsGOOS replaces runtime.GOOS by a constant of the overlay. The real one cannot change, since
// the standard library depends on it.
func linuxAsGOOS(f *goFile) (changes []insertion) {
	const goos = "GOOS"
	if !f.mayContain(goos) {
		return nil
	}
	runtime := f.qualifiers("runtime")
	fields := map[ast.Node]bool{} // they may have the same name as a constant that is imported with a dot
	for n := range ast.Preorder(f.syntax().File) {
		matches := false
		switch n := n.(type) {
		case *ast.SelectorExpr:
			fields[n.Sel] = true
			matches = selected(n, runtime) == goos
		case *ast.KeyValueExpr:
			fields[n.Key] = true
		case *ast.Field:
			for _, name := range n.Names {
				fields[name] = true
			}
		case *ast.Ident:
			matches = n.Name == goos && !fields[n] && slices.Contains(runtime, ".")
		}
		if matches {
			changes = append(changes, insertion{f.syntax().offset(n.End()) - len(goos), len(goos), "SimOS"})
		}
	}
	return changes
}

// substituteReports returns the changes with which the program reports that its portable code runs.
//
// The report is made by each function of that code, and by each that uses its constants or variables.
// A difference that no function shows is reported when the package is initialized.
func (u *unit) substituteReports() map[*goFile][]insertion {
	chosen, text := u.current(), u.difference()
	added := chosen.files.without(u.deployed)
	onlyOmitsTests := u.tests && len(added) == 0
	if text == "" || len(chosen.files) == 0 || onlyOmitsTests {
		return nil
	}
	values := valuesOf(added)
	functions := map[*goFile][]*ast.FuncDecl{}
	atStart := u.deployed.without(chosen.files).declares("init") || slices.ContainsFunc(values, ast.IsExported)
	for _, f := range chosen.files {
		if !added.has(f) && !slices.ContainsFunc(values, f.mayContain) {
			continue
		}
		for _, decl := range f.syntax().Decls {
			names := identifiers(decl)
			usesValue := !added.has(f) && slices.ContainsFunc(values, func(name string) bool { return names[name] > 0 })
			if function, ok := decl.(*ast.FuncDecl); !ok {
				atStart = atStart || usesValue
			} else if function.Body != nil && (added.has(f) || usesValue) {
				functions[f] = append(functions[f], function)
			}
		}
	}
	// Nearly all assembly has an initializer that asks for the processor's features.
	atStart = atStart && chosen.kind != guest.SubstituteComputes || len(functions) == 0 && len(added) > 0
	reports := map[*goFile][]insertion{}
	for i, f := range chosen.files {
		initializes := atStart && i == 0
		if functions[f] == nil && !initializes || !f.syntax().Package.IsValid() {
			continue
		}
		s, declarations := f.syntax(), "\n"
		// A variable reports only once, and the host needs the name of each function that has run.
		newVariable := func() string {
			// The tests of a package are another unit, whose names must differ.
			name := fmt.Sprintf("_simSubstitute%d_%d%t", i, len(reports[f]), u.tests)
			declarations += fmt.Sprintf("var %s = _simRuntime.SimSubstitute{Text: %q, Kind: %d}\n", name, text, chosen.kind)
			return name
		}
		for _, function := range functions[f] {
			reports[f] = append(reports[f], insertion{offset: s.offset(function.Body.Lbrace) + 1, text: newVariable() + ".Run();"})
		}
		if initializes {
			variable := newVariable()
			declarations += "var _ = " + variable + ".Run()\n"
		}
		reports[f] = append(reports[f],
			insertion{offset: s.offset(s.Name.End()), text: `; import _simRuntime "runtime"`},
			insertion{offset: len(f.text), text: declarations})
	}
	return reports
}

// valuesOf returns the names of the files' constants and variables.
func valuesOf(files fileSet) (names []string) {
	for _, f := range files {
		for name, keyword := range f.syntax().declared {
			if keyword == token.CONST || keyword == token.VAR {
				names = append(names, name)
			}
		}
	}
	return names
}

// unconstrainedName returns an unused file name that implies no platform. The go command reads one from
// the end of a name, or from before its first dot.
func (u *unit) unconstrainedName(name string) string {
	stem := strings.TrimSuffix(strings.TrimSuffix(name, ".go"), "_test")
	suffix := "_sim" + name[len(stem):]
	stem = strings.ReplaceAll(stem, ".", "_")
	for slices.Contains(u.all.names(), stem+suffix) {
		stem += "_"
	}
	return stem + suffix
}

// unconstrained returns a file without its build constraints, except for the version of the language
// that they ask for. Its lines keep their numbers.
func unconstrained(text string) []byte {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "package ") || strings.HasPrefix(line, "/*line ") {
			break
		}
		x, err := constraint.Parse(line)
		if err != nil {
			continue
		}
		lines[i] = ""
		if version := constraint.GoVersion(x); version != "" && constraint.IsGoBuild(line) {
			lines[i] = "//go:build " + version
		}
	}
	return []byte(strings.Join(lines, "\n"))
}

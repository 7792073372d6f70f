package gotest

import (
	"go/ast"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/host/source"
	"simulacrum/simtest/program"
	"simulacrum/simtest/run"
)

// packageSources holds what the source of a package says about its tests. A test is named by its
// function, and "" stands for all other code. The maps are only looked up.
type packageSources struct {
	literals map[string][]string // the tests that contain each string, by its quoted form
	groups   map[string]bool     // the tests that only start subtests
	started  map[string]bool     // in any seed so far
}

// readPackage scans the Go files in dir. It skips unreadable ones, which the build cannot have used.
func readPackage(dir string) *packageSources {
	s := &packageSources{groups: map[string]bool{}, literals: map[string][]string{}, started: map[string]bool{"": true}}
	positions := token.NewFileSet()
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) != ".go" {
			continue
		}
		if file, err := source.ParseGuestFile(positions, filepath.Join(dir, entry.Name()), nil); err == nil {
			for _, decl := range file.Decls {
				s.scan(entry.Name(), decl)
			}
		}
	}
	return s
}

// scan records the strings of one declaration, and whether it only starts subtests.
func (s *packageSources) scan(file string, decl ast.Decl) {
	isTestFile, test := strings.HasSuffix(file, "_test.go"), ""
	if f, ok := decl.(*ast.FuncDecl); ok && isTestFile && isTestFunction(f) {
		test = f.Name.Name
		s.groups[test] = onlyStartsSubtests(f)
	}
	for n := range ast.Preorder(decl) {
		if text, ok := literalText(n); ok {
			quoted := strconv.Quote(text)
			s.literals[quoted] = append(s.literals[quoted], test)
		}
	}
}

// onlyStartsSubtests reports whether a test uses its *testing.T only for Run and Parallel.
func onlyStartsSubtests(f *ast.FuncDecl) bool {
	t, only := firstParameter(f.Type), true
	if f.Body == nil {
		return false
	}
	ast.Inspect(f.Body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			return firstParameter(n.Type) != t // a subtest usually shadows the name
		case *ast.SelectorExpr:
			_, isName := n.X.(*ast.Ident)
			return !isName || n.Sel.Name != "Run" && n.Sel.Name != "Parallel"
		case *ast.Ident:
			only = only && n.Name != t
		}
		return true
	})
	return only
}

// firstParameter returns the name of a function's first parameter, or "".
func firstParameter(f *ast.FuncType) string {
	if len(f.Params.List) == 0 || len(f.Params.List[0].Names) == 0 {
		return ""
	}
	return f.Params.List[0].Names[0].Name
}

func isTestFunction(f *ast.FuncDecl) bool {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(f.Name.Name, prefix) }
	return f.Recv == nil && f.Name.Name != "TestMain" && slices.ContainsFunc([]string{"Test", "Fuzz"}, hasPrefix)
}

// literalText returns the value of a node, and reports whether it is a string literal.
func literalText(n ast.Node) (string, bool) {
	literal, ok := n.(*ast.BasicLit)
	if !ok || literal.Kind != token.STRING {
		return "", false
	}
	text, err := strconv.Unquote(literal.Value)
	return text, err == nil
}

// annotate records the tests of a run, and sets NoTests if they did nothing but start subtests that skipped.
func (s *packageSources) annotate(r *program.TestRun) {
	for _, test := range r.Completed {
		s.started[test] = true
	}
	for _, test := range r.Skipped {
		s.started[test.Name] = true
	}
	mayHaveChecked := func(test string) bool {
		isSubtest := func(skipped program.SkippedTest) bool { return strings.HasPrefix(skipped.Name, test+"/") }
		return !s.groups[test] || !slices.ContainsFunc(r.Skipped, isSubtest)
	}
	if exitOf(r) == run.ExitOK && len(r.Completed) > 0 && !slices.ContainsFunc(r.Completed, mayHaveChecked) {
		r.NoTests = true
	}
}

// onlyInExcludedTests reports whether a quoted message occurs in tests that no seed has started, and
// nowhere else in the package.
func (s *packageSources) onlyInExcludedTests(message string) bool {
	tests := s.literals[message]
	return len(tests) > 0 && !slices.ContainsFunc(tests, func(test string) bool { return s.started[test] })
}

package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"strings"
	"testing"

	"simulacrum/internal/modpath"
)

// Import implements types.Importer.
func (m module) Import(path string) (*types.Package, error) { return m[relative(path)], nil }

func (m module) add(t *testing.T, name, source string) module {
	t.Helper()
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, name+".go", "package "+name+"\n"+source, 0)
	if err == nil {
		m["./"+name], err = (&types.Config{Importer: m}).Check(modpath.Path+"/"+name, fset, []*ast.File{file}, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestUnexplained(t *testing.T) {
	const declarations = "type T struct{ N int }; func (T) M(t *T) {}; func (T) R() (n int) { return 0 }; type I interface{ A() }"
	const changes = "- ./a.T: changed from T to b.T\n- ./a.I: changed from I to b.I\n- ./a.F: changed from func(T) to func(T)\n"
	old := module{}.add(t, "a", declarations+"; func F(t T) {}")
	for _, c := range []struct{ from, to, want string }{
		{"", "", ""},
		{"(n int)", "int", ""},
		{"(n int)", "int64", "./a.T: R changed"},
		{"N int", "N, Added int", ""},
		{"N int", "N int64", `./a.T: N changed from "field int" to "field int64"`},
		{"N int", "N int; S []int", "./a.T: comparability"},
		{"(T) M", "(*T) M", "./a.T: receiver of M"},
		{"M(t *T)", "M(t T)", "./a.T: M changed"},
		{"A()", "A(); B()", "./a.I: method count"},
		{"F(renamed b.T)", "F(renamed *b.T)", "./a.F: type changed"},
	} {
		current := module{}.add(t, "b", strings.Replace(declarations, c.from, c.to, 1))
		current.add(t, "a", strings.Replace(`import "`+modpath.Path+`/b"; type T = b.T; type I = b.I; func F(renamed b.T) {}`, c.from, c.to, 1))
		got := unexplained(changes, old, current)
		if c.want == "" && len(got) > 0 || c.want != "" && (len(got) != 1 || !strings.Contains(got[0], c.want)) {
			t.Errorf("%q to %q: %q", c.from, c.to, got)
		}
	}
	if got := unexplained("- ./a.G: removed\n", old, old); len(got) != 1 {
		t.Errorf("a removal: %q", got)
	}
}

func TestBreakingChanges(t *testing.T) {
	old := module{}.add(t, "a", "func Kept() {}; func Removed() {}").add(t, "internal", "func Private() {}")
	current := module{}.add(t, "a", "func Kept() {}; func Added() {}").add(t, "internal", "")
	if got := breakingChanges(old, current); len(got) != 1 || got[0] != "- ./a.Removed: removed" {
		t.Errorf("got %q, want only the removal from the public package", got)
	}
}

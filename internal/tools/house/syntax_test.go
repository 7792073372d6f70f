package house

import (
	"fmt"
	"go/ast"
	"go/types"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/source"
)

// unreadSyntax maps the fields of the syntax tree that may stay unread to the reason.
var unreadSyntax = map[string]string{
	"AlterPrimaryKey.Sharded": "Buckets implies it",
	"CreateStats.Options":     "the parser gives a notice",
	"CreateView.Text":         "the source of Query",
	"FuncRef.RowsFrom":        "Funcs has the same meaning with and without it",
	"FuncRef.Lateral":         "functions in FROM are always lateral",
	"IndexDef.Options":        "the parser gives a notice",
	"Raw.Text":                "the clause is refused",
	"SelectCore.TableOnly":    "TABLE t is parsed as SELECT * FROM t",
	"SetLogged.Logged":        "the parser gives a notice for UNLOGGED",
	"SetOptions.Options":      "the parser gives a notice",
	"SplitAt.All":             "the parser gives a notice",
	"SplitAt.Expires":         "the parser gives a notice",
}

// TestSyntaxTreeIsRead fails for a field that only the parser and the printer use: its clause would
// be accepted and silently ignored.
func TestSyntaxTreeIsRead(t *testing.T) {
	soak.Slow(t)
	set, read := load(t), map[string]bool{}
	var tree *types.Scope
	for _, p := range set.Packages {
		isTree := p.Rel() == "db/sql/tree"
		if isTree {
			tree = p.Types.Scope()
		}
		if !source.In(p.Rel(), "db/sql") || p.Rel() == "db/sql/parser" || p.Rel() == "db/sql/internal/build/testcat" || p.Rel() == "db/sql/memdb" {
			continue
		}
		for _, f := range p.Files {
			if !isTree || !strings.HasPrefix(filepath.Base(set.Fset.File(f.Pos()).Name()), "print") {
				noteReads(set, f, p.Info, read)
			}
		}
	}
	for _, typ := range tree.Names() {
		s, ok := tree.Lookup(typ).Type().Underlying().(*types.Struct)
		if !ok || !ast.IsExported(typ) {
			continue
		}
		for f := range s.Fields() {
			switch name := typ + "." + f.Name(); {
			case f.Embedded():
			case !read[declaration(set, f)] && unreadSyntax[name] == "":
				t.Errorf("tree.%s is never read: implement its clause, refuse it, or explain it in unreadSyntax", name)
			case read[declaration(set, f)] && unreadSyntax[name] != "":
				t.Errorf("tree.%s is read: remove it from unreadSyntax", name)
			}
		}
	}
}

// noteReads adds the fields that a file selects, other than to assign to them or to print a tree.
func noteReads(set *source.Set, f *ast.File, info *types.Info, read map[string]bool) {
	assigned := map[ast.Expr]bool{}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			return !strings.Contains(info.Defs[n.Name].String(), "tree.printer")
		case *ast.AssignStmt:
			for _, x := range n.Lhs {
				assigned[x] = true
			}
		case *ast.SelectorExpr:
			if o := info.Uses[n.Sel]; o != nil && o.Pkg() != nil && o.Pkg().Name() == "tree" && !assigned[n] {
				read[declaration(set, o)] = true
			}
		}
		return true
	})
}

// declaration identifies an object of a package. Importers have copies of it, from export data.
func declaration(set *source.Set, o types.Object) string {
	at := set.Fset.Position(o.Pos())
	return fmt.Sprint(filepath.Base(at.Filename), at.Line, o.Name())
}

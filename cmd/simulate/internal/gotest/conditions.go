package gotest

import (
	"go/ast"
	"go/token"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"

	"simulacrum/internal/host/source"
	"simulacrum/simtest/program"
)

const guestOS, guestArch = "linux", "wasm"

// conditions describes the code that decides whether some lines are reached.
type conditions struct {
	literals map[string]bool // its strings
	// platform is set if it uses GOOS or GOARCH, and names the host's or the guest's. A comparison
	// with any other platform has the same result on both.
	platform bool
}

// variables returns those of the names that occur in the code.
func (c conditions) variables(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !c.literals[name] })
}

// definitions holds the expressions and function bodies that give names their values. It ignores
// scopes and types, which is precise enough for a note.
type definitions map[string][]ast.Node

func (d definitions) add(n ast.Node) {
	switch n := n.(type) {
	case *ast.FuncDecl:
		if n.Recv == nil && n.Body != nil && n.Type.Results != nil {
			d[n.Name.Name] = append(d[n.Name.Name], n.Body)
		}
	case *ast.GenDecl:
		for _, spec := range n.Specs {
			d.add(spec)
		}
	case *ast.ValueSpec:
		for _, name := range n.Names {
			d[name.Name] = append(d[name.Name], n)
		}
	case *ast.AssignStmt:
		for _, left := range n.Lhs {
			if name, ok := left.(*ast.Ident); ok {
				d[name.Name] = append(d[name.Name], n)
			}
		}
	}
	delete(d, "_")
}

// addAll adds the definitions within a function.
func (d definitions) addAll(function ast.Node) {
	for n := range ast.Preorder(function) {
		d.add(n)
	}
}

// sourceIndex holds the parsed packages in which tests have skipped themselves.
type sourceIndex struct {
	positions *token.FileSet
	files     map[string][]ast.Decl
	packages  map[string]definitions // by folder
}

func newSourceIndex() *sourceIndex {
	return &sourceIndex{token.NewFileSet(), map[string][]ast.Decl{}, map[string]definitions{}}
}

// load returns the package-level definitions of a folder. A file that cannot be read has none.
func (x *sourceIndex) load(dir string) definitions {
	if known := x.packages[dir]; known != nil {
		return known
	}
	global := definitions{}
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		name := filepath.Join(dir, e.Name())
		if filepath.Ext(name) != ".go" {
			continue
		}
		file, err := source.ParseGuestFile(x.positions, name, nil)
		if err != nil {
			continue
		}
		x.files[name] = file.Decls
		for _, decl := range file.Decls {
			global.add(decl)
			if f, ok := decl.(*ast.FuncDecl); ok && (f.Name.Name == "init" || f.Name.Name == "TestMain") {
				global.addAll(f)
			}
		}
	}
	x.packages[dir] = global
	return global
}

func (x *sourceIndex) contains(n ast.Node, line int) bool {
	return x.positions.Position(n.Pos()).Line <= line && line <= x.positions.Position(n.End()).Line
}

// conditionsOf examines the guards of each call on a stack, and the definitions that they use.
func (x *sourceIndex) conditionsOf(stack []program.SourceLine) conditions {
	literals, names := map[string]bool{}, map[string]bool{}
	for _, call := range stack {
		global := x.load(filepath.Dir(call.File))
		decls := x.files[call.File]
		i := slices.IndexFunc(decls, func(d ast.Decl) bool { return x.contains(d, call.Line) })
		if i < 0 {
			continue
		}
		local, followed := definitions{}, map[string]bool{}
		local.addAll(decls[i])
		for queue := x.guards(decls[i], call.Line); len(queue) > 0; queue = queue[1:] {
			for n := range ast.Preorder(queue[0]) {
				if name, ok := n.(*ast.Ident); ok && !followed[name.Name] {
					followed[name.Name], names[name.Name] = true, true
					queue = slices.Concat(queue, local[name.Name], global[name.Name])
				} else if literal, ok := n.(*ast.BasicLit); ok {
					text, _ := strconv.Unquote(literal.Value) // "" for a number
					literals[text] = true
				}
			}
		}
	}
	system := runtime.GOOS != guestOS && names["GOOS"] && (literals[guestOS] || literals[runtime.GOOS])
	processor := names["GOARCH"] && (literals[guestArch] || literals[runtime.GOARCH])
	return conditions{literals: literals, platform: system || processor}
}

// guards returns the arguments of the calls in a line, and the conditions of the branches that
// contain the line or return before it.
func (x *sourceIndex) guards(function ast.Node, line int) (guards []ast.Node) {
	add := func(expressions ...ast.Expr) {
		for _, e := range expressions {
			if _, isFunction := e.(*ast.FuncLit); e != nil && !isFunction {
				guards = append(guards, e)
			}
		}
	}
	ast.Inspect(function, func(n ast.Node) bool {
		if n == nil || x.positions.Position(n.Pos()).Line > line {
			return false
		}
		around := x.contains(n, line)
		switch n := n.(type) {
		case *ast.FuncLit:
			return around
		case *ast.CallExpr:
			if around {
				add(n.Args...)
			}
		case *ast.IfStmt:
			if around || returns(n) {
				add(n.Cond)
			}
		case *ast.SwitchStmt:
			if around || returns(n) {
				add(n.Tag)
				for _, clause := range n.Body.List {
					add(clause.(*ast.CaseClause).List...)
				}
			}
		}
		return true
	})
	return guards
}

// returns reports whether a statement contains a return statement.
func returns(statement ast.Stmt) bool {
	for n := range ast.Preorder(statement) {
		if _, ok := n.(*ast.ReturnStmt); ok {
			return true
		}
	}
	return false
}

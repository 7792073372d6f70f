package house

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/source"
)

// ownExits maps the files that may call os.Exit with a code of their own to the reason.
var ownExits = map[string]string{
	"cmd/simulate/internal/relaunch/exec_other.go": "it passes on the code of another simulate",
	"simtest/program/guard.go":                     "it ends a helper process, not the command",
	"simtest/watchdog/watchdog.go":                 "the simulation hangs, so nothing can return",
}

// exitCalls are the functions whose result a command may return, apart from other commands.
var exitCalls = []string{
	"Exit", "End", "Done", // of output.Console
	"bisectExit",                // translates their result for git bisect
	"ChildMain",                 // a process of a real node
	"run", "Help", "subcommand", // variables that hold commands
}

// TestOneWayOut fails for a command whose exit code does not come from run.Account.
func TestOneWayOut(t *testing.T) {
	soak.Slow(t)
	set := load(t)
	var files []*ast.File
	for _, p := range set.Packages {
		inCommand := source.In(p.Rel(), "cmd/simulate") || source.In(p.Rel(), "simtest") || source.In(p.Rel(), "internal/app")
		if inCommand && p.Rel() != "simtest/run" {
			files = append(files, p.Files...)
		}
	}
	for _, n := range otherWaysOut(files) {
		at, excused := set.Fset.Position(n.Pos()), false
		for file := range ownExits {
			excused = excused || strings.HasSuffix(strings.ReplaceAll(at.Filename, `\`, "/"), file)
		}
		if !excused {
			t.Errorf("%s: this exit code bypasses run.Account; add the results to one, and return Console.Exit, End or Done", at)
		}
	}
}

func TestOtherWaysOutAreFound(t *testing.T) {
	for body, want := range map[string]int{
		"func f(c *output.Console, args []string) int { return c.Done(nil) }":       0,
		"func f(c *output.Console, args []string) int { return 0 }":                 1,
		"func f(c *output.Console, args []string) int { return code(args) }":        1,
		"func f(c *output.Console, args []string) int { return c.End(0, nil) }":     1,
		"func f(c *output.Console) (int, error) { return 0, nil }":                  1,
		"func (s *sweep) f() (int, error) { return run.ExitOK, s.printProgress() }": 1,
		"func f() { os.Exit(0) }": 1,
	} {
		f, err := parser.ParseFile(token.NewFileSet(), "", "package p\n"+body, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(otherWaysOut([]*ast.File{f})); got != want {
			t.Errorf("%s: %d findings, want %d", body, got, want)
		}
	}
}

// otherWaysOut returns the places that pass by a constant, or end a command in an unknown way.
func otherWaysOut(files []*ast.File) (found []ast.Node) {
	var funcs []*ast.FuncDecl
	allowed := slices.Clone(exitCalls)
	for _, file := range files {
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && f.Body != nil {
				funcs = append(funcs, f)
				if isCommand(f) {
					allowed = append(allowed, f.Name.Name)
				}
			}
		}
	}
	for _, f := range funcs {
		var literalEnd token.Pos
		ast.Inspect(f.Body, func(n ast.Node) bool {
			wrong := false
			switch n := n.(type) {
			case *ast.FuncLit:
				literalEnd = max(literalEnd, n.End())
			case *ast.ReturnStmt:
				wrong = isConstantPass(n.Results, hasParameter(f, "*output.Console"))
				if isCommand(f) && n.Pos() > literalEnd {
					wrong = len(n.Results) == 0 || !slices.Contains(allowed, calledName(n.Results[0]))
				}
			case *ast.CallExpr:
				if types.ExprString(n.Fun) == "os.Exit" {
					wrong = !slices.Contains(allowed, calledName(n.Args[0]))
				} else if calledName(n) == "End" {
					wrong = isConstantPass(n.Args, true)
				}
			}
			if wrong {
				found = append(found, n)
			}
			return true
		})
	}
	return found
}

// isCommand reports whether a function turns a console or arguments into an exit code.
func isCommand(f *ast.FuncDecl) bool {
	returnsInt := f.Type.Results.NumFields() == 1 && types.ExprString(f.Type.Results.List[0].Type) == "int"
	return returnsInt && (hasParameter(f, "*output.Console") || hasParameter(f, "args []string"))
}

func hasParameter(f *ast.FuncDecl, text string) bool {
	return strings.Contains(types.ExprString(f.Type), text)
}

// isConstantPass reports whether values start with run.ExitOK, or are a code of 0 without an error.
func isConstantPass(values []ast.Expr, isCode bool) bool {
	var texts []string
	for _, v := range values {
		texts = append(texts, types.ExprString(v))
	}
	return slices.Index(texts, "run.ExitOK") == 0 || isCode && slices.Equal(texts, []string{"0", "nil"})
}

// calledName returns the name of the function or method that an expression calls, or "".
func calledName(e ast.Expr) string {
	call, ok := e.(*ast.CallExpr)
	if !ok {
		return ""
	}
	name := types.ExprString(call.Fun)
	return name[strings.LastIndex(name, ".")+1:]
}

package determinism

import (
	"go/ast"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/analysis"

	"simulacrum/internal/host/source"
)

var floats = &analysis.Analyzer{
	Name: "floats",
	Doc:  "forbid computations with floats whose last bits differ between processors",
	Run:  runFloats,
}

// approximated lists by package the functions and methods that are written in assembly for some
// processors, or contain products that the compiler may fuse with sums, or call such a function.
// Exact functions such as Sqrt, Floor, Mod, Ldexp and FMA are the same everywhere.
var approximated = map[string][]string{
	"math": strings.Fields(`Acos Acosh Asin Asinh Atan Atan2 Atanh Cbrt Cos Cosh Erf Erfc Erfcinv Erfinv Exp Exp2 Expm1
		Gamma Hypot J0 J1 Jn Lgamma Log Log10 Log1p Log2 Pow Sin Sincos Sinh Tan Tanh Y0 Y1 Yn`),
	"math/rand/v2": {"ExpFloat64", "NormFloat64", "NewZipf"},
}

// OnlyDraws reports whether a file of simulated code, named relative to the module, uses floats only
// to draw a picture. Their last bits cannot change a run or a verdict.
func OnlyDraws(file string) bool { return file == "checker/graph/svg.go" }

func runFloats(pass *analysis.Pass) (any, error) {
	inspect(pass, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.File:
			name := filepath.Base(pass.Fset.Position(n.Pos()).Filename)
			return !OnlyDraws(source.Rel(pass.Pkg.Path()) + "/" + name)
		case *ast.Ident:
			checkApproximated(pass, n)
		case *ast.BinaryExpr:
			if n.Op == token.ADD || n.Op == token.SUB {
				checkTerm(pass, n.X)
				checkTerm(pass, n.Y)
			}
		case *ast.AssignStmt:
			if n.Tok == token.ADD_ASSIGN || n.Tok == token.SUB_ASSIGN {
				checkTerm(pass, n.Rhs[0])
			}
		}
		return true
	})
	return nil, nil
}

// checkApproximated reports a name that refers to a function in approximated.
func checkApproximated(pass *analysis.Pass, name *ast.Ident) {
	fn, ok := pass.TypesInfo.Uses[name].(*types.Func)
	if !ok || fn.Pkg() == nil {
		return
	}
	if slices.Contains(approximated[fn.Pkg().Path()], fn.Name()) {
		pass.Reportf(name.Pos(), "%s.%s gives other bits on other processors; use integers, or basic operations with each product in float64()", fn.Pkg().Name(), fn.Name())
	}
}

// checkTerm reports a term of a sum that is a product of floats. The compiler also fuses a product
// that reaches a sum through a variable or an inlined call; internal/tools/fused finds those.
func checkTerm(pass *analysis.Pass, term ast.Expr) {
	value := pass.TypesInfo.Types[term]
	basic, ok := value.Type.Underlying().(*types.Basic)
	if !ok || basic.Info()&types.IsFloat == 0 || value.Value != nil {
		return
	}
	switch e := ast.Unparen(term).(type) {
	case *ast.UnaryExpr:
		checkTerm(pass, e.X)
	case *ast.BinaryExpr:
		if e.Op == token.MUL {
			pass.Reportf(e.Pos(), "arm64 adds this product without rounding it, and amd64 rounds it; write %s(%s)", basic, types.ExprString(e))
		}
	}
}

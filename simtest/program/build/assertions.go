package build

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/internal/host/source"
)

// assertPackage is the package of the Antithesis SDK that has the assertions.
const assertPackage = "github.com/antithesishq/antithesis-sdk-go/assert"

// assertionSection is the name of the custom section of a module that lists its assertions.
const assertionSection = "simulacrum.assertions"

// assertionCaveatSection is the name of the custom section that AssertionCaveats reads.
const assertionCaveatSection = "simulacrum.assertion-caveats"

// Assertion is an Always, Sometimes or Reachable assertion in a program's source. A running program reports
// only those that it evaluates, so one that is never reached would otherwise go unnoticed.
type Assertion struct {
	Message string
	Always  bool `json:",omitempty"` // Always or one of its variants
}

// appendAssertions records the assertions of the main package's module, and their caveats, in the compiled file.
func (c *compilation) appendAssertions(file string) error {
	if len(c.packages) == 0 {
		return nil
	}
	own := c.packages[len(c.packages)-1].Module.Path // go list prints dependencies first
	var calls []assertionCall
	seen := map[*unit]bool{} // go list repeats the package under test
	for _, p := range c.packages {
		if p.Module.Path != own || !slices.Contains(p.Imports, assertPackage) {
			continue
		}
		var files []*goFile
		for _, u := range c.units {
			if u.path != p.packagePath() || seen[u] {
				continue
			}
			seen[u] = true
			files = append(files, u.current().files...)
		}
		calls = append(calls, assertionCallsIn(files)...)
	}
	goals, caveats := classifyAssertions(calls)
	if err := appendSection(file, assertionCaveatSection, caveats); err != nil {
		return err
	}
	return appendSection(file, assertionSection, goals)
}

// assertionCall is a call of one of the SDK's assertion functions.
type assertionCall struct {
	function string
	place    string // file:line
	message  string
	computed bool // the message is not known before the run
}

// classifyAssertions returns the assertions that must be reached, and describes those that a run
// cannot check in full.
func classifyAssertions(calls []assertionCall) (goals []Assertion, caveats []string) {
	first := map[string]assertionCall{} // by message; looked up only
	for _, call := range calls {
		required := mustBeReached(call.function)
		if call.computed {
			if required {
				caveats = append(caveats, fmt.Sprintf("not checked whether the %s at %s is reached: make its message a constant of its package", call.function, call.place))
			}
			continue
		}
		if required {
			goals = append(goals, Assertion{call.message, strings.HasPrefix(call.function, "Always")})
		}
		if other, shared := first[call.message]; !shared {
			first[call.message] = call
		} else if required || mustBeReached(other.function) {
			caveats = append(caveats, fmt.Sprintf("the %s at %s and the %s at %s count as one assertion, so one can hide the other: give each its own message",
				other.function, other.place, call.function, call.place))
		}
	}
	return goals, caveats
}

// mustBeReached reports whether the SDK fails an assertion function that is never called.
func mustBeReached(function string) bool {
	return function == "Reachable" || strings.HasPrefix(function, "Sometimes") || strings.HasPrefix(function, "Always") && function != "AlwaysOrUnreachable"
}

// assertionCallsIn returns the assertions in the files of one package. An assertion in a helper that
// receives its message counts once for each call of the helper.
func assertionCallsIn(files []*goFile) (calls []assertionCall) {
	positions := token.NewFileSet()
	var trees []*ast.File
	for _, f := range files {
		tree, _ := source.ParseGuestFile(positions, f.name, append([]byte{}, f.text...)) // it has compiled
		trees = append(trees, tree)
	}
	// Without the imports there are errors, but the checker still evaluates the package's own constants.
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}}
	_, _ = (&types.Config{Error: func(error) {}}).Check("", positions, trees, info)
	helpers := indexHelpers(trees, info)
	for i, tree := range trees {
		qualifiers := files[i].qualifiers(assertPackage)
		for n := range ast.Preorder(tree) {
			call, ok := n.(*ast.CallExpr)
			if !ok || len(call.Args) < 2 {
				continue
			}
			function := selected(call.Fun, qualifiers)
			if !mustBeReached(function) && !strings.HasSuffix(function, "Unreachable") {
				continue
			}
			for _, e := range helpers.originsOf(call.Args[len(call.Args)-2], maxHelperDepth) { // the details come last
				at := positions.Position(e.Pos())
				message, known := constantString(e, info)
				calls = append(calls, assertionCall{function, fmt.Sprintf("%s:%d", filepath.Base(at.Filename), at.Line), message, !known})
			}
		}
	}
	return calls
}

// constantString returns the value of an expression, and reports whether it is a constant string.
func constantString(e ast.Expr, info *types.Info) (string, bool) {
	value := info.Types[e].Value
	if literal, ok := e.(*ast.BasicLit); ok { // an error can make the checker skip an expression
		value = constant.MakeFromLiteral(literal.Value, literal.Kind, 0)
	}
	if value == nil || value.Kind() != constant.String {
		return "", false
	}
	return constant.StringVal(value), true
}

// AssertionCaveats describes the assertions of a module that share a message or compute theirs.
func AssertionCaveats(module []byte) []string {
	return readSection[string](module, assertionCaveatSection)
}

// Assertions returns the assertions that Build recorded in a module.
func Assertions(module []byte) []Assertion { return readSection[Assertion](module, assertionSection) }

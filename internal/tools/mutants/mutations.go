package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// mutation is a small change to one function.
type mutation struct {
	function    string
	description string
	from, to    int // byte offsets of the replaced text
	// variants are the possible replacements, the most readable first. The first that compiles is
	// used: deleting a statement can leave a variable or an import unused.
	variants []variant
}

// variant is the text of a mutation, without and with the call that reports its execution.
type variant struct{ plain, instrumented string }

// reached is the call that reports the execution of a mutation. It returns true.
const reached = "mutantswitch.Reached()"

func statementVariant(text string) variant { return variant{text, reached + "; " + text} }

func conditionVariant(text string) variant {
	return variant{text, "(" + reached + " && (" + text + "))"}
}

// mutator collects the mutations of one file.
type mutator struct {
	text     string
	file     *ast.File
	info     *types.Info
	function string
	found    []mutation
}

// mutationsOf returns all mutations of a type-checked file, in the order of the source.
func mutationsOf(text string, file *ast.File, info *types.Info) []mutation {
	m := &mutator{text: text, file: file, info: info}
	for _, decl := range file.Decls {
		f, ok := decl.(*ast.FuncDecl)
		hasBody := ok && f.Body != nil
		if hasBody && !isIgnoredFunction(f.Name.Name) && !recovers(f) {
			m.function = m.functionName(f)
			ast.PreorderStack(f.Body, nil, m.visit)
		}
	}
	return m.found
}

// functionName returns the name of a function, or "Type.Method".
func (m *mutator) functionName(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return f.Name.Name
	}
	return strings.TrimPrefix(m.source(f.Recv.List[0].Type), "*") + "." + f.Name.Name
}

func (m *mutator) offset(p token.Pos) int { return int(p - m.file.FileStart) }

func (m *mutator) source(n ast.Node) string { return m.text[m.offset(n.Pos()):m.offset(n.End())] }

// sourceWith returns the text of n with the part from..to replaced.
func (m *mutator) sourceWith(n ast.Node, from, to token.Pos, replacement string) string {
	return m.text[m.offset(n.Pos()):m.offset(from)] + replacement + m.text[m.offset(to):m.offset(n.End())]
}

func (m *mutator) add(n ast.Node, description string, variants ...variant) {
	m.found = append(m.found, mutation{m.function, description, m.offset(n.Pos()), m.offset(n.End()), variants})
}

func (m *mutator) visit(n ast.Node, stack []ast.Node) bool {
	if isIgnored(n) {
		return false
	}
	if len(stack) == 0 {
		return true
	}
	if s, ok := n.(ast.Stmt); ok && slices.Contains(statementsOf(stack[len(stack)-1]), s) {
		m.deleteStatement(s)
		m.dropReturnedError(s, stack)
	}
	if e, ok := n.(ast.Expr); ok && m.isVariableBool(e) {
		switch {
		case m.isErrorCheck(e):
			m.dropCheckedError(e.(*ast.BinaryExpr))
		case isCondition(e, stack):
			m.negate(e)
			m.changeBound(e)
		default:
			m.changeBound(e)
			m.changeEquality(e)
		}
	}
	return true
}

// statementsOf returns the statements of a block or a case.
func statementsOf(n ast.Node) []ast.Stmt {
	switch n := n.(type) {
	case *ast.BlockStmt:
		return n.List
	case *ast.CaseClause:
		return n.Body
	}
	return nil
}

// isCondition reports whether e is the whole condition of an if, or of a case in a switch without
// a tag. stack holds the ancestors of e.
func isCondition(e ast.Expr, stack []ast.Node) bool {
	switch parent := stack[len(stack)-1].(type) {
	case *ast.IfStmt:
		return parent.Cond == e
	case *ast.CaseClause:
		s, ok := stack[len(stack)-3].(*ast.SwitchStmt)
		return ok && s.Tag == nil
	}
	return false
}

func (m *mutator) isVariableBool(e ast.Expr) bool {
	t := m.info.Types[e]
	return t.IsValue() && t.Value == nil && types.Default(t.Type) == types.Typ[types.Bool]
}

func (m *mutator) isError(e ast.Expr) bool {
	t := m.info.TypeOf(e)
	return t != nil && !m.info.Types[e].IsNil() && types.Implements(t, types.Universe.Lookup("error").Type().Underlying().(*types.Interface))
}

// isErrorCheck reports whether e compares an error with nil.
func (m *mutator) isErrorCheck(e ast.Expr) bool {
	b, ok := e.(*ast.BinaryExpr)
	return ok && m.info.Types[b.Y].IsNil() && m.isError(b.X)
}

func (m *mutator) deleteStatement(s ast.Stmt) {
	switch s := s.(type) {
	case *ast.ExprStmt, *ast.IncDecStmt, *ast.DeferStmt:
	case *ast.AssignStmt:
		if s.Tok == token.DEFINE {
			return
		}
	case *ast.BranchStmt:
		if s.Tok != token.BREAK && s.Tok != token.CONTINUE {
			return
		}
	case *ast.ReturnStmt:
		if len(s.Results) > 0 {
			return
		}
	default:
		return
	}
	m.add(s, "delete a statement", statementVariant(""), statementVariant("if false { "+m.source(s)+" }"))
}

func (m *mutator) negate(e ast.Expr) {
	negated := "!" + m.source(e)
	switch e := e.(type) {
	case *ast.UnaryExpr:
		negated = m.source(e.X)
	case *ast.BinaryExpr:
		negated = "!(" + m.source(e) + ")"
	}
	m.add(e, "negate a condition", conditionVariant(negated))
}

// otherBound maps an ordering to the one that differs from it only for equal operands.
var otherBound = map[string]string{"<": "<=", "<=": "<", ">": ">=", ">=": ">", "Less": "LessEq", "LessEq": "Less"}

func (m *mutator) changeBound(e ast.Expr) {
	switch x := e.(type) {
	case *ast.BinaryExpr:
		m.replaceOperator(e, x.OpPos, x.Op.String(), otherBound[x.Op.String()])
	case *ast.CallExpr:
		if method, ok := x.Fun.(*ast.SelectorExpr); ok {
			m.replaceOperator(e, method.Sel.Pos(), method.Sel.Name, otherBound[method.Sel.Name])
		}
	}
}

func (m *mutator) changeEquality(e ast.Expr) {
	if x, ok := e.(*ast.BinaryExpr); ok {
		m.replaceOperator(e, x.OpPos, x.Op.String(), map[token.Token]string{token.EQL: "!=", token.NEQ: "=="}[x.Op])
	}
}

func (m *mutator) replaceOperator(e ast.Expr, at token.Pos, old, replacement string) {
	if replacement != "" {
		m.add(e, "change "+old+" to "+replacement, conditionVariant(m.sourceWith(e, at, at+token.Pos(len(old)), replacement)))
	}
}

// dropCheckedError makes a comparison with nil behave as if there were no error. The mutation
// counts as executed only when there is one.
func (m *mutator) dropCheckedError(e *ast.BinaryExpr) {
	check := m.source(e)
	constant, op, report := "false", " && ", "!"+reached
	if e.Op == token.EQL {
		constant, op, report = "true", " || ", reached
	}
	// The check itself stays, since its operand may be a call with effects.
	m.add(e, "ignore an error", variant{"(" + check + op + constant + ")", "(" + check + op + report + ")"})
}

// dropReturnedError returns nil instead of an error. It skips a return directly below a check of
// an error, which dropCheckedError covers.
func (m *mutator) dropReturnedError(s ast.Stmt, stack []ast.Node) {
	ret, ok := s.(*ast.ReturnStmt)
	if !ok || len(ret.Results) == 0 {
		return
	}
	if len(stack) > 1 {
		if check, ok := stack[len(stack)-2].(*ast.IfStmt); ok && m.isErrorCheck(check.Cond) {
			return
		}
	}
	if last := ret.Results[len(ret.Results)-1]; m.isError(last) {
		if call, ok := last.(*ast.CallExpr); !ok || isErrorConstructor(call) {
			m.add(s, "return no error", statementVariant(m.sourceWith(s, last.Pos(), last.End(), "nil")))
		}
	}
}

func isErrorConstructor(call *ast.CallExpr) bool {
	return strings.Contains(strings.ToLower(types.ExprString(call.Fun)), "error")
}

// isIgnoredFunction reports whether a function only formats, reports or lists declarations.
func isIgnoredFunction(name string) bool {
	return slices.Contains([]string{"String", "GoString", "Error", "Format", "Probes", "Knobs", "init"}, name) || isProbeName(name)
}

// recovers reports whether a function calls recover directly. That call would return nil in the
// function literal that a switched build puts around a mutated body.
func recovers(f *ast.FuncDecl) (found bool) {
	ast.Inspect(f.Body, func(n ast.Node) bool {
		call, isCall := n.(*ast.CallExpr)
		found = found || isCall && types.ExprString(call.Fun) == "recover"
		_, isLiteral := n.(*ast.FuncLit)
		return !isLiteral
	})
	return found
}

func isProbeName(name string) bool {
	return strings.HasPrefix(name, "probe") || name == "Probe"
}

// isIgnored reports whether n cannot affect the results of correct code: it only fires probes,
// logs, charges work, counts metrics or asserts, or it is a branch around such statements.
func isIgnored(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.CallExpr:
		name := types.ExprString(n.Fun)
		name = name[strings.LastIndex(name, ".")+1:]
		return isProbeName(name) || slices.Contains([]string{"Log", "Logf", "Remark", "Charge", "panic"}, name)
	case *ast.ExprStmt:
		return isIgnored(n.X)
	case *ast.DeferStmt:
		return isIgnored(n.Call)
	case *ast.IncDecStmt:
		return isMetric(n.X)
	case *ast.AssignStmt:
		return !slices.ContainsFunc(n.Lhs, func(e ast.Expr) bool { return !isMetric(e) })
	case *ast.IfStmt:
		return isIgnored(n.Body) && (n.Else == nil || isIgnored(n.Else))
	case *ast.SwitchStmt:
		return !slices.ContainsFunc(n.Body.List, func(c ast.Stmt) bool { return !allIgnored(statementsOf(c)) })
	case *ast.BlockStmt:
		return allIgnored(n.List)
	}
	return false
}

func allIgnored(list []ast.Stmt) bool {
	return !slices.ContainsFunc(list, func(s ast.Stmt) bool { return !isIgnored(s) })
}

func isMetric(e ast.Expr) bool { return strings.Contains(types.ExprString(e), ".metrics.") }

package decision

import (
	"go/ast"
	"go/token"
	"slices"
)

// branches holds where control continues after each value of a condition.
type branches struct{ ifTrue, ifFalse token.Pos }

// branchesOf returns the branches of an if statement at s. Without an else, the next statement
// stands for the false branch, which is exact if the body ends with a return.
func branchesOf(n *ast.IfStmt, s site) branches {
	b := branches{startOf(n.Body.List, s.Pos()), s.next}
	switch branch := n.Else.(type) {
	case *ast.BlockStmt:
		b.ifFalse = startOf(branch.List, s.next)
	case *ast.IfStmt:
		b.ifFalse = branch.Pos()
	}
	return b
}

// hasValue returns the decision that a condition, or an operand of it, has a value.
func (c comparison) hasValue(e ast.Expr, value bool, b branches) Decision {
	m := mark{start: c.own.offset(e.Pos()), end: c.own.offset(e.End()), value: value}
	if value {
		return c.decision(Condition, e.Pos(), c.own.code(e), b.ifTrue, m)
	}
	text := "!(" + c.own.code(ast.Unparen(e)) + ")"
	if negated := negatedOperand(e); negated != nil {
		text = c.own.code(negated)
	}
	return c.decision(Condition, e.Pos(), text, b.ifFalse, m)
}

func (c comparison) haveValue(operands []ast.Expr, value bool, b branches) (found []Decision) {
	for _, e := range operands {
		found = append(found, c.hasValue(e, value, b))
	}
	return found
}

// condition returns the decisions of a condition that may have changed.
func (c comparison) condition(own, other ast.Expr, b branches) []Decision {
	if c.equal(ast.Unparen(own), ast.Unparen(other)) {
		return nil
	}
	if found := c.related(own, other, b); found != nil {
		return found
	}
	return []Decision{c.hasValue(own, true, b)}
}

// related returns the decisions of a changed condition, or nil if its syntax does not show for
// which value the two versions differ.
func (c comparison) related(own, other ast.Expr, b branches) []Decision {
	if value, isConstant := constantValue(other); isConstant {
		return []Decision{c.hasValue(own, !value, b)}
	}
	if x, y := negatedOperand(own), negatedOperand(other); x != nil && y != nil {
		return c.related(x, y, branches{b.ifFalse, b.ifTrue})
	}
	for _, op := range []token.Token{token.LAND, token.LOR} {
		// One operand with this value determines the result.
		decisive := op == token.LOR
		ownOperands, otherOperands := operandsOf(own, op), operandsOf(other, op)
		extra := c.extraOperands(ownOperands, otherOperands)
		lacking := comparison{own: c.other, other: c.own}.extraOperands(otherOperands, ownOperands)
		switch {
		case len(extra) == len(ownOperands):
			continue
		case len(lacking) == 0:
			return c.haveValue(extra, decisive, b)
		case len(extra) == 0:
			return []Decision{c.hasValue(own, !decisive, b)}
		case len(extra) == 1 && len(lacking) == 1:
			if found := c.related(extra[0], lacking[0], b); found != nil {
				return found
			}
		}
		if op == token.LOR {
			return c.haveValue(extra, true, b)
		}
	}
	return nil
}

// extraOperands returns the expressions that the other list does not contain.
func (c comparison) extraOperands(own, other []ast.Expr) []ast.Expr {
	return slices.DeleteFunc(slices.Clone(own), func(e ast.Expr) bool {
		return slices.ContainsFunc(other, func(o ast.Expr) bool { return c.equal(e, o) })
	})
}

// operandsOf returns the operands of a chain of && or ||. Any other expression is its only operand.
func operandsOf(e ast.Expr, op token.Token) []ast.Expr {
	e = ast.Unparen(e)
	if chain, ok := e.(*ast.BinaryExpr); ok && chain.Op == op {
		return append(operandsOf(chain.X, op), operandsOf(chain.Y, op)...)
	}
	return []ast.Expr{e}
}

// negatedOperand returns x for !x, and otherwise nil.
func negatedOperand(e ast.Expr) ast.Expr {
	if not, ok := ast.Unparen(e).(*ast.UnaryExpr); ok && not.Op == token.NOT {
		return not.X
	}
	return nil
}

// constantValue recognizes true and false, and the forms with which a patch disables a condition,
// such as "false && x".
func constantValue(e ast.Expr) (value, isConstant bool) {
	contains := func(op token.Token, name string) bool {
		return slices.ContainsFunc(operandsOf(e, op), func(operand ast.Expr) bool { return isName(operand, name) })
	}
	isTrue := contains(token.LOR, "true")
	return isTrue, isTrue || contains(token.LAND, "false")
}

// hasBooleanOperator reports whether an expression is a comparison or a logical operation.
func hasBooleanOperator(e ast.Expr) bool {
	binary, ok := ast.Unparen(e).(*ast.BinaryExpr)
	if !ok {
		return negatedOperand(e) != nil
	}
	return binary.Op.Precedence() <= token.EQL.Precedence()
}

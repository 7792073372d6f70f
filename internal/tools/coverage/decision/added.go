package decision

import (
	"go/ast"
	"go/token"
	"slices"
	"strings"
)

// added returns the decisions of consecutive statements that the other version lacks: one for each
// branch, and one for each sequence of plain statements.
func (c comparison) added(sites []site) (found []Decision) {
	covered := false // whether an earlier decision stands for the next plain statement
	for _, s := range sites {
		if inner := c.addedBranches(s.Stmt, s); len(inner) > 0 {
			found = append(found, inner...)
			covered = false
			continue
		}
		if !covered && !isDefinition(s.Stmt) {
			found = append(found, c.executes(s))
			covered = true
		}
		found = append(found, c.literals(s.Stmt, nil)...)
	}
	if len(found) == 0 && len(sites) > 0 {
		found = append(found, c.executes(sites[0]))
	}
	return found
}

// addedBranches returns the decisions in the branches of a new statement, or nil if it is a plain one.
func (c comparison) addedBranches(stmt ast.Stmt, s site) (found []Decision) {
	var cases []ast.Stmt
	switch n := stmt.(type) {
	case *ast.LabeledStmt:
		return c.addedBranches(n.Stmt, s)
	case *ast.BlockStmt:
		return c.added(sitesOf(n.List))
	case *ast.ForStmt:
		return c.added(sitesOf(n.Body.List))
	case *ast.RangeStmt:
		return c.added(sitesOf(n.Body.List))
	case *ast.IfStmt:
		if !isErrorCheck(n) {
			return c.addedIf(n, s)
		}
	case *ast.SwitchStmt:
		cases = n.Body.List
	case *ast.TypeSwitchStmt:
		cases = n.Body.List
	}
	for _, clause := range cases {
		found = append(found, c.addedCase(clause.(*ast.CaseClause))...)
	}
	return found
}

func (c comparison) addedIf(n *ast.IfStmt, s site) []Decision {
	taken := c.hasValue(n.Cond, true, branchesOf(n, s))
	return append(c.addedBranch(taken, n.Body.List), c.addedElse(n, s)...)
}

func (c comparison) addedElse(n *ast.IfStmt, s site) []Decision {
	switch branch := n.Else.(type) {
	case *ast.IfStmt:
		return c.addedIf(branch, s)
	case *ast.BlockStmt:
		return c.addedBranch(c.hasValue(n.Cond, false, branchesOf(n, s)), branch.List)
	}
	return nil
}

func (c comparison) addedCase(clause *ast.CaseClause) []Decision {
	return c.addedBranch(c.enters(Condition, clause, clause.Colon, clause.Body), clause.Body)
}

// addedBranch returns the decisions of a new branch, given the decision that it is taken.
func (c comparison) addedBranch(taken Decision, body []ast.Stmt) []Decision {
	inner := c.added(sitesOf(body))
	if len(inner) == 0 {
		return []Decision{taken}
	}
	if !slices.ContainsFunc(inner, func(d Decision) bool { return d.Kind == Statement }) {
		return inner // the branch has no effect unless one of its own conditions decides
	}
	isDirect := slices.ContainsFunc(body, func(s ast.Stmt) bool { return c.own.offset(s.Pos()) == inner[0].mark.start })
	if isDirect {
		inner = inner[1:] // it executes whenever the branch is taken
	}
	return append([]Decision{taken}, inner...)
}

// isDefinition reports whether a statement only prepares later ones: it defines variables, or
// returns the error of such a definition.
func isDefinition(stmt ast.Stmt) bool {
	switch n := stmt.(type) {
	case *ast.DeclStmt:
		return true
	case *ast.AssignStmt:
		return n.Tok == token.DEFINE
	case *ast.IfStmt:
		return n.Init == nil && isErrorCheck(n)
	}
	return false
}

// isErrorCheck reports whether a statement has the form "if err != nil { return ... }".
func isErrorCheck(n *ast.IfStmt) bool {
	test, ok := n.Cond.(*ast.BinaryExpr)
	if !ok || test.Op != token.NEQ || !isName(test.Y, "nil") {
		return false
	}
	if n.Else != nil || len(n.Body.List) != 1 {
		return false
	}
	_, returns := n.Body.List[0].(*ast.ReturnStmt)
	value, isIdent := test.X.(*ast.Ident)
	return returns && isIdent && (value.Name == "err" || strings.HasSuffix(value.Name, "Err"))
}

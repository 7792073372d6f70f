package decision

import (
	"go/ast"
	"go/token"
	"slices"
)

// maxText is the number of characters of code that a decision shows.
const maxText = 90

// comparison derives the decisions in one version of a file from its differences to another.
type comparison struct {
	own, other *source
	function   string        // the name of the enclosing function
	signature  *ast.FuncType // of the innermost function or function literal
}

func (c comparison) decision(kind Kind, at token.Pos, text string, branch token.Pos, m mark) Decision {
	if runes := []rune(text); len(runes) > maxText {
		text = string(runes[:maxText]) + "..."
	}
	return Decision{File: c.own.file, Line: c.own.position(at).Line, Function: c.function, Kind: kind, Text: text,
		Branch: c.own.position(branch), source: c.own, mark: m}
}

// executes returns the decision that a statement executes.
func (c comparison) executes(s site) Decision {
	return c.decision(Statement, s.Pos(), c.own.firstLine(s.Stmt), s.Pos(), mark{start: c.own.offset(s.Pos())})
}

// enters returns the decision that control passes the opening brace or the colon of a node.
func (c comparison) enters(kind Kind, n ast.Node, opening token.Pos, body []ast.Stmt) Decision {
	return c.decision(kind, n.Pos(), c.own.firstLine(n), startOf(body, opening), mark{start: c.own.offset(opening) + 1})
}

// declarations returns the decisions of the whole file.
func (c comparison) declarations() (found []Decision) {
	unmatched := slices.DeleteFunc(slices.Clone(c.other.syntax.Decls), func(d ast.Decl) bool { return nameOf(d) == "" })
	var changed []ast.Decl
	// Equal declarations are matched first, since the names init and _ can be declared twice.
	for _, own := range c.own.syntax.Decls {
		if i := slices.IndexFunc(unmatched, func(other ast.Decl) bool { return c.equal(own, other) }); i >= 0 {
			unmatched = slices.Delete(unmatched, i, i+1)
		} else if nameOf(own) != "" {
			changed = append(changed, own)
		}
	}
	for _, own := range changed {
		var other ast.Decl
		if i := slices.IndexFunc(unmatched, func(d ast.Decl) bool { return sameType(own, d) && nameOf(d) == nameOf(own) }); i >= 0 {
			other = unmatched[i]
		}
		found = append(found, c.declaration(own, other)...)
	}
	if len(found) == 0 && len(unmatched) > 0 {
		// The lack of a method or of an init function can change runs without any change of a caller.
		at := c.own.syntax.Package
		found = append(found, c.decision(Declaration, at, nameOf(unmatched[0])+" of the other version", at, mark{}))
	}
	return found
}

// declaration returns the decisions of a declaration. other is nil if it is new.
func (c comparison) declaration(own, other ast.Decl) (found []Decision) {
	f, isFunction := own.(*ast.FuncDecl)
	if !isFunction || f.Body == nil {
		d := c.decision(Declaration, own.Pos(), nameOf(own), own.Pos(), mark{})
		return append([]Decision{d}, c.literals(own, other)...)
	}
	c.function, c.signature = nameOf(f), f.Type
	if old, ok := other.(*ast.FuncDecl); ok && old.Body != nil {
		found = c.block(f.Body, old.Body)
	} else {
		found = c.added(sitesOf(f.Body.List))
	}
	if len(found) == 0 { // the body is empty, or only the signature differs
		found = append(found, c.enters(Statement, f, f.Body.Lbrace, f.Body.List))
	}
	return found
}

// literals returns the decisions in the function literals of a node. other is nil if it is new.
func (c comparison) literals(own, other ast.Node) (found []Decision) {
	a, b := functionLiterals(own), functionLiterals(other)
	pairs := align(c, a, b)
	for i, literal := range a {
		c.signature = literal.Type
		if at := slices.IndexFunc(pairs, func(p pair) bool { return p.own == i }); at >= 0 {
			found = append(found, c.block(literal.Body, b[pairs[at].other].Body)...)
		} else {
			found = append(found, c.added(sitesOf(literal.Body.List))...)
		}
	}
	return found
}

func (c comparison) block(own, other *ast.BlockStmt) []Decision {
	return c.list(own.List, other.List, c.enters(Statement, own, own.Lbrace, nil))
}

// list returns the decisions in a list of statements. entry stands for the list if it is empty.
func (c comparison) list(ownList, otherList []ast.Stmt, entry Decision) (found []Decision) {
	own, other := sitesOf(ownList), statementsOf(sitesOf(otherList))
	var done pair
	for _, p := range append(align(c, statementsOf(own), other), pair{len(own), len(other)}) {
		added, lacking := own[done.own:p.own], other[done.other:p.other]
		lacksEffect := slices.ContainsFunc(lacking, func(s ast.Stmt) bool { return !isDefinition(s) })
		switch {
		case len(added) > 0:
			found = append(found, c.replacement(added, lacking)...)
		case lacksEffect && len(own) == 0:
			found = append(found, entry)
		case lacksEffect:
			// No call can follow the last statement, which may have to be a terminating one.
			found = append(found, c.executes(own[min(p.own, len(own)-1)]))
		}
		if p.own < len(own) {
			found = append(found, c.changed(own[p.own].Stmt, other[p.other], own[p.own])...)
		}
		done = pair{p.own + 1, p.other + 1}
	}
	// A changed statement appears twice if the other version has extra code in front of it.
	return slices.Compact(found)
}

func statementsOf(sites []site) (list []ast.Stmt) {
	for _, s := range sites {
		list = append(list, s.Stmt)
	}
	return list
}

// replacement returns the decisions of statements that stand in the place of unrelated ones.
func (c comparison) replacement(own []site, other []ast.Stmt) []Decision {
	guard, isIf := own[0].Stmt.(*ast.IfStmt)
	if isIf && len(other) > 0 && len(guard.Body.List) > 0 && c.equal(guard.Body.List[0], other[0]) {
		// The other version executes the body in any case.
		skipped := c.hasValue(guard.Cond, false, branchesOf(guard, own[0]))
		return append([]Decision{skipped}, c.added(own[1:])...)
	}
	return c.added(own)
}

// changed returns the decisions of a statement whose other version has the same type. s is the
// statement itself, or the one that contains it behind a label or an else.
func (c comparison) changed(own, other ast.Stmt, s site) (found []Decision) {
	if c.equal(own, other) {
		return nil
	}
	if !sameType(own, other) {
		return c.added([]site{s})
	}
	switch own := own.(type) {
	case *ast.LabeledStmt:
		return c.changed(own.Stmt, other.(*ast.LabeledStmt).Stmt, s)
	case *ast.BlockStmt:
		return c.block(own, other.(*ast.BlockStmt))
	case *ast.IfStmt:
		return c.changedIf(own, other.(*ast.IfStmt), s)
	case *ast.ForStmt:
		return c.changedFor(own, other.(*ast.ForStmt), s)
	case *ast.RangeStmt:
		old := other.(*ast.RangeStmt)
		return append(c.changedHead(own, old, own.Body, old.Body, s), c.block(own.Body, old.Body)...)
	case *ast.SwitchStmt:
		old := other.(*ast.SwitchStmt)
		hasConditions := own.Tag == nil && old.Tag == nil
		return append(c.changedHead(own, old, own.Body, old.Body, s), c.cases(own.Body, old.Body, hasConditions, s)...)
	case *ast.TypeSwitchStmt:
		old := other.(*ast.TypeSwitchStmt)
		return append(c.changedHead(own, old, own.Body, old.Body, s), c.cases(own.Body, old.Body, false, s)...)
	}
	if found, ok := c.parts(own, other, false, s); ok {
		return found
	}
	return append([]Decision{c.executes(s)}, c.literals(own, other)...)
}

// changedHead returns the decision that a statement executes, if it differs before its body.
func (c comparison) changedHead(own, other ast.Stmt, ownBody, otherBody *ast.BlockStmt, s site) []Decision {
	if slices.Equal(c.own.wordsBetween(own.Pos(), ownBody.Pos()), c.other.wordsBetween(other.Pos(), otherBody.Pos())) {
		return nil
	}
	return []Decision{c.executes(s)}
}

func (c comparison) changedIf(own, other *ast.IfStmt, s site) (found []Decision) {
	if !c.equal(own.Init, other.Init) {
		found = append(found, c.executes(s))
		found = append(found, c.literals(own.Init, other.Init)...)
	}
	b := branchesOf(own, s)
	found = append(found, c.condition(own.Cond, other.Cond, b)...)
	// A disabled body never runs, so its text does not matter.
	if value, isConstant := constantValue(other.Cond); value || !isConstant {
		found = append(found, c.block(own.Body, other.Body)...)
	}
	switch {
	case own.Else == nil && other.Else != nil:
		return append(found, c.hasValue(own.Cond, false, b))
	case sameType(own.Else, other.Else):
		return append(found, c.changed(own.Else, other.Else, s)...)
	}
	return append(found, c.addedElse(own, s)...)
}

func (c comparison) changedFor(own, other *ast.ForStmt, s site) (found []Decision) {
	hasConditions := own.Cond != nil && other.Cond != nil
	if hasConditions && c.equal(own.Init, other.Init) && c.equal(own.Post, other.Post) {
		found = c.condition(own.Cond, other.Cond, branches{startOf(own.Body.List, s.Pos()), s.next})
	} else {
		found = c.changedHead(own, other, own.Body, other.Body, s)
	}
	return append(found, c.block(own.Body, other.Body)...)
}

// cases returns the decisions in the cases of a switch. hasConditions is set if it has no tag.
func (c comparison) cases(own, other *ast.BlockStmt, hasConditions bool, s site) (found []Decision) {
	pairs := align(c, own.List, other.List)
	lacksCase := len(pairs) < len(other.List)
	for i, stmt := range own.List {
		clause := stmt.(*ast.CaseClause)
		at := slices.IndexFunc(pairs, func(p pair) bool { return p.own == i })
		if at < 0 {
			found = append(found, c.addedCase(clause)...)
			continue
		}
		old := other.List[pairs[at].other].(*ast.CaseClause)
		taken := c.enters(Condition, clause, clause.Colon, clause.Body)
		b := branches{startOf(clause.Body, s.Pos()), s.Pos()}
		switch extra := c.extraOperands(clause.List, old.List); {
		case hasConditions && len(clause.List) == 1 && len(old.List) == 1:
			found = append(found, c.condition(clause.List[0], old.List[0], b)...)
		case hasConditions && len(extra) > 0:
			found = append(found, c.haveValue(extra, true, b)...)
		case len(extra) > 0:
			found = append(found, taken)
		case len(clause.List) != len(old.List):
			lacksCase = true
		}
		found = append(found, c.list(clause.Body, old.Body, taken)...)
	}
	if lacksCase {
		found = append(found, c.executes(s))
	}
	return found
}

// parts returns the decisions of a part of a plain statement. It reports false if the versions
// differ in more than conditions and the bodies of function literals. isBool is set if the context
// shows that the part is a condition.
func (c comparison) parts(own, other ast.Node, isBool bool, s site) (found []Decision, ok bool) {
	if c.equal(own, other) {
		return nil, true
	}
	switch own := own.(type) {
	case *ast.FuncLit:
		return c.literals(own, other), sameType(own, other)
	case *ast.GenDecl:
		if own.Tok == token.CONST { // a constant cannot contain the call that counts it
			return nil, false
		}
	case ast.Expr:
		old, isExpr := other.(ast.Expr)
		_, isConstant := constantValue(own)
		if isExpr && !isConstant && (isBool || hasBooleanOperator(own)) {
			return c.condition(own, old, branches{s.Pos(), s.Pos()}), true
		}
	}
	a, b := children(own), children(other)
	if !sameType(own, other) || len(a) != len(b) || !slices.Equal(c.own.wordsAround(own), c.other.wordsAround(other)) {
		return nil, false
	}
	_, isReturn := own.(*ast.ReturnStmt)
	for i := range a {
		more, ok := c.parts(a[i], b[i], isReturn && c.returnsBool(i, len(a)), s)
		if !ok {
			return nil, false
		}
		found = append(found, more...)
	}
	return found, true
}

// returnsBool reports whether the current function has count results, of which result i is a bool.
func (c comparison) returnsBool(i, count int) bool {
	if c.signature.Results.NumFields() != count {
		return false
	}
	for _, field := range c.signature.Results.List {
		i -= max(len(field.Names), 1)
		if i < 0 {
			return isName(field.Type, "bool")
		}
	}
	return false
}

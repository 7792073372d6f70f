package plpgsql

import (
	"slices"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// query is a SQL statement in the body of a routine. An expression is a SELECT.
type query struct {
	parsed parser.Statement
	// unsupported is the error of a statement that uses a missing feature. It is raised when the
	// statement runs, so that a routine works as long as it does not take that branch.
	unsupported error
	// params are the variables and fields whose names occur in the statement, in the order of its
	// parameters. Only the planner knows which of the names mean columns instead.
	params []reference
	// paramOf maps a name, joined by nameKey, to its index in params.
	paramOf map[string]int
	// isVariable is set if the statement is just SELECT params[0].
	isVariable bool
	// currentOf is a WHERE CURRENT OF clause that names the variable cursor. Its Cursor is set before
	// each execution, which is safe because the host never reuses the plan of such a statement.
	currentOf *tree.CurrentOf
	cursor    *variable
	// cached is the statement of the last execution.
	cached *Statement
}

// rowSource is a static or dynamic SQL statement.
type rowSource interface {
	// bind returns the statement with its current arguments, or nil after a failure.
	bind(f *frame) (*Statement, []types.Datum)
}

// until consumes the tokens before the first terminator that is outside parentheses and brackets.
func (c *compiler) until(terminators ...string) []parser.Token {
	start := c.at
	for depth := 0; depth > 0 || !c.is(terminators...); c.next() {
		switch {
		case c.is("(", "["):
			depth++
		case c.is(")", "]") && depth > 0:
			depth--
		case c.is(")", "]") || depth > 0 && (c.atEnd() || c.is(";")):
			c.syntaxError("mismatched parentheses")
			return nil
		case c.atEnd() || c.is(";"):
			c.syntaxError(`missing "` + strings.ToUpper(terminators[len(terminators)-1]) + `" after SQL expression`)
			return nil
		}
	}
	return c.tokens[start:c.at]
}

// source returns the text that adjacent tokens span.
func (c *compiler) source(tokens []parser.Token) string {
	if len(tokens) == 0 {
		return ""
	}
	return c.fn.def.Body[tokens[0].Start:tokens[len(tokens)-1].End]
}

// sqlText is source with each $N quoted. That makes it a name like that of any other variable.
func (c *compiler) sqlText(tokens []parser.Token) string {
	var b strings.Builder
	for i, t := range tokens {
		if i > 0 {
			b.WriteString(c.fn.def.Body[tokens[i-1].End:t.Start])
		}
		if t.Kind == parser.ParamToken {
			b.WriteString(` "$` + t.Text + `" `)
		} else {
			b.WriteString(c.fn.def.Body[t.Start:t.End])
		}
	}
	return b.String()
}

func (c *compiler) expressionTokens(terminators ...string) []parser.Token {
	tokens := c.until(terminators...)
	if len(tokens) == 0 {
		c.syntaxError("missing expression")
	}
	return tokens
}

// expression parses an expression up to one of the terminators, which it does not consume.
func (c *compiler) expression(terminators ...string) *query {
	return c.query("SELECT ", c.expressionTokens(terminators...))
}

// expressions parses a list of expressions that are separated by commas.
func (c *compiler) expressions(terminators ...string) (list []*query) {
	terminators = append([]string{","}, terminators...)
	for more := true; more; more = c.accept(",") {
		list = append(list, c.expression(terminators...))
	}
	return list
}

// query compiles tokens, preceded by prefix, as a statement that must not have an INTO clause.
func (c *compiler) query(prefix string, tokens []parser.Token) *query {
	q := c.parseSQL(prefix + c.sqlText(tokens))
	if _, into := q.parsed.Tree.(*tree.CreateTable); into && prefix != "" {
		c.failf(sqlstate.SyntaxError, `syntax error at or near "INTO"`)
	}
	return q
}

// parseSQL parses one statement and finds the variables that it may refer to.
func (c *compiler) parseSQL(text string) *query {
	q := &query{paramOf: map[string]int{}}
	if c.err != nil {
		return q
	}
	all, err := parser.Parse(text)
	switch {
	case err != nil && sqlstate.CodeOf(err) == sqlstate.FeatureNotSupported:
		q.unsupported = err
		if c.fn.def.Validate {
			c.cat.Notice(&sqlstate.Error{Severity: "WARNING", Code: sqlstate.FeatureNotSupported, Message: err.Error(),
				Hint: "The routine will fail if it reaches this statement."})
		}
	case err != nil:
		c.fail(err)
	case len(all) != 1:
		c.unexpected()
	default:
		all[0].Ints.SetWidth(c.fn.def.NarrowInt)
		q.parsed = all[0]
		if takesVariables(q.parsed.Tree) {
			c.findVariables(q)
		}
	}
	return q
}

// takesVariables reports whether names in a statement can refer to variables. In DDL they cannot.
func takesVariables(s tree.Statement) bool {
	switch s := s.(type) {
	case *tree.Select, *tree.Insert, *tree.Update, *tree.Delete, *tree.Explain, *tree.DeclareCursor, *tree.Call:
		return true
	case *tree.CreateTable:
		return s.Source != nil
	}
	return false
}

func nameKey(parts []string) string { return strings.Join(parts, "\x00") }

func (c *compiler) findVariables(q *query) {
	tree.Walk(q.parsed.Tree, func(n tree.Node) {
		switch n := n.(type) {
		case *tree.Star: // rec.* becomes (rec).*, whose name the walk visits next
			if r, ok := c.scope.resolve(append(slices.Clip(n.Parts), "*")); ok && r.field == "*" {
				n.X, n.Parts = &tree.ColumnRef{Pos: n.Pos, Parts: n.Parts}, nil
			}
		case *tree.CurrentOf:
			if v, _ := c.scope.lookup([]string{n.Cursor}); v != nil && isCursor(v.typ) {
				q.currentOf, q.cursor = n, v
			}
		case *tree.ColumnRef:
			if r, ok := c.scope.resolve(n.Parts); ok {
				if !slices.Contains(q.params, r) {
					q.params = append(q.params, r)
				}
				q.paramOf[nameKey(n.Parts)] = slices.Index(q.params, r)
			}
		}
	})
	q.isVariable = len(q.params) == 1 && selectsOneName(q.parsed.Tree)
}

// selectsOneName reports whether a statement is SELECT with one name and no other clause.
func selectsOneName(s tree.Statement) bool {
	q, ok := s.(*tree.Select)
	if !ok {
		return false
	}
	core, ok := q.Body.(*tree.SelectCore)
	if !ok || len(core.Items) != 1 {
		return false
	}
	_, ok = core.Items[0].X.(*tree.ColumnRef)
	nodes := 0
	tree.Walk(s, func(tree.Node) { nodes++ })
	return ok && nodes == 3
}

func (q *query) bind(f *frame) (*Statement, []types.Datum) {
	if !f.check(q.unsupported) {
		return nil, nil
	}
	if q.currentOf != nil {
		q.currentOf.Cursor = f.cursorName(q.cursor)
	}
	args := make([]types.Datum, len(q.params))
	reusable := q.cached != nil
	for i, r := range q.params {
		v, err := f.read(r)
		args[i] = v.datum
		reusable = reusable && err == nil && sameType(v.typ, q.cached.Params[i])
	}
	if reusable {
		return q.cached, args
	}
	s := &Statement{Tree: q.parsed.Tree, Text: q.parsed.Text, Refs: q.parsed.Refs}
	missing := make([]*sqlstate.Error, len(q.params))
	q.cached = s
	for i, r := range q.params {
		var v value
		if v, missing[i] = f.read(r); missing[i] != nil {
			q.cached = nil
		}
		s.Params = append(s.Params, v.typ)
	}
	if takesVariables(s.Tree) {
		s.Resolve = q.resolver(f.fn.conflict, missing)
	}
	return s, args
}

// resolver returns the Resolve function of a statement. missing holds an error for each parameter
// that is a field which its record does not have.
func (q *query) resolver(conflict string, missing []*sqlstate.Error) func(*tree.ColumnRef, bool) (tree.Expr, error) {
	return func(ref *tree.ColumnRef, isColumn bool) (tree.Expr, error) {
		i, ok := q.paramOf[nameKey(ref.Parts)]
		switch {
		case !ok && !isColumn && strings.HasPrefix(ref.Parts[0], "$"):
			return nil, sqlstate.New(sqlstate.UndefinedParameter, "there is no parameter %s", ref.Parts[0])
		case !ok || isColumn && (conflict == "use_column" || missing[i] != nil):
			return nil, nil
		case missing[i] != nil:
			return nil, missing[i]
		case isColumn && conflict != "use_variable":
			return nil, sqlstate.New(sqlstate.AmbiguousColumn, "column reference %q is ambiguous", strings.Join(ref.Parts, ".")).
				WithDetail("It could refer to either a PL/pgSQL variable or a table column.")
		}
		return &tree.Param{Pos: ref.Pos, N: i + 1}, nil
	}
}

// run executes a statement. After a failure it returns an empty result.
func (f *frame) run(s *Statement, args []types.Datum, limit int) *Rows {
	if f.err == nil {
		if rows, err := f.host.Run(s, args, limit); f.check(err) {
			return rows
		}
	}
	return &Rows{}
}

// runStatement is run for a statement that the routine's author wrote as such. The context of an
// error includes its text.
func (f *frame) runStatement(s *Statement, args []types.Datum, limit int) *Rows {
	if f.err == nil {
		f.sql = s.Text
		defer func() { f.sql = "" }()
	}
	return f.run(s, args, limit)
}

// eval evaluates an expression.
func (f *frame) eval(q *query) value {
	if q.isVariable {
		return f.load(q.params[0])
	}
	s, args := q.bind(f)
	return f.scalarOf(f.run(s, args, 2))
}

// scalarOf returns the only value of a result, or NULL if it has no row.
func (f *frame) scalarOf(rows *Rows) value {
	switch {
	case len(rows.Types) != 1:
		f.failf(sqlstate.SyntaxError, "query returned %d columns", len(rows.Types))
	case len(rows.Values) > 1:
		f.failf(sqlstate.CardinalityViolation, "query returned more than one row")
	case len(rows.Values) == 0:
		return value{typ: rows.Types[0]}
	default:
		return described(value{rows.Values[0][0], rows.Types[0]})
	}
	return nullValue()
}

// rowsOf returns all rows of a statement, which must be of a kind that returns rows.
func (f *frame) rowsOf(source rowSource) *Rows {
	s, args := source.bind(f)
	if f.err == nil && !returnsRows(s.Tree) {
		f.check(notAQuery(s))
	}
	return f.runStatement(s, args, 0)
}

// returnsRows reports whether a statement can return rows.
func returnsRows(s tree.Statement) bool {
	switch s := s.(type) {
	case *tree.Insert:
		return s.Returning != nil
	case *tree.Update:
		return s.Returning != nil
	case *tree.Delete:
		return s.Returning != nil
	case *tree.Select, *tree.Explain, *tree.Show, *tree.Fetch, *tree.Execute, *tree.Call:
		return true
	}
	return false
}

func notAQuery(s *Statement) error {
	if _, into := s.Tree.(*tree.CreateTable); into && firstWord(s.Text) != "CREATE" {
		return sqlstate.New(sqlstate.SyntaxError, "SELECT INTO query does not return tuples")
	}
	return sqlstate.New(codeInvalidCursor, "cannot open %s query as cursor", firstWord(s.Text))
}

// firstWord returns the first token of a statement in upper case.
func firstWord(text string) string {
	tokens, _ := parser.Tokenize(text) // the text has been parsed
	return strings.ToUpper(tokens[0].Text)
}

func (r *Rows) rowType() *types.Type { return types.TupleOf(r.Types, r.Names) }

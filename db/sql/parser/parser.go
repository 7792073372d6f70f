package parser

import (
	"strconv"
	"strings"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// Statement is one statement of a text.
type Statement struct {
	Tree   tree.Statement
	Text   string // as written, without the semicolon
	Params int    // the highest N of $N: so many values the statement needs
	// Refs are the statements in FROM: those that are SHOW are to be replaced by queries.
	Refs []*tree.StatementRef
	// Notices report clauses that were accepted and have no effect.
	Notices []string
	// Ints are the types in Tree whose width depends on the session.
	Ints Ints
}

// Parse reads all statements of a text; empty ones are left out. Positions, of trees and of errors, count characters
// from the start of the text, as PostgreSQL's clients expect them.
func Parse(sql string) ([]Statement, error) {
	p, err := start(sql)
	if err != nil {
		return nil, err
	}
	var all []Statement
	for p.lex.at < len(sql) || len(all) == 0 {
		p.advanceStatement()
		if p.err != nil {
			return nil, p.err
		}
		if p.toks[0].kind == eof {
			if p.lex.at >= len(sql) {
				break
			}
			continue
		}
		first, last := p.toks[0], p.toks[len(p.toks)-1]
		s := p.statement()
		if p.tok().kind != eof {
			p.unexpected()
		}
		if p.err == nil {
			s = p.applyInto(s)
		}
		if p.err != nil {
			return nil, p.err
		}
		text := strings.TrimSpace(sql[first.start:last.start])
		all = append(all, Statement{Tree: s, Text: text, Params: p.params, Refs: p.refs, Notices: p.notices, Ints: p.ints})
	}
	return all, nil
}

// ParseRewrite reads a statement that replaces the client's statement at pos. All its nodes get that
// position, since a client cannot use a position in a text that it has not sent.
func ParseRewrite(text string, pos tree.Pos) (tree.Statement, error) {
	return one(text, func(p *parser) tree.Statement {
		for i := range p.toks {
			p.toks[i].pos = int32(pos)
		}
		return p.statement()
	})
}

// ParseExpr reads an expression, such as a DEFAULT or a CHECK that a descriptor stores.
func ParseExpr(text string) (tree.Expr, error) {
	return one(text, (*parser).expr)
}

// ParseType reads a type, such as varchar(20)[].
func ParseType(text string) (*tree.TypeName, error) {
	return one(text, (*parser).typeName)
}

// ParseTableName reads a name of a table with up to three parts, such as the text of 'a.b'::REGCLASS.
func ParseTableName(text string) (*tree.TableName, error) {
	return one(text, func(p *parser) *tree.TableName {
		n := p.tableName()
		return &n
	})
}

func one[T any](text string, rule func(*parser) T) (T, error) {
	var none T
	p, err := start(text)
	if err != nil {
		return none, err
	}
	p.advanceStatement()
	x := rule(p)
	if t := p.tok(); t.kind != eof || t.text != "" {
		p.unexpected()
	}
	if p.err != nil {
		return none, p.err
	}
	return x, nil
}

// parser reads one statement after the other. Its rules are methods that return trees; after a failure
// they see only the end of the statement, and what they return is thrown away.
type parser struct {
	lex     lexer
	toks    []token
	at      int
	params  int
	refs    []*tree.StatementRef
	notices []string
	ints    Ints
	into    *intoClause
	depth   int // of rules that call themselves
	height  int // of the expression read last
	err     *sqlstate.Error
}

func start(sql string) (*parser, error) {
	if len(sql) > MaxLength {
		return nil, sqlstate.New(sqlstate.ProgramLimitExceeded, "the text of the statements has %d bytes; at most %d are allowed", len(sql), MaxLength).
			WithHint("Send it in parts, or use COPY for data.")
	}
	p := &parser{}
	p.lex.src = sql
	p.lex.toks = make([]token, 0, min(len(sql)/4+8, 1024))
	return p, nil
}

// advanceStatement reads the tokens of the next statement.
func (p *parser) advanceStatement() {
	p.lex.statement()
	p.toks, p.at, p.params, p.refs, p.depth, p.height = p.lex.toks, 0, 0, nil, 0, 0
	p.notices, p.ints, p.into = nil, nil, nil
	if p.lex.err != nil {
		p.fail(p.lex.err)
	}
}

func (p *parser) tok() *token { return &p.toks[p.at] }

// peek is the token n places ahead; the end if there are fewer.
func (p *parser) peek(n int) *token { return &p.toks[min(p.at+n, len(p.toks)-1)] }

func (p *parser) pos() tree.Pos { return tree.Pos(p.toks[p.at].pos) }

// fail keeps the first error and goes to the end of the statement.
func (p *parser) fail(err *sqlstate.Error) {
	if p.err == nil {
		p.err = err
	}
	p.at = len(p.toks) - 1
	p.toks[p.at].kind = eof
}

func (p *parser) failAt(pos tree.Pos, code sqlstate.Code, format string, args ...any) {
	p.fail(sqlstate.New(code, format, args...).At(int(pos)))
}

// unexpected fails at the token that no rule wants.
func (p *parser) unexpected() {
	t := *p.tok()
	if p.err != nil {
		p.fail(p.err)
		return
	}
	if feature := p.missingFeature(); feature != "" {
		p.unsupported(tree.Pos(t.pos), feature)
		return
	}
	if t.kind == eof && t.text == "" {
		p.failAt(tree.Pos(t.pos), sqlstate.SyntaxError, "syntax error at end of input")
		return
	}
	p.failAt(tree.Pos(t.pos), sqlstate.SyntaxError, "syntax error at or near %s", quoteNear(p.lex.src[t.start:t.end]))
}

// unsupported fails with 0A000 for a syntax that is known and has nothing behind it.
func (p *parser) unsupported(pos tree.Pos, what string) {
	p.failAt(pos, sqlstate.FeatureNotSupported, "%s is not supported", what)
}

// is reports whether the next tokens are these keywords.
func (p *parser) is(words ...string) bool {
	for i, w := range words {
		if t := p.peek(i); t.kind != word || t.text != w {
			return false
		}
	}
	return true
}

// accept reads these keywords if they come next.
func (p *parser) accept(words ...string) bool {
	if !p.is(words...) {
		return false
	}
	p.at += len(words)
	return true
}

func (p *parser) expect(words ...string) {
	for _, w := range words {
		if !p.accept(w) {
			p.unexpected()
			return
		}
	}
}

// oneOf reads one of several keywords and returns it in upper case, or "".
func (p *parser) oneOf(words ...string) string {
	for _, w := range words {
		if p.accept(w) {
			return strings.ToUpper(w)
		}
	}
	return ""
}

func (p *parser) isOp(text string) bool {
	t := p.tok()
	return t.kind == op && t.text == text
}

func (p *parser) acceptOp(text string) bool {
	if !p.isOp(text) {
		return false
	}
	p.at++
	return true
}

func (p *parser) expectOp(text string) {
	if !p.acceptOp(text) {
		p.unexpected()
	}
}

// enter begins a rule that may contain itself; leave ends it.
func (p *parser) enter() {
	p.depth++
	if p.depth > MaxNesting {
		p.failAt(p.pos(), sqlstate.StatementTooComplex, "the statement nests deeper than %d levels", MaxNesting)
	}
}

func (p *parser) leave() { p.depth-- }

// grow counts one more level of the tree that is being built.
func (p *parser) grow() {
	p.height++
	if p.height > MaxHeight {
		p.failAt(p.pos(), sqlstate.StatementTooComplex, "the expression has more than %d operators in a row", MaxHeight)
	}
}

// name reads the name of a column, table or alias.
func (p *parser) name() string {
	t := p.tok()
	if t.kind == quoted || t.kind == word && (t.class == tree.Plain || t.class == tree.ColName) {
		return p.label()
	}
	p.unexpected()
	return ""
}

// isName reports whether a name comes next.
func (p *parser) isName() bool {
	t := p.tok()
	return t.kind == quoted || t.kind == word && (t.class == tree.Plain || t.class == tree.ColName)
}

// label reads a name where any keyword may stand: behind AS, and behind a point.
func (p *parser) label() string {
	t := p.tok()
	if t.kind == quoted && t.text == "" {
		p.failAt(p.pos(), sqlstate.SyntaxError, "zero-length delimited identifier at or near %s", quoteNear(`""`))
		return ""
	}
	if t.kind == quoted || t.kind == word {
		p.at++
		return t.text
	}
	p.unexpected()
	return ""
}

// names reads names with commas between them.
func (p *parser) names() []string {
	list := []string{p.name()}
	for p.acceptOp(",") {
		list = append(list, p.name())
	}
	return list
}

// columns reads names in parentheses.
func (p *parser) columns() []string {
	p.expectOp("(")
	list := p.names()
	p.expectOp(")")
	return list
}

// optColumns reads names in parentheses, if any.
func (p *parser) optColumns() []string {
	if p.isOp("(") {
		return p.columns()
	}
	return nil
}

// dotted reads names with points between them, up to max.
func (p *parser) dotted(max int) []string {
	parts := []string{p.name()}
	for p.isOp(".") && len(parts) < max {
		p.at++
		parts = append(parts, p.label())
	}
	return parts
}

func (p *parser) tableName() tree.TableName {
	pos := p.pos()
	return tableOf(pos, p.dotted(3))
}

func tableOf(pos tree.Pos, parts []string) tree.TableName {
	n := tree.TableName{Pos: pos, Table: parts[len(parts)-1]}
	if len(parts) > 1 {
		n.Schema = parts[len(parts)-2]
	}
	if len(parts) > 2 {
		n.Catalog = parts[len(parts)-3]
	}
	return n
}

func (p *parser) tableNames() []tree.TableName {
	list := []tree.TableName{p.tableName()}
	for p.acceptOp(",") {
		list = append(list, p.tableName())
	}
	return list
}

// stringLit reads a string literal.
func (p *parser) stringLit() string {
	t := p.tok()
	if t.kind != str {
		p.unexpected()
		return ""
	}
	p.at++
	return t.text
}

// integer reads a whole number that may have a sign.
func (p *parser) integer() int64 {
	sign := ""
	if p.acceptOp("-") {
		sign = "-"
	} else {
		p.acceptOp("+")
	}
	t := *p.tok()
	if t.kind != number {
		p.unexpected()
		return 0
	}
	n, err := strconv.ParseInt(sign+t.text, 10, 64)
	if err != nil {
		if strings.ContainsAny(t.text, ".eExX") {
			p.unexpected()
		} else {
			p.failAt(tree.Pos(t.pos), sqlstate.NumericValueOutOfRange, "value %q is out of range for type bigint", sign+t.text)
		}
		return 0
	}
	p.at++
	return n
}

// source is the text between two tokens, the second one left out.
func (p *parser) source(from, to int) string {
	if from >= to {
		return ""
	}
	return p.lex.src[p.toks[from].start:p.toks[to-1].end]
}

// skip goes over one token, or over all that is in parentheses.
func (p *parser) skip() {
	if t := p.tok(); t.match > 0 {
		p.at = int(t.match)
	}
	if p.tok().kind != eof {
		p.at++
	}
}

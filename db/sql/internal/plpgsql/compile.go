package plpgsql

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// compiler is a recursive-descent parser that resolves names as it goes. It keeps the first error
// and then sees only the end of the text, so its methods need not return errors.
type compiler struct {
	cat    Catalog
	fn     *Function
	tokens []parser.Token
	at     int
	err    *sqlstate.Error
	scope  *scope
	depth  int
	// lineNumber is the line of the byte offset lineOffset.
	lineNumber, lineOffset int
	// commits counts the statements so far that can end the transaction.
	commits int
}

// Compile parses a routine, resolves its declarations and checks the syntax of its SQL statements.
func Compile(cat Catalog, def Definition) (*Function, error) {
	fn := &Function{def: def, conflict: cmp.Or(strings.ToLower(cat.Setting("plpgsql.variable_conflict")), "error"),
		printParams: isOn(cat.Setting("plpgsql.print_strict_params"))}
	if def.Kind == KindInline {
		fn.def.Name, fn.def.Signature = "inline_code_block", "inline_code_block"
	}
	c := &compiler{cat: cat, fn: fn, lineNumber: 1}
	var err error
	if c.tokens, err = parser.Tokenize(def.Body); err != nil {
		c.at = len(c.tokens) - 1
		c.fail(err)
	}
	c.openScope(fn.def.Name, false)
	c.declareParams()
	c.options()
	line, label := c.line(), c.label()
	fn.body = []statement{{line, "statement block", c.block(label)}}
	c.accept(";")
	if !c.atEnd() {
		c.unexpected()
	}
	if c.err != nil {
		return nil, c.err
	}
	return fn, nil
}

// declareParams declares the parameters and the implicit variables, and determines the result type.
func (c *compiler) declareParams() {
	fn := c.fn
	var outTypes []*types.Type
	var outNames []string
	for i, p := range fn.def.Params {
		v := c.declare("$"+strconv.Itoa(i+1), p.Type)
		if p.Name != "" {
			if c.scope.names[p.Name] != nil {
				c.failf(codeInvalidFunction, "parameter name %q used more than once", p.Name)
			}
			v.name, c.scope.names[p.Name] = p.Name, v
		}
		if p.In {
			fn.in = append(fn.in, v)
		}
		if p.Out {
			fn.out = append(fn.out, v)
			outTypes, outNames = append(outTypes, p.Type), append(outNames, cmp.Or(p.Name, "column"+strconv.Itoa(len(fn.out))))
		}
	}
	switch {
	case fn.def.Kind == KindTrigger:
		c.declareTriggerVariables()
	case len(fn.out) == 1 && fn.def.Kind == KindFunction:
		fn.returns = outTypes[0]
	case len(fn.out) > 0:
		fn.returns = types.TupleOf(outTypes, outNames)
	case fn.def.Kind == KindFunction:
		fn.returns = fn.def.Returns
	default:
		fn.returns = types.VoidType
	}
	if fn.def.Polymorphic && len(fn.out) == 0 {
		c.declare("$0", fn.returns)
	}
	fn.found = c.declare("found", types.BoolType)
}

// options parses the #option lines that precede the outermost block.
func (c *compiler) options() {
	for c.accept("#") {
		switch c.expectOneOf("variable_conflict", "print_strict_params", "option") {
		case "variable_conflict":
			c.fn.conflict = c.expectOneOf("error", "use_variable", "use_column")
		case "print_strict_params":
			c.fn.printParams = c.expectOneOf("on", "off") == "on"
		case "option":
			c.expect("dump")
			c.failf(sqlstate.FeatureNotSupported, "#option dump is not supported")
		}
	}
}

// isOn reports whether a boolean setting is true.
func isOn(setting string) bool {
	d, err := types.ParseText(setting, types.BoolType, nil)
	return err == nil && d == types.Bool(true)
}

// extraCheck reports e as an error or a warning if plpgsql.extra_errors or plpgsql.extra_warnings
// enables the named check. It returns e if that is an error.
func extraCheck(cat Catalog, check string, e *sqlstate.Error) error {
	enabled := func(setting string) bool {
		list := strings.ToLower(cat.Setting(setting))
		return strings.TrimSpace(list) == "all" || strings.Contains(list, check)
	}
	if enabled("plpgsql.extra_errors") {
		return e
	}
	if enabled("plpgsql.extra_warnings") {
		e.Severity = "WARNING"
		cat.Notice(e)
	}
	return nil
}

func (c *compiler) peek(n int) parser.Token { return c.tokens[min(c.at+n, len(c.tokens)-1)] }

func (c *compiler) atEnd() bool { return c.peek(0).Kind == parser.EndToken }

// next consumes a token.
func (c *compiler) next() parser.Token {
	t := c.peek(0)
	c.at = min(c.at+1, len(c.tokens)-1)
	return t
}

// matches reports whether t is one of the given keywords or operators.
func matches(t parser.Token, texts ...string) bool {
	return (t.Kind == parser.WordToken || t.Kind == parser.OperatorToken) && slices.Contains(texts, t.Text)
}

// is reports whether the next token is one of the given keywords or operators.
func (c *compiler) is(texts ...string) bool { return matches(c.peek(0), texts...) }

// accept consumes the next token if it is one of the given keywords or operators.
func (c *compiler) accept(texts ...string) bool {
	if !c.is(texts...) {
		return false
	}
	c.next()
	return true
}

// expect consumes a sequence of keywords or operators.
func (c *compiler) expect(texts ...string) {
	for _, text := range texts {
		c.expectOneOf(text)
	}
}

func (c *compiler) expectOneOf(texts ...string) string {
	if !c.is(texts...) {
		c.unexpected()
	}
	return c.next().Text
}

// isIdentifier reports whether t can be the name of a variable or label.
func isIdentifier(t parser.Token) bool {
	return t.Kind == parser.QuotedToken || t.Kind == parser.ParamToken || t.Kind == parser.WordToken && !matches(t,
		"all", "begin", "by", "case", "declare", "else", "end", "execute", "for", "foreach", "from", "if", "in", "into",
		"loop", "not", "null", "or", "strict", "then", "to", "using", "when", "while")
}

// nameOf returns the name that an identifier or $N stands for.
func nameOf(t parser.Token) string {
	if t.Kind == parser.ParamToken {
		return "$" + t.Text
	}
	return t.Text
}

func (c *compiler) identifier() string {
	if !isIdentifier(c.peek(0)) {
		c.unexpected()
	}
	return nameOf(c.next())
}

// peekName returns the dotted name that starts at the next token, which spans 2*len(parts)-1
// tokens. It returns nil if there is none.
func (c *compiler) peekName() (parts []string) {
	if !isIdentifier(c.peek(0)) {
		return nil
	}
	parts = []string{nameOf(c.peek(0))}
	for n := 1; matches(c.peek(n), "."); n += 2 {
		t := c.peek(n + 1)
		if t.Kind != parser.WordToken && t.Kind != parser.QuotedToken {
			break
		}
		parts = append(parts, t.Text)
	}
	return parts
}

// dottedName consumes a dotted name, which has at least one part.
func (c *compiler) dottedName() []string {
	parts := c.peekName()
	if parts == nil {
		c.unexpected()
		return []string{""}
	}
	c.at += 2*len(parts) - 1
	return parts
}

// line returns the line of the next token, counted from the start of the body.
func (c *compiler) line() int {
	if at := c.peek(0).Start; at > c.lineOffset {
		c.lineNumber += strings.Count(c.fn.def.Body[c.lineOffset:at], "\n")
		c.lineOffset = at
	}
	return c.lineNumber
}

// fail records the first error. Its position is dropped, because that refers to a text which the
// client has not sent.
func (c *compiler) fail(err error) {
	if err == nil {
		return
	}
	if c.err == nil {
		e := *sqlstate.As(err)
		e.Position, e.Context = 0, fmt.Sprintf("compilation of PL/pgSQL function %q near line %d", c.fn.def.Name, c.line())
		c.err = &e
	}
	c.at = len(c.tokens) - 1
}

func (c *compiler) failf(code sqlstate.Code, format string, args ...any) {
	c.fail(sqlstate.New(code, format, args...))
}

// syntaxError fails at the next token.
func (c *compiler) syntaxError(message string) {
	if c.atEnd() {
		c.failf(sqlstate.SyntaxError, "%s at end of input", message)
		return
	}
	t := c.peek(0)
	c.failf(sqlstate.SyntaxError, `%s at or near "%.200s"`, message, c.fn.def.Body[t.Start:t.End])
}

func (c *compiler) unexpected() { c.syntaxError("syntax error") }

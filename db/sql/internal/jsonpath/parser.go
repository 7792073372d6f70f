package jsonpath

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"simulacrum/db/sql/sqlstate"
)

// maxNodes limits the size of a path, and with it the depth of recursion over it.
const maxNodes = 10000

// maxExponent limits the exponent of a number, which is printed without one.
const maxExponent = 16383

var methods = []string{"abs", "ceiling", "double", "floor", "keyvalue", "size", "type"}

type parser struct {
	lexer
	nodes               int
	filters, subscripts int // that enclose the current token
}

// Parse parses a path. Its errors are *sqlstate.Error.
func Parse(text string) (*Path, error) {
	p := parser{lexer: lexer{rest: text}}
	if p.next(); p.tok.kind == endToken {
		p.fail(sqlstate.InvalidTextRepresentation, "invalid input syntax for type jsonpath: %q", text)
	}
	path := &Path{Strict: !p.accept("lax") && p.accept("strict")}
	if path.Expr = p.binary(0); p.tok.kind != endToken {
		p.unexpected()
	}
	return path, p.err
}

// check fails unless n is a predicate, or an expression if predicate is false.
func (p *parser) check(n *Node, predicate bool) *Node {
	if n.isPredicate() != predicate {
		p.unexpected()
	}
	return n
}

func (p *parser) count() {
	if p.nodes++; p.nodes > maxNodes {
		p.fail(sqlstate.ProgramLimitExceeded, "jsonpath is too large: it may have %d operands and accessors", maxNodes)
	}
}

// binary parses operations of at least the given precedence.
func (p *parser) binary(least int) *Node {
	left := p.unary()
	for {
		precedence, isOperator := precedences[p.tok.text]
		switch {
		case least <= comparisonPrecedence && p.accept("starts"):
			if p.expect("with"); p.tok.kind != stringToken && p.tok.kind != variableToken {
				p.unexpected()
			}
			left = &Node{Kind: Comparison, Text: "starts with", Left: p.check(left, false), Right: p.primary()}
		case least <= comparisonPrecedence && p.accept("like_regex"):
			left = &Node{Kind: LikeRegex, Left: p.check(left, false), Text: p.take(stringToken)}
			if p.accept("flag") {
				left.Flags = p.regexFlags(p.take(stringToken))
			}
		case isOperator && p.tok.kind == symbolToken && precedence >= least:
			n := &Node{Kind: Arithmetic, Text: p.next().text}
			if precedence < comparisonPrecedence {
				n.Kind = Logical
			} else if precedence == comparisonPrecedence {
				n.Kind = Comparison
			}
			n.Left, n.Right = p.check(left, n.Kind == Logical), p.check(p.binary(precedence+1), n.Kind == Logical)
			left = n
		default:
			return left
		}
	}
}

// regexFlags returns the flags in their canonical order.
func (p *parser) regexFlags(given string) (flags string) {
	const known = "ismxq"
	for _, f := range known {
		if strings.ContainsRune(given, f) {
			flags += string(f)
		}
	}
	if strings.Trim(given, known) != "" {
		p.fail(sqlstate.SyntaxError, "unrecognized flag in LIKE_REGEX predicate: %q", given)
	}
	if strings.HasSuffix(flags, "x") {
		p.fail(sqlstate.FeatureNotSupported, "XQuery \"x\" flag (expanded regular expressions) is not supported")
	}
	return flags
}

func (p *parser) unary() *Node {
	switch p.count(); {
	case p.is("+") || p.is("-"):
		sign := p.next().text
		n := p.check(p.unary(), false)
		if n.Kind != Number || n.Accessors != nil {
			return &Node{Kind: Sign, Text: sign, Left: n}
		}
		if sign == "-" {
			n.Num.Neg(n.Num)
		}
		return n
	case p.accept("!"):
		if !p.is("(") && !p.is("exists") {
			p.unexpected()
		}
		return &Node{Kind: Not, Left: p.check(p.unary(), true)}
	case p.accept("exists"):
		return &Node{Kind: Exists, Left: p.check(p.parenthesized(), false)}
	}
	n := p.primary()
	for p.is(".") || p.is("[") || p.is("?") {
		n.Accessors = append(n.Accessors, p.accessor())
	}
	return n
}

func (p *parser) parenthesized() *Node {
	if p.expect("("); p.err != nil {
		return &Node{}
	}
	n := p.binary(0)
	p.expect(")")
	return n
}

func (p *parser) primary() *Node {
	switch t := p.tok; {
	case p.is("("):
		n := p.parenthesized()
		if p.accept("is") {
			p.expect("unknown")
			return &Node{Kind: IsUnknown, Left: p.check(n, true)}
		}
		return n
	case p.accept("$"):
		return &Node{Kind: Root, Text: "$"}
	case p.accept("@"):
		if p.filters == 0 {
			p.fail(sqlstate.SyntaxError, "@ is not allowed in root expressions")
		}
		return &Node{Kind: Current, Text: "@"}
	case p.accept("last"):
		if p.subscripts == 0 {
			p.fail(sqlstate.SyntaxError, "LAST is allowed only in array subscripts")
		}
		return &Node{Kind: Last, Text: "last"}
	case t.kind == wordToken && (t.text == "true" || t.text == "false" || t.text == "null"):
		return &Node{Kind: Keyword, Text: p.next().text}
	case t.kind == stringToken:
		return &Node{Kind: String, Text: p.next().text}
	case t.kind == variableToken:
		return &Node{Kind: Variable, Text: p.next().text}
	case t.kind == numberToken:
		num, _, err := apd.NewFromString(p.next().text)
		if err == nil && num.Exponent >= -maxExponent && num.Exponent <= maxExponent {
			if num.IsZero() {
				num.Exponent = min(num.Exponent, 0)
			}
			return &Node{Kind: Number, Num: num}
		}
		p.fail(sqlstate.NumericValueOutOfRange, "value overflows numeric format")
	}
	p.unexpected()
	return &Node{}
}

func (p *parser) accessor() *Node {
	switch p.count(); p.next().text {
	case "?":
		p.filters++
		n := &Node{Kind: Filter, Left: p.check(p.parenthesized(), true)}
		p.filters--
		return n
	case "[":
		return p.elements()
	}
	switch {
	case p.accept("*"):
		return &Node{Kind: AllMembers, Text: ".*"}
	case p.accept("**"):
		n := &Node{Kind: Descendants, To: LastLevel}
		if p.accept("{") {
			n.From = p.level()
			if n.To = n.From; p.accept("to") {
				n.To = p.level()
			}
			p.expect("}")
		}
		return n
	case p.tok.kind == stringToken:
		return &Node{Kind: Member, Text: p.next().text}
	}
	name := p.take(wordToken)
	if !p.accept("(") {
		return &Node{Kind: Member, Text: name}
	}
	if name = strings.ToLower(name); name == "datetime" {
		p.fail(sqlstate.FeatureNotSupported, "jsonpath method datetime() is not supported")
	} else if !slices.Contains(methods, name) {
		p.unexpected()
	}
	p.expect(")")
	return &Node{Kind: Method, Text: name}
}

func (p *parser) elements() *Node {
	if p.accept("*") {
		p.expect("]")
		return &Node{Kind: AllElements, Text: "[*]"}
	}
	n := &Node{Kind: Elements}
	p.subscripts++
	for more := true; more; more = p.accept(",") {
		s := Subscript{From: p.check(p.binary(0), false)}
		if p.accept("to") {
			s.To = p.check(p.binary(0), false)
		}
		n.Subscripts = append(n.Subscripts, s)
	}
	p.subscripts--
	p.expect("]")
	return n
}

func (p *parser) level() int {
	if p.accept("last") {
		return LastLevel
	}
	n, err := strconv.ParseInt(p.take(numberToken), 10, 32)
	if err != nil {
		p.unexpected()
	}
	return int(n)
}

package pgbench

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// expr is a constant, a variable, or an operator or function applied to arguments.
type expr struct {
	constant value
	variable string
	op       string // in lower case; "case" has conditions and results in turn, and then the default
	args     []*expr
}

func apply(op string, args ...*expr) *expr { return &expr{op: op, args: args} }

// maxTokens limits an expression, and with it the depth of recursion.
const maxTokens = 10_000

const namePattern = `[A-Za-z_\x{80}-\x{10FFFF}][\w\x{80}-\x{10FFFF}]*`

var (
	tokenPattern = regexp.MustCompile(`^(?::?` + namePattern + `|(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?|<<|>>|<=|>=|<>|!=|[-+*/%=<>|&#~(),])`)
	validName    = regexp.MustCompile(`^` + namePattern + `$`)
)

// Precedences, from the weakest binding. All bitwise operators have the same one, as in pgbench.
const (
	precOr = iota + 1
	precAnd
	precNot
	precIs
	precCompare
	precBitwise
	precAdd
	precMultiply
	precUnary
)

// precedence returns that of an infix or postfix operator, or 0 if the token is none.
func precedence(token string) int {
	switch token {
	case "or":
		return precOr
	case "and":
		return precAnd
	case "is", "isnull", "notnull":
		return precIs
	case "=", "<>", "!=", "<", "<=", ">", ">=":
		return precCompare
	case "|", "#", "&", "<<", ">>":
		return precBitwise
	case "+", "-":
		return precAdd
	case "*", "/", "%":
		return precMultiply
	}
	return 0
}

// exprParser is a precedence-climbing parser. After an error it sees no more tokens.
type exprParser struct {
	tokens []string
	err    error
}

func parseExpr(text string) (*expr, error) {
	p := &exprParser{}
	for text = strings.TrimSpace(text); text != ""; text = strings.TrimSpace(text) {
		token := tokenPattern.FindString(text)
		if token == "" {
			return nil, fmt.Errorf("unexpected character %q in an expression", []rune(text)[0])
		}
		if text = text[len(token):]; token[0] != ':' {
			token = strings.ToLower(token)
		}
		if p.tokens = append(p.tokens, token); len(p.tokens) > maxTokens {
			return nil, fmt.Errorf("the expression has more than %d tokens", maxTokens)
		}
	}
	e := p.expr(precOr)
	if len(p.tokens) > 0 {
		p.unexpected(p.next())
	}
	return e, p.err
}

func (p *exprParser) fail(err error) {
	if p.tokens = nil; p.err == nil {
		p.err = err
	}
}

func (p *exprParser) unexpected(token string) {
	if token == "" {
		p.fail(errors.New("syntax error: the expression is incomplete"))
	} else {
		p.fail(fmt.Errorf("syntax error at %q", token))
	}
}

func (p *exprParser) peek() string {
	if len(p.tokens) == 0 {
		return ""
	}
	return p.tokens[0]
}

func (p *exprParser) next() string {
	token := p.peek()
	p.accept(token)
	return token
}

func (p *exprParser) accept(token string) bool {
	if len(p.tokens) == 0 || p.tokens[0] != token {
		return false
	}
	p.tokens = p.tokens[1:]
	return true
}

func (p *exprParser) expect(token string) {
	if !p.accept(token) {
		p.unexpected(p.peek())
	}
}

// expr parses an expression whose operators have at least the given precedence.
func (p *exprParser) expr(least int) *expr {
	left := p.operand()
	for precedence(p.peek()) >= least {
		op := p.next()
		prec := precedence(op)
		if prec == precIs {
			left = p.isTest(op, left)
			continue
		}
		left = apply(op, left, p.expr(prec+1))
		if prec == precCompare && precedence(p.peek()) == precCompare { // comparisons do not associate
			p.unexpected(p.peek())
		}
	}
	return left
}

// isTest parses the rest of IS [NOT] NULL, TRUE or FALSE, or of ISNULL or NOTNULL.
func (p *exprParser) isTest(op string, operand *expr) *expr {
	negate, want := op == "notnull", &expr{}
	if op == "is" {
		negate = p.accept("not")
		if !slices.Contains([]string{"null", "true", "false"}, p.peek()) {
			p.unexpected(p.peek())
		}
		want = p.operand()
	}
	if negate {
		return apply("not", apply("is", operand, want))
	}
	return apply("is", operand, want)
}

func (p *exprParser) operand() *expr {
	switch token := p.next(); {
	case token == "(":
		e := p.expr(precOr)
		p.expect(")")
		return e
	case token == "+":
		return p.expr(precUnary)
	case token == "-" && p.accept("9223372036854775808"):
		return &expr{constant: intValue(math.MinInt64)}
	case token == "-":
		return apply("-", &expr{constant: intValue(0)}, p.expr(precUnary))
	case token == "~":
		return apply("#", &expr{constant: intValue(-1)}, p.expr(precBitwise+1))
	case token == "not":
		return apply("not", p.expr(precNot))
	case token == "case":
		return p.caseExpr()
	case token == "null":
		return &expr{}
	case token == "true", token == "false":
		return &expr{constant: boolValue(token == "true")}
	case strings.HasPrefix(token, ":"):
		return &expr{variable: token[1:]}
	case validName.MatchString(token) && p.accept("("):
		return p.call(token)
	case strings.IndexAny(token, ".0123456789") == 0:
		return p.number(token)
	default:
		p.unexpected(token)
		return &expr{}
	}
}

func (p *exprParser) number(token string) *expr {
	var v value
	var err error
	if strings.ContainsAny(token, ".e") {
		v.kind = kindDouble
		v.f, err = strconv.ParseFloat(token, 64)
	} else {
		v.kind = kindInt
		v.i, err = strconv.ParseInt(token, 10, 64)
	}
	if err != nil {
		p.fail(fmt.Errorf("the constant %s is out of range", token))
	}
	return &expr{constant: v}
}

func (p *exprParser) caseExpr() *expr {
	e := apply("case")
	p.expect("when")
	for more := true; more; more = p.accept("when") {
		condition := p.expr(precOr)
		p.expect("then")
		e.args = append(e.args, condition, p.expr(precOr))
	}
	otherwise := &expr{}
	if p.accept("else") {
		otherwise = p.expr(precOr)
	}
	p.expect("end")
	e.args = append(e.args, otherwise)
	return e
}

func (p *exprParser) call(name string) *expr {
	e := apply(name)
	for more := p.peek() != ")"; more; more = p.accept(",") {
		e.args = append(e.args, p.expr(precOr))
	}
	p.expect(")")
	least, most, seeded := signature(name)
	switch n := len(e.args); {
	case least < 0:
		p.fail(fmt.Errorf("unknown function %s", name))
	case n < least || n > most:
		p.fail(fmt.Errorf("wrong number of arguments for %s: %d", name, n))
	case seeded && n < most:
		e.args = append(e.args, &expr{variable: "default_seed"})
	}
	return e
}

// signature returns how many arguments a function takes, or -1 if there is no such function. seeded
// reports that the last one is a seed, with the default :default_seed.
func signature(name string) (least, most int, seeded bool) {
	switch name {
	case "pi":
		return 0, 0, false
	case "abs", "debug", "double", "exp", "int", "ln", "sqrt":
		return 1, 1, false
	case "mod", "pow", "power", "random":
		return 2, 2, false
	case "random_exponential", "random_gaussian", "random_zipfian":
		return 3, 3, false
	case "greatest", "least":
		return 1, 16, false
	case "hash", "hash_fnv1a", "hash_murmur2":
		return 1, 2, true
	case "permute":
		return 2, 3, true
	}
	return -1, -1, false
}

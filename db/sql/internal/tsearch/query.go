package tsearch

import (
	"strconv"

	"simulacrum/db/sql/sqlstate"
)

// Op is the kind of a node of a query. The operators are in the order of their precedence.
type Op uint8

// The kinds of nodes.
const (
	Or Op = iota + 1
	And
	Phrase // Right follows Left at a distance
	Not    // of Right
	Operand
	stopWord // holds the place of an ignored word until withoutStopWords removes it
)

// Limits of a query.
const (
	maxDistance = 1 << 14
	maxNodes    = 10000
)

// Query is a node of a query. The empty query is nil, and matches nothing.
type Query struct {
	Op          Op
	Left, Right *Query
	Distance    int // of Phrase

	Word    string
	Prefix  bool  // the operand matches every lexeme that begins with Word
	Weights uint8 // a bit for each weight that the operand matches, or 0 for all
}

// Combine joins two queries with a binary operator. If one is empty it returns the other.
func Combine(op Op, left, right *Query, distance int) *Query {
	switch {
	case left == nil:
		return right
	case right == nil:
		return left
	}
	return &Query{Op: op, Left: left, Right: right, Distance: distance}
}

// Size returns the number of operands and operators.
func (q *Query) Size() int {
	if q == nil {
		return 0
	}
	return 1 + q.Left.Size() + q.Right.Size()
}

// CheckDistance returns an error if a phrase cannot have the distance.
func CheckDistance(n int) error {
	if n < 0 || n > maxDistance {
		return sqlstate.New(sqlstate.InvalidParameterValue, "distance in phrase operator must be an integer value between zero and %d inclusive", maxDistance)
	}
	return nil
}

func errQueryTooLarge() error {
	return sqlstate.New(sqlstate.ProgramLimitExceeded, "tsquery is too large: it may have %d operands and operators", maxNodes)
}

// ParseQuery parses the text of a tsquery, such as "cat & !(dog:* <-> food:AB)".
func ParseQuery(text string) (*Query, error) {
	return parseQuery(text, func(operand *Query) (*Query, error) { return operand, checkWord(operand.Word) })
}

type queryParser struct {
	scanner
	normalize func(operand *Query) (*Query, error)
	nodes     int
}

func parseQuery(text string, normalize func(operand *Query) (*Query, error)) (*Query, error) {
	p := queryParser{scanner: scanner{text: text, what: "tsquery"}, normalize: normalize}
	if p.skipSpace(); p.done() {
		return nil, nil
	}
	q, err := p.binary(Or)
	if err == nil && !p.done() {
		err = p.syntaxError()
	}
	return q, err
}

// binary parses a chain of one operator, whose operands have operators of higher precedence.
func (p *queryParser) binary(op Op) (*Query, error) {
	if op == Not {
		return p.unary()
	}
	q, err := p.binary(op + 1)
	for err == nil {
		if p.skipSpace(); !p.accept(" |&<"[op]) {
			break
		}
		q = &Query{Op: op, Left: q}
		if op == Phrase {
			if q.Distance, err = p.distance(); err != nil {
				break
			}
		}
		q.Right, err = p.binary(op + 1)
	}
	return q, err
}

// distance reads the rest of <-> or <N>.
func (p *queryParser) distance() (int, error) {
	n, ok := 1, p.accept('-')
	if !ok {
		n, ok = p.number()
	}
	if !ok || !p.accept('>') {
		return 0, p.syntaxError()
	}
	return n, CheckDistance(n)
}

func (p *queryParser) unary() (*Query, error) {
	if p.nodes++; p.nodes > maxNodes {
		return nil, errQueryTooLarge()
	}
	p.skipSpace()
	switch {
	case p.accept('!'):
		q, err := p.unary()
		return &Query{Op: Not, Right: q}, err
	case p.accept('('):
		q, err := p.binary(Or)
		if err == nil && !p.accept(')') {
			err = p.syntaxError()
		}
		return q, err
	case p.peek() == ':':
		return nil, p.syntaxError()
	}
	word, err := p.word(operatorCharacters)
	if err != nil {
		return nil, err
	}
	q := &Query{Op: Operand, Word: word}
	for more := p.accept(':'); more; {
		if w, ok := ParseWeight(p.peek()); ok {
			q.Weights |= 1 << w
			p.at++
		} else if more = p.accept('*'); more {
			q.Prefix = true
		}
	}
	return p.normalize(q)
}

const operatorCharacters = "!&|()<"

// String returns the canonical text of the query.
func (q *Query) String() string {
	if q == nil {
		return ""
	}
	return string(q.appendText(nil, Or))
}

// appendText puts the query in parentheses if its operator has a precedence below least.
func (q *Query) appendText(b []byte, least Op) []byte {
	switch {
	case q.Op < least:
		return append(q.appendText(append(b, "( "...), Or), " )"...)
	case q.Op == Not:
		return q.Right.appendText(append(b, '!'), Not)
	case q.Op == Operand:
		if b = appendQuoted(b, q.Word); q.Prefix || q.Weights != 0 {
			b = append(b, ':')
		}
		if q.Prefix {
			b = append(b, '*')
		}
		for w := 3; w >= 0; w-- {
			if q.Weights&(1<<w) != 0 {
				b = append(b, Weight(w).letter())
			}
		}
		return b
	}
	b = q.Left.appendText(b, q.Op)
	switch {
	case q.Op != Phrase:
		return q.Right.appendText(append(b, ' ', " |&"[q.Op], ' '), q.Op)
	case q.Distance == 1:
		b = append(b, " <-> "...)
	default:
		b = append(strconv.AppendInt(append(b, " <"...), int64(q.Distance), 10), "> "...)
	}
	return q.Right.appendText(b, Not)
}

// withoutStopWords removes stop words. The gaps that they leave widen the distances of phrases:
// before and after are those at the edges of the result, which its parent must add.
func (q *Query) withoutStopWords() (_ *Query, before, after int) {
	switch {
	case q == nil || q.Op == stopWord:
		return nil, 0, 0
	case q.Op == Operand:
		return q, 0, 0
	}
	left, leftBefore, leftAfter := q.Left.withoutStopWords()
	right, rightBefore, rightAfter := q.Right.withoutStopWords()
	switch {
	case q.Op == Not && right == nil:
		return nil, rightBefore, rightAfter
	case q.Op == Not:
		return &Query{Op: Not, Right: right}, rightBefore, rightAfter
	case left == nil && right == nil && q.Op != Phrase:
		return nil, max(leftBefore, rightBefore), max(leftBefore, rightBefore)
	case left == nil && right == nil:
		width := leftBefore + q.Distance + rightBefore
		return nil, width, width
	case left == nil:
		return right, leftBefore + q.Distance + rightBefore, rightAfter
	case right == nil:
		return left, leftBefore, leftAfter + q.Distance + rightAfter
	case q.Op == Phrase:
		return Combine(Phrase, left, right, min(q.Distance+leftAfter+rightBefore, maxDistance)), leftBefore, rightAfter
	}
	return Combine(q.Op, left, right, 0), 0, 0
}

// Package jsonpath parses and prints the SQL/JSON path language as PostgreSQL 15 has it, except for
// the method datetime. Package builtins evaluates paths.
package jsonpath

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/cockroachdb/apd/v3"
)

// Path is a parsed path.
type Path struct {
	Strict bool
	Expr   *Node
}

// Kind is the kind of a Node.
type Kind uint8

// The kinds of expressions, of predicates and of accessors.
const (
	Root       Kind = iota // $
	Current                // @
	Last                   // the last index of the innermost array
	Variable               // $Text
	String                 // Text
	Number                 // Num
	Keyword                // Text is true, false or null
	Sign                   // Text Left
	Arithmetic             // Left Text Right

	Logical    // Left Text Right, for && and ||
	Comparison // Left Text Right, including "starts with"
	Not        // of Left
	IsUnknown  // of Left
	Exists     // of Left
	LikeRegex  // Left against the pattern Text, with Flags

	Member      // .Text
	AllMembers  // .*
	Descendants // .**{From to To}
	AllElements // [*]
	Elements    // [Subscripts]
	Filter      // ?(Left)
	Method      // .Text()
)

// LastLevel stands for "last" in the levels of Descendants.
const LastLevel = 1<<31 - 1

// Node is an expression, a predicate or an accessor.
type Node struct {
	Kind        Kind
	Text, Flags string
	Num         *apd.Decimal
	Left, Right *Node
	From, To    int
	Subscripts  []Subscript
	// Accessors are applied to the value of the node, in order.
	Accessors []*Node
}

// Subscript is an index, or a range of them if To is set.
type Subscript struct{ From, To *Node }

// IsCondition reports whether the node, before its accessors, has a truth value.
func (n *Node) IsCondition() bool { return n.Kind >= Logical && n.Kind <= LikeRegex }

// isPredicate reports whether the node may stand where the grammar wants a predicate.
func (n *Node) isPredicate() bool { return n.IsCondition() && n.Accessors == nil }

// precedences has the binary operators.
var precedences = map[string]int{
	"||": 0, "&&": 1, "==": 2, "!=": 2, "<": 2, "<=": 2, ">": 2, ">=": 2, "starts with": 2, "+": 3, "-": 3, "*": 4, "/": 4, "%": 4,
}

const (
	comparisonPrecedence = 2
	signPrecedence       = 5
)

func (n *Node) precedence() int {
	switch n.Kind {
	case Logical, Comparison, Arithmetic:
		return precedences[n.Text]
	case Sign:
		return signPrecedence
	}
	return signPrecedence + 1
}

// String returns the canonical text of the path.
func (p *Path) String() string {
	var b strings.Builder
	if p.Strict {
		b.WriteString("strict ")
	}
	p.Expr.print(&b, true)
	return b.String()
}

// print writes a node and its accessors. With enclose, an operation is put in parentheses.
func (n *Node) print(b *strings.Builder, enclose bool) {
	operation := n.precedence() <= signPrecedence || n.Kind == LikeRegex
	if operation && enclose || n.Accessors != nil && (operation || n.Kind == Number || n.IsCondition()) {
		b.WriteByte('(')
		n.printHead(b)
		b.WriteByte(')')
	} else {
		n.printHead(b)
	}
	for _, a := range n.Accessors {
		a.printHead(b)
	}
}

//house:flat one case for each kind of node
func (n *Node) printHead(b *strings.Builder) {
	operand := func(x *Node) { x.print(b, x.precedence() <= n.precedence()) }
	between := func(before, after string) {
		b.WriteString(before)
		n.Left.print(b, false)
		b.WriteString(after)
	}
	switch n.Kind {
	case Root, Current, Last, Keyword, AllMembers, AllElements:
		b.WriteString(n.Text)
	case Variable:
		b.WriteString("$" + quote(n.Text))
	case String:
		b.WriteString(quote(n.Text))
	case Number:
		b.WriteString(n.Num.Text('f'))
	case Sign:
		b.WriteString(n.Text)
		operand(n.Left)
	case Arithmetic, Logical, Comparison:
		operand(n.Left)
		b.WriteString(" " + n.Text + " ")
		operand(n.Right)
	case Not:
		between("!(", ")")
	case IsUnknown:
		between("(", ") is unknown")
	case Exists:
		between("exists (", ")")
	case Filter:
		between("?(", ")")
	case LikeRegex:
		operand(n.Left)
		if b.WriteString(" like_regex " + quote(n.Text)); n.Flags != "" {
			b.WriteString(" flag " + quote(n.Flags))
		}
	case Member:
		b.WriteString("." + quote(n.Text))
	case Method:
		b.WriteString("." + n.Text + "()")
	case Descendants:
		switch b.WriteString(".**"); {
		case n.From == n.To:
			b.WriteString("{" + levelText(n.From) + "}")
		case n.From != 0 || n.To != LastLevel:
			b.WriteString("{" + levelText(n.From) + " to " + levelText(n.To) + "}")
		}
	case Elements:
		separator := "["
		for _, s := range n.Subscripts {
			b.WriteString(separator)
			separator = ","
			if s.From.print(b, false); s.To != nil {
				b.WriteString(" to ")
				s.To.print(b, false)
			}
		}
		b.WriteByte(']')
	}
}

func levelText(level int) string {
	if level == LastLevel {
		return "last"
	}
	return strconv.Itoa(level)
}

// quote returns a string as JSON writes it.
func quote(s string) string {
	b := []byte{'"'}
	for i := range len(s) {
		if at := strings.IndexByte("\"\\\b\f\n\r\t", s[i]); at >= 0 {
			b = append(b, '\\', `"\bfnrt`[at])
		} else if s[i] < ' ' {
			b = fmt.Appendf(b, `\u%04x`, s[i])
		} else {
			b = append(b, s[i])
		}
	}
	return string(append(b, '"'))
}

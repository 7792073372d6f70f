package scalar

import (
	"fmt"
	"strconv"
	"strings"

	"simulacrum/db/sql/types"
)

var compareSigns = [...]string{"=", "<>", "<", "<=", ">", ">=", "IS NOT DISTINCT FROM", "IS DISTINCT FROM"}

// String is the operator as SQL writes it.
func (op CompareOp) String() string { return compareSigns[op] }

// Swap is the operator that says the same with its sides exchanged.
func (op CompareOp) Swap() CompareOp {
	switch op {
	case LT:
		return GT
	case LE:
		return GE
	case GT:
		return LT
	case GE:
		return LE
	}
	return op
}

// Negate is the operator that is true where op is false, NULLs aside.
func (op CompareOp) Negate() CompareOp {
	return [...]CompareOp{NE, EQ, GE, GT, LE, LT, IsDistinctFrom, IsNotDistinctFrom}[op]
}

// String writes e as EXPLAIN shows it. names gives the columns' names; if it is nil, column 3 is @3.
func String(e Expr, names func(Col) string) string {
	p := &printer{names: names}
	p.expr(e, 0)
	return p.b.String()
}

// Canonical is a text that is the same for expressions that are Equal and differs for others, but for
// subqueries, which it does not tell apart: where there is one, equal texts have to be followed by Equal.
func Canonical(e Expr) string {
	p := &printer{exact: true}
	p.expr(e, 0)
	return p.b.String()
}

type printer struct {
	b     strings.Builder
	names func(Col) string
	exact bool // types of everything, since equal texts must mean equal expressions
}

// Levels of precedence, loosest first.
const (
	orLevel = iota + 1
	andLevel
	notLevel
	isLevel
	compareLevel
	otherLevel
	sumLevel
	productLevel
	postfixLevel
)

func (p *printer) typ(t *types.Type) {
	if p.exact {
		p.b.WriteString("‹" + t.SQL() + "›")
	}
}

func (p *printer) paren(level, outer int, f func()) {
	if p.exact || level < outer {
		p.b.WriteByte('(')
		defer p.b.WriteByte(')')
	}
	f()
}

func (p *printer) list(args []Expr, sep string, level int) {
	for i, a := range args {
		if i > 0 {
			p.b.WriteString(sep)
		}
		p.expr(a, level)
	}
}

func (p *printer) expr(e Expr, outer int) {
	switch e := e.(type) {
	case nil:
		p.b.WriteString("NULL")
	case *Const:
		p.b.WriteString(Literal(e.Value, e.Typ))
		p.typ(e.Typ)
	case *Var:
		if p.names != nil {
			p.b.WriteString(p.names(e.Col))
			return
		}
		p.b.WriteString("@" + strconv.Itoa(int(e.Col)))
	case *Placeholder:
		p.b.WriteString("$" + strconv.Itoa(e.N))
		p.typ(e.Typ)
	case *And:
		p.paren(andLevel, outer, func() { p.list(e.Args, " AND ", andLevel+1) })
	case *Or:
		p.paren(orLevel, outer, func() { p.list(e.Args, " OR ", orLevel+1) })
	case *Not:
		p.paren(notLevel, outer, func() {
			p.b.WriteString("NOT ")
			p.expr(e.X, notLevel)
		})
	case *Compare:
		p.paren(compareLevel, outer, func() {
			p.expr(e.Left, compareLevel+1)
			p.b.WriteString(" " + e.Op.String() + " ")
			p.expr(e.Right, compareLevel+1)
		})
	case *IsNull:
		p.paren(isLevel, outer, func() {
			p.expr(e.X, isLevel+1)
			p.b.WriteString(map[bool]string{false: " IS NULL", true: " IS NOT NULL"}[e.Not])
		})
	case *In:
		p.paren(compareLevel, outer, func() {
			p.expr(e.X, compareLevel+1)
			p.b.WriteString(" IN (")
			p.list(e.List, ", ", 0)
			p.b.WriteByte(')')
		})
	default:
		p.rest(e, outer)
	}
}

func (p *printer) rest(e Expr, outer int) {
	switch e := e.(type) {
	case *Quantified:
		p.paren(compareLevel, outer, func() {
			p.expr(e.X, compareLevel+1)
			op := e.Op.String()
			if e.Overload != nil {
				op = e.Overload.Name
			}
			p.b.WriteString(" " + op + map[bool]string{false: " ANY (", true: " ALL ("}[e.All])
			p.expr(e.Array, 0)
			p.b.WriteByte(')')
		})
	case *Call:
		p.call(e, outer)
	case *Cast:
		p.expr(e.X, postfixLevel)
		p.b.WriteString("::" + e.Typ.SQL())
		if p.exact {
			p.b.WriteByte('0' + byte(e.Kind))
		}
	case *Case:
		p.caseExpr(e)
	case *Coalesce:
		p.b.WriteString("COALESCE(")
		p.list(e.Args, ", ", 0)
		p.b.WriteByte(')')
	case *Array:
		p.b.WriteString("ARRAY[")
		p.list(e.Items, ", ", 0)
		p.b.WriteByte(']')
		p.typ(e.Typ)
	case *Tuple:
		p.b.WriteByte('(')
		p.list(e.Items, ", ", 0)
		if len(e.Items) == 1 {
			p.b.WriteByte(',')
		}
		p.b.WriteByte(')')
	case *Field:
		p.b.WriteByte('(')
		p.expr(e.X, 0)
		p.b.WriteString(").")
		if t := e.X.Type(); t != nil && e.Index < len(t.Labels) {
			p.b.WriteString(t.Labels[e.Index])
		} else {
			p.b.WriteString("@" + strconv.Itoa(e.Index+1))
		}
	case *Subscript:
		p.expr(e.X, postfixLevel)
		for _, ix := range e.Index {
			p.index(ix)
		}
	case *Subquery:
		p.subquery(e)
	}
}

func (p *printer) index(ix Index) {
	p.b.WriteByte('[')
	if ix.Low != nil {
		p.expr(ix.Low, 0)
	}
	if ix.Slice {
		p.b.WriteByte(':')
	}
	if ix.High != nil {
		p.expr(ix.High, 0)
	}
	p.b.WriteByte(']')
}

func (p *printer) call(e *Call, outer int) {
	name := e.Overload.Name
	isOperator := name != "" && strings.IndexByte("+-*/%^|&#<>=~!@?", name[0]) >= 0 || strings.Contains(name, "LIKE") || strings.Contains(name, "SIMILAR")
	level := otherLevel
	switch name {
	case "+", "-":
		level = sumLevel
	case "*", "/", "//", "%", "^":
		level = productLevel
	}
	switch {
	case isOperator && len(e.Args) == 2:
		p.paren(level, outer, func() {
			p.expr(e.Args[0], level)
			p.b.WriteString(" " + name + " ")
			p.expr(e.Args[1], level+1)
		})
	case isOperator && len(e.Args) == 1:
		p.paren(productLevel, outer, func() {
			p.b.WriteString(name)
			p.expr(e.Args[0], postfixLevel)
		})
	default:
		p.b.WriteString(name + "(")
		p.list(e.Args, ", ", 0)
		p.b.WriteByte(')')
	}
	p.typ(e.Typ)
}

func (p *printer) caseExpr(e *Case) {
	p.b.WriteString("CASE")
	if e.X != nil {
		p.b.WriteByte(' ')
		p.expr(e.X, 0)
	}
	for _, w := range e.Whens {
		p.b.WriteString(" WHEN ")
		p.expr(w.Cond, 0)
		p.b.WriteString(" THEN ")
		p.expr(w.Then, 0)
	}
	if e.Else != nil {
		p.b.WriteString(" ELSE ")
		p.expr(e.Else, 0)
	}
	p.b.WriteString(" END")
	p.typ(e.Typ)
}

func (p *printer) subquery(e *Subquery) {
	switch e.Kind {
	case ExistsQuery:
		p.b.WriteString("EXISTS ")
	case ArrayQuery:
		p.b.WriteString("ARRAY ")
	case AnyQuery, AllQuery:
		p.expr(e.Left, compareLevel+1)
		p.b.WriteString(" " + e.Op.String() + map[bool]string{false: " ALL ", true: " ANY "}[e.Kind == AnyQuery])
	}
	p.b.WriteString("(subquery")
	for _, c := range e.Outer {
		p.b.WriteByte(' ')
		p.expr(&Var{Col: c}, 0)
	}
	if s, ok := e.Input.(fmt.Stringer); ok && p.exact {
		p.b.WriteString(" " + s.String())
	}
	p.b.WriteByte(')')
}

// Literal writes a value as a literal of SQL: 'it”s', 12, NULL, '2020-01-02'.
func Literal(d types.Datum, t *types.Type) string {
	switch x := d.(type) {
	case nil:
		return "NULL"
	case types.Bool:
		return strconv.FormatBool(bool(x))
	case types.Int, types.Decimal:
		return types.FormatText(d, t, nil)
	case types.Float:
		s := types.FormatText(d, t, nil)
		if !strings.ContainsAny(s, ".eIN") {
			s += ".0"
		}
		return s
	case *types.Tuple:
		parts := make([]string, len(x.Items))
		for i, it := range x.Items {
			var ft *types.Type
			if t != nil && i < len(t.Fields) {
				ft = t.Fields[i]
			}
			parts[i] = Literal(it, ft)
		}
		return "(" + strings.Join(parts, ", ") + ")"
	}
	return "'" + strings.ReplaceAll(types.FormatText(d, t, nil), "'", "''") + "'"
}

// Equal tells whether two expressions are the same, types included.
func Equal(a, b Expr) bool {
	if a == b {
		return true
	}
	if a == nil || b == nil {
		return false
	}
	ka, kb := Children(a), Children(b)
	if len(ka) != len(kb) || !sameTop(a, b) {
		return false
	}
	for i := range ka {
		if !Equal(ka[i], kb[i]) {
			return false
		}
	}
	return true
}

// sameTop compares two expressions without their children.
func sameTop(a, b Expr) bool {
	switch a := a.(type) {
	case *Const:
		b, ok := b.(*Const)
		return ok && types.Equal(a.Typ, b.Typ) && (a.Value == nil) == (b.Value == nil) && Literal(a.Value, a.Typ) == Literal(b.Value, b.Typ)
	case *Var:
		b, ok := b.(*Var)
		return ok && a.Col == b.Col
	case *Placeholder:
		b, ok := b.(*Placeholder)
		return ok && a.N == b.N && types.Equal(a.Typ, b.Typ)
	case *And:
		_, ok := b.(*And)
		return ok
	case *Or:
		_, ok := b.(*Or)
		return ok
	case *Not:
		_, ok := b.(*Not)
		return ok
	case *Compare:
		b, ok := b.(*Compare)
		return ok && a.Op == b.Op
	case *IsNull:
		b, ok := b.(*IsNull)
		return ok && a.Not == b.Not
	case *In:
		_, ok := b.(*In)
		return ok
	case *Quantified:
		b, ok := b.(*Quantified)
		return ok && a.Op == b.Op && a.All == b.All && a.Overload == b.Overload
	case *Call:
		b, ok := b.(*Call)
		return ok && (a.Overload == b.Overload || a.Overload.Instance != "" && a.Overload.Instance == b.Overload.Instance) && types.Equal(a.Typ, b.Typ)
	case *Cast:
		b, ok := b.(*Cast)
		return ok && types.Equal(a.Typ, b.Typ) && a.Kind == b.Kind
	case *Case:
		b, ok := b.(*Case)
		return ok && (a.X == nil) == (b.X == nil) && (a.Else == nil) == (b.Else == nil) && types.Equal(a.Typ, b.Typ)
	case *Coalesce:
		b, ok := b.(*Coalesce)
		return ok && types.Equal(a.Typ, b.Typ)
	}
	return sameRest(a, b)
}

func sameRest(a, b Expr) bool {
	switch a := a.(type) {
	case *Array:
		b, ok := b.(*Array)
		return ok && types.Equal(a.Typ, b.Typ)
	case *Tuple:
		_, ok := b.(*Tuple)
		return ok
	case *Field:
		b, ok := b.(*Field)
		return ok && a.Index == b.Index
	case *Subscript:
		b, ok := b.(*Subscript)
		if !ok || len(a.Index) != len(b.Index) {
			return false
		}
		for i, ix := range a.Index {
			o := b.Index[i]
			if ix.Slice != o.Slice || (ix.Low == nil) != (o.Low == nil) || (ix.High == nil) != (o.High == nil) {
				return false
			}
		}
		return true
	case *Subquery:
		b, ok := b.(*Subquery)
		return ok && a.Kind == b.Kind && a.Op == b.Op && a.Input == b.Input
	}
	return false
}

// Hash is the same for equal expressions.
func Hash(e Expr) uint64 {
	h := uint64(14695981039346656037)
	for _, c := range []byte(Canonical(e)) {
		h = (h ^ uint64(c)) * 1099511628211
	}
	return h
}

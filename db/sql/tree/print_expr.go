package tree

import (
	"encoding/hex"
	"fmt"
	"strings"

	"simulacrum/db/sql/types"
)

// How tightly expressions bind, as in the parser: what binds less than its place asks for gets parentheses.
const (
	bindOr = iota + 1
	bindAnd
	bindNot
	bindIs
	bindCompare
	bindIn
	bindOther
	bindAdd
	bindMul
	bindPower
	bindAt
	bindCollate
	bindUnary
	bindPostfix // casts and subscripts
	bindPrimary
)

func binds(x Expr) int {
	switch x := x.(type) {
	case *Or:
		return bindOr
	case *And:
		return bindAnd
	case *Not:
		return bindNot
	case *Is:
		return bindIs
	case *Like, *In, *Between:
		return bindIn
	case *Quantified:
		return bindingOf(x.Op)
	case *Binary:
		return bindingOf(x.Op)
	case *Collate:
		return bindCollate
	case *Unary:
		if x.Op == "-" || x.Op == "+" {
			return bindUnary
		}
		return bindOther
	case *Cast, *Annotate, *Subscript:
		return bindPostfix
	case *Field:
		return bindPostfix
	case *Func:
		if x.atTimeZone() {
			return bindAt
		}
	}
	return bindPrimary
}

func bindingOf(op string) int {
	switch op {
	case "IS DISTINCT FROM", "IS NOT DISTINCT FROM":
		return bindIs
	case "=", "<", ">", "<=", ">=", "<>":
		return bindCompare
	case "LIKE", "ILIKE", "NOT LIKE", "NOT ILIKE":
		return bindIn
	case "+", "-":
		return bindAdd
	case "*", "/", "%", "//":
		return bindMul
	case "^":
		return bindPower
	}
	return bindOther
}

// atTimeZone reports whether a call prints as x AT TIME ZONE y.
func (f *Func) atTimeZone() bool {
	return len(f.Name) == 1 && f.Name[0] == "timezone" && len(f.Args) == 2 && f.plain()
}

// plain reports whether a call has nothing but arguments.
func (f *Func) plain() bool {
	return !f.Star && !f.Distinct && !f.Variadic && f.OrderBy == nil && f.Within == nil && f.Filter == nil && f.Over == nil
}

// operator reports whether an expression has operands of its own. Where it is an operand itself it gets parentheses, needed or not, as in
// CockroachDB: so people need not know how tightly operators bind.
func operator(x Expr) bool {
	switch x := x.(type) {
	case *And, *Or, *Not, *Binary, *Like, *In, *Between, *Is, *Quantified:
		return true
	case *Unary:
		_, number := x.X.(*NumLit)
		return !number
	}
	return false
}

// at writes an operand where an expression that binds at least as tightly as min is expected.
func (p *printer) at(x Expr, min int) {
	if binds(x) < min || operator(x) {
		p.put("(", x, ")")
		return
	}
	p.put(x)
}

// expr writes an expression; false if n is none.
func (p *printer) expr(n Node) bool {
	switch x := n.(type) {
	case *And:
		p.infix(x.Left, "AND", x.Right, bindAnd)
	case *Or:
		p.infix(x.Left, "OR", x.Right, bindOr)
	case *Not:
		p.put("NOT ")
		p.at(x.X, bindNot)
	case *Binary:
		b := bindingOf(x.Op)
		if b == bindCompare || b == bindIs {
			p.at(x.Left, b+1)
			p.put(" ", x.Op, " ")
			p.at(x.Right, b+1)
			break
		}
		p.infix(x.Left, x.Op, x.Right, b)
	case *Unary:
		p.unary(x)
	case *Like, *Is, *Between, *In, *Quantified:
		p.predicate(x)
	case *Case:
		p.caseOf(x)
	case *Cast:
		p.at(x.X, bindPostfix)
		p.put("::", x.Type)
	case *Annotate:
		p.at(x.X, bindPostfix)
		p.put(":::", x.Type)
	case *InDialect:
		p.put(x.Dialect.Mark(), "(", x.X, ")")
	case *Collate:
		p.at(x.X, bindCollate)
		p.put(" COLLATE ", name(x.Locale))
	case *Subscript:
		p.subscript(x)
	case *Field:
		p.put("(", x.X, ").")
		if x.Index > 0 {
			p.put("@", int64(x.Index))
		} else {
			p.put(name(x.Name))
		}
	case *Func:
		p.call(x)
	default:
		return p.operand(n)
	}
	return true
}

func (p *printer) infix(left Expr, op string, right Expr, b int) {
	p.at(left, b)
	p.put(" ", op, " ")
	p.at(right, b+1)
}

func (p *printer) unary(x *Unary) {
	p.put(x.Op)
	inner := &printer{}
	if x.Op == "-" || x.Op == "+" {
		inner.at(x.X, bindUnary)
	} else {
		inner.at(x.X, bindOther+1)
	}
	s := inner.b.String()
	if strings.IndexByte("+-*/<>=~!@#%^&|?", s[0]) >= 0 {
		s = " " + s
	}
	p.put(s)
}

// operand writes literals, names and what has brackets of its own.
func (p *printer) operand(n Node) bool {
	switch x := n.(type) {
	case *NumLit:
		p.put(x.Text)
	case *StrLit:
		p.put(text(x.Value))
	case *BytesLit:
		if x.Plain {
			p.put("b'", escapeBytes(x.Value), "'")
		} else {
			p.put("x'", hex.EncodeToString([]byte(x.Value)), "'")
		}
	case *BitLit:
		p.put("B'", x.Bits, "'")
	case *BoolLit:
		p.put(strings.ToUpper(formatBool(x.Value)))
	case *NullLit:
		p.put("NULL")
	case *CurrentOf:
		p.put("CURRENT OF ", name(x.Cursor))
	case *DefaultLit:
		p.put("DEFAULT")
	case *Param:
		p.put("$", int64(x.N))
	case *ColumnRef:
		joined(p, x.Parts, ".")
	case *Star:
		if x.X != nil {
			p.put("(", x.X, ").")
		}
		for _, n := range x.Parts {
			p.put(name(n), ".")
		}
		p.put("*")
	case *ArrayLit:
		p.put("ARRAY[")
		list(p, x.Items)
		p.put("]")
	case *Row:
		p.row(x)
	case *Subquery:
		p.put([]string{"", "EXISTS ", "ARRAY"}[x.Kind], "(", x.Query, ")")
	case *GroupingSet:
		p.grouping(x)
	case *Value:
		p.value(x)
	default:
		return false
	}
	return true
}

func formatBool(b bool) string {
	if b {
		return "true"
	}
	return "false"
}

// value writes what a program put into a tree.
func (p *printer) value(x *Value) {
	switch d := x.Datum.(type) {
	case nil:
		p.put("NULL")
	case types.Int:
		p.put("(", int64(d), ")")
	case types.String:
		p.put(text(d))
	case types.Bool:
		p.put(strings.ToUpper(formatBool(bool(d))))
	case interface{ String() string }:
		p.put(text(d.String()))
	default:
		p.put("/* a value without a text form */ NULL")
	}
}

func (p *printer) row(x *Row) {
	p.put(when(x.Labels != nil, "("), when(x.Explicit, "ROW"), "(")
	list(p, x.Items)
	p.put(when(len(x.Items) == 1 && !x.Explicit, ","), ")")
	if x.Labels != nil {
		p.put(" AS ", names(x.Labels), ")")
	}
}

func (p *printer) subscript(x *Subscript) {
	parenthesize := x.Separate
	switch x.X.(type) {
	case *Cast, *Annotate:
		parenthesize = true
	}
	if parenthesize {
		p.put("(", x.X, ")")
	} else {
		p.at(x.X, bindPostfix)
	}
	p.brackets(x)
}

// brackets writes [i] or [i:j].
func (p *printer) brackets(x *Subscript) {
	p.put("[")
	if x.Low != nil {
		p.put(x.Low)
	}
	if x.Slice {
		p.put(":")
		if x.High != nil {
			p.put(x.High)
		}
	}
	p.put("]")
}

// predicate writes the conditions that are words.
func (p *printer) predicate(n Node) {
	switch x := n.(type) {
	case *Like:
		p.at(x.X, bindIn+1)
		p.put(when(x.Not, " NOT"), " ", x.Op, " ")
		p.at(x.Pattern, bindIn+1)
		if x.Escape != nil {
			p.put(" ESCAPE ")
			p.at(x.Escape, bindIn+1)
		}
	case *Is:
		p.at(x.X, bindIs+1)
		p.put(" IS ", when(x.Not, "NOT "), x.What)
		if x.What == "OF" {
			p.put(" (")
			list(p, x.Of)
			p.put(")")
		}
	case *Between:
		p.at(x.X, bindIn+1)
		p.put(when(x.Not, " NOT"), " BETWEEN ", when(x.Symmetric, "SYMMETRIC "))
		p.at(x.Low, bindIn+1)
		p.put(" AND ")
		p.at(x.High, bindIn+1)
	case *In:
		p.at(x.X, bindIn+1)
		p.put(when(x.Not, " NOT"), " IN (")
		if x.Query != nil {
			p.put(x.Query)
		}
		list(p, x.List)
		if len(x.List) == 1 {
			if s, ok := x.List[0].(*Subquery); ok && s.Kind == ScalarSubquery {
				p.put(",")
			}
		}
		p.put(")")
	case *Quantified:
		p.at(x.X, bindingOf(x.Op)+1)
		p.put(" ", x.Op, when(x.All, " ALL"), when(!x.All, " ANY"), " (")
		if x.Query != nil {
			p.put(x.Query)
		} else {
			p.put(x.Array)
		}
		p.put(")")
	}
}

func (p *printer) caseOf(x *Case) {
	p.put("CASE")
	if x.X != nil {
		p.put(" ", x.X)
	}
	for _, w := range x.Whens {
		p.put(" WHEN ", w.Cond, " THEN ", w.Then)
	}
	if x.Else != nil {
		p.put(" ELSE ", x.Else)
	}
	p.put(" END")
}

// bare are the functions that are called without parentheses.
var bare = words(`current_date current_time current_timestamp localtime localtimestamp current_user session_user user current_catalog current_schema`)

// callable are the keywords that call the function of their name like any other word.
var callable = words(`coalesce nullif greatest least left right overlay substring grouping if isnull`)

func (p *printer) call(x *Func) {
	if x.atTimeZone() {
		p.at(x.Args[1], bindAt)
		p.put(" AT TIME ZONE ")
		p.at(x.Args[0], bindAt+1)
		return
	}
	if len(x.Name) == 1 && bare[x.Name[0]] && x.plain() && len(x.Args) <= 1 {
		p.put(x.Name[0])
		if len(x.Args) == 1 {
			p.put("(", x.Args[0], ")")
		}
		return
	}
	if len(x.Name) == 1 && x.Name[0] == "extract" && len(x.Args) == 2 {
		if field, ok := x.Args[0].(*StrLit); ok && plainName(field.Value) && x.plain() {
			p.put("extract(", field.Value, " FROM ", x.Args[1], ")")
			return
		}
	}
	if len(x.Name) == 1 && callable[x.Name[0]] {
		p.put(x.Name[0], "(")
	} else {
		joined(p, x.Name, ".")
		p.put("(")
	}
	p.put(when(x.Star, "*"), when(x.Distinct, "DISTINCT "))
	for i, a := range x.Args {
		p.put(when(i > 0, ", "), when(x.Variadic && i == len(x.Args)-1, "VARIADIC "), a)
	}
	p.orderBy(x.OrderBy)
	p.put(")")
	if x.Within != nil {
		p.put(" WITHIN GROUP (")
		p.orderBy(x.Within)
		p.put(")")
	}
	if x.Filter != nil {
		p.put(" FILTER (WHERE ", x.Filter, ")")
	}
	switch {
	case x.Over == nil:
	case x.Over.Ref:
		p.put(" OVER ", name(x.Over.Name))
	default:
		p.put(" OVER ")
		p.window(x.Over)
	}
}

func (p *printer) window(w *Window) {
	p.put("(")
	space := ""
	if w.Base != "" {
		p.put(name(w.Base))
		space = " "
	}
	if w.PartitionBy != nil {
		p.put(space, "PARTITION BY ")
		list(p, w.PartitionBy)
	}
	p.orderBy(w.OrderBy)
	if w.Frame != nil {
		p.put(" ", w.Frame.Mode, " BETWEEN ")
		p.bound(w.Frame.Start)
		p.put(" AND ")
		p.bound(w.Frame.End)
		if w.Frame.Exclude != "" {
			p.put(" EXCLUDE ", w.Frame.Exclude)
		}
	}
	p.put(")")
}

func (p *printer) bound(b Bound) {
	if b.Offset != nil {
		p.put(b.Offset, " ")
	}
	p.put([]string{"UNBOUNDED PRECEDING", "PRECEDING", "CURRENT ROW", "FOLLOWING", "UNBOUNDED FOLLOWING"}[b.Kind])
}

// escapeBytes returns the contents of a literal b'...'.
func escapeBytes(s string) string {
	var out []byte
	for _, c := range []byte(s) {
		if c < ' ' || c > '~' || c == '\\' || c == '\'' {
			out = fmt.Appendf(out, `\x%02x`, c)
		} else {
			out = append(out, c)
		}
	}
	return string(out)
}

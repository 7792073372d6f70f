package virtual

import (
	"cmp"
	"math"
	"regexp"
	"strconv"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// deparser writes a stored expression as PostgreSQL's pg_get_expr does: each operation in
// parentheses, and each literal with its type. Schema tools parse and compare that text. A construct
// without a rule here keeps its stored text, which has the same meaning.
type deparser struct {
	source *Source
	table  *catalog.Table
	domain bool // the only column of table is the VALUE of a domain
}

// stored returns a stored expression whose result is converted to a type, which may be nil. Only the
// PostgreSQL dialect rewrites it.
func (d *deparser) stored(text string, result *types.Type) string {
	if text = d.source.shown(text); !d.source.postgres() || text == "" {
		return text
	}
	x, err := parser.ParseExpr(text)
	if err != nil {
		return text
	}
	d.requalify(x)
	out := d.expr(x)
	if out.literal == nil {
		return out.text
	}
	return d.coerce(out, result)
}

// deparsed is the text of an expression.
type deparsed struct {
	text    string
	typ     *types.Type  // nil if it could not be determined
	literal *tree.StrLit // set for a string whose type depends on the context
}

//house:flat one case for each kind of expression
func (d *deparser) expr(x tree.Expr) deparsed {
	switch x := outerCollate(x).(type) {
	case *tree.StrLit:
		return deparsed{tree.QuoteText(x.Value), types.UnknownType, x}
	case *tree.NumLit:
		return numberLiteral(x.Text)
	case *tree.BoolLit:
		return condition(strconv.FormatBool(x.Value))
	case *tree.NullLit:
		return deparsed{text: "NULL", typ: types.UnknownType}
	case *tree.ColumnRef:
		if d.domain {
			return deparsed{text: "VALUE", typ: d.table.Columns[0].Type}
		}
		if c := d.table.ColumnNamed(x.Parts[len(x.Parts)-1]); c != nil {
			return deparsed{text: rowQualifier(x.Parts) + tree.Quote(c.Name), typ: c.Type}
		}
		if len(x.Parts) == 1 && (x.Parts[0] == "old" || x.Parts[0] == "new") {
			return deparsed{text: x.Parts[0] + ".*"}
		}
	case *tree.Star, *tree.InDialect:
		return deparsed{text: tree.String(x)}
	case *tree.Cast:
		if t := d.typ(x.Type); t != nil {
			return d.cast(x.X, t)
		}
	case *tree.Collate:
		in := d.expr(x.X)
		if in.literal != nil {
			in = deparsed{text: d.coerce(in, types.StringType), typ: types.StringType}
		}
		return deparsed{text: "(" + in.text + " COLLATE " + tree.Quote(x.Locale) + ")", typ: in.typ}
	case *tree.Unary:
		if n, ok := x.X.(*tree.NumLit); ok && x.Op == "-" {
			return numberLiteral("-" + n.Text)
		}
		in := d.expr(x.X)
		if x.Op != "-" || in.literal != nil {
			in.typ = nil
		}
		return deparsed{text: "(" + x.Op + " " + in.text + ")", typ: in.typ}
	case *tree.Binary:
		return d.operator(x.Op, x.Op, x.Left, x.Right)
	case *tree.Like:
		if op := map[string]string{"LIKE": "~~", "ILIKE": "~~*"}[x.Op]; op != "" && x.Escape == nil {
			if x.Not {
				op = "!" + op
			}
			return d.operator(x.Op, op, x.X, x.Pattern)
		}
	case *tree.And:
		return d.chain(" AND ", x.Left, x.Right, isA[*tree.And](x.Left))
	case *tree.Or:
		return d.chain(" OR ", x.Left, x.Right, isA[*tree.Or](x.Left))
	case *tree.Not:
		return condition("(NOT " + d.expr(x.X).text + ")")
	case *tree.Is:
		if x.What != "OF" {
			return condition("(" + d.expr(x.X).text + map[bool]string{false: " IS ", true: " IS NOT "}[x.Not] + x.What + ")")
		}
	case *tree.Between:
		if !x.Symmetric && x.Not {
			return condition("(" + d.operator("<", "<", x.X, x.Low).text + " OR " + d.operator(">", ">", x.X, x.High).text + ")")
		} else if !x.Symmetric {
			return condition("(" + d.operator(">=", ">=", x.X, x.Low).text + " AND " + d.operator("<=", "<=", x.X, x.High).text + ")")
		}
	case *tree.In:
		if out, ok := d.in(x); ok {
			return out
		}
	case *tree.Func:
		return d.call(x)
	case *tree.ArrayLit:
		return d.array(x, nil)
	case *tree.Quantified:
		if out, ok := d.quantified(x); ok {
			return out
		}
	case *tree.Case:
		return d.caseOf(x)
	}
	return deparsed{text: "(" + tree.String(x) + ")"}
}

// relation returns the relation that a literal names, or nil. pg_dump has an empty search path, so
// a name without a schema is also looked for in the schema of the table, and in public.
func (d *deparser) relation(literal string) *catalog.Table {
	n, err := parser.ParseTableName(literal)
	if err != nil {
		return nil
	}
	for _, in := range d.schemasFor(n.Schema) {
		n.Schema = in
		if t, err := d.source.Catalog.Table(*n); err == nil {
			return t
		}
	}
	return nil
}

// typ is like relation for the name of a type.
func (d *deparser) typ(n *tree.TypeName) *types.Type {
	if t, err := build.ResolveType(d.source.Catalog, n); err == nil || len(n.Name) > 1 {
		return t
	}
	qualified := *n
	for _, in := range d.schemasFor("") {
		qualified.Name = []string{in, n.Name[0]}
		if t, err := build.ResolveType(d.source.Catalog, &qualified); err == nil {
			return t
		}
	}
	return nil
}

func (d *deparser) schemasFor(written string) []string {
	if written != "" {
		return []string{written}
	}
	return []string{"", d.source.Catalog.FullName(d.table).Schema, "public"}
}

// outerCollate returns x::t COLLATE c as a Collate. The parser reads the clause as a part of the type.
func outerCollate(x tree.Expr) tree.Expr {
	cast, ok := x.(*tree.Cast)
	if !ok || cast.Type.Collate == "" {
		return x
	}
	typ := *cast.Type
	typ.Collate = ""
	return &tree.Collate{X: &tree.Cast{X: cast.X, Type: &typ}, Locale: cast.Type.Collate}
}

func isA[T tree.Expr](x tree.Expr) bool {
	_, ok := x.(T)
	return ok
}

func condition(text string) deparsed { return deparsed{text: text, typ: types.BoolType} }

// numberLiteral writes a number. Only non-negative INT4s and plain fractions go without a type.
func numberLiteral(text string) deparsed {
	n, err := strconv.ParseInt(text, 10, 64)
	out := deparsed{text: text, typ: types.DecimalType}
	switch {
	case err == nil && n >= math.MinInt32 && n <= math.MaxInt32:
		out.typ = types.Int4Type
	case err == nil:
		out.typ = types.IntType
	case strings.Trim(text, "-0123456789.") != "": // such as 1e3 or 0x1f
		return deparsed{text: "(" + text + ")"}
	}
	if text[0] == '-' || out.typ == types.IntType {
		out.text = "'" + text + "'::" + out.typ.String()
	}
	return out
}

// chain writes AND or OR. flatten says that left is the same operation, whose parentheses are shared.
func (d *deparser) chain(op string, left, right tree.Expr, flatten bool) deparsed {
	first := d.expr(left).text
	if flatten {
		first = first[1 : len(first)-1]
	}
	return condition("(" + first + op + d.expr(right).text + ")")
}

func (d *deparser) cast(x tree.Expr, t *types.Type) deparsed {
	if list, ok := x.(*tree.ArrayLit); ok && t.Elem != nil {
		return d.array(list, t)
	}
	in := d.expr(x)
	switch {
	case in.literal != nil && t.OID == types.OIDRegClass:
		return deparsed{text: d.coerce(in, t), typ: t}
	case in.typ != nil && types.Equal(in.typ, t) && !t.HasDomain():
		return in
	case in.literal != nil:
		return deparsed{text: d.constant(in.literal.Value, t), typ: t}
	case isA[*tree.NullLit](x), isA[*tree.ArrayLit](x):
		return deparsed{text: in.text + "::" + d.source.typeName(t), typ: t}
	}
	return deparsed{text: "(" + in.text + ")::" + d.source.typeName(t), typ: t}
}

// coerce returns the text of x where the context converts it to type t, which may be nil.
func (d *deparser) coerce(x deparsed, t *types.Type) string {
	if t == nil || x.typ == nil || t.Family == types.UnknownFamily || t.Family == types.AnyFamily {
		return x.text
	}
	if plain := types.ByOID(t.OID); plain != nil {
		t = plain
	}
	switch {
	case x.literal != nil && t.OID == types.OIDRegClass:
		if table := d.relation(x.literal.Value); table != nil {
			return tree.QuoteText(d.source.relationName(table)) + "::regclass"
		}
		return x.text + "::regclass"
	case x.literal != nil && t.OID == types.OIDBPChar: // "character" would mean one character
		return x.text + "::bpchar"
	case x.literal != nil && t.Family == types.BitFamily:
		return x.text
	case x.literal != nil:
		return d.constant(x.literal.Value, t)
	case x.typ.OID == types.OIDVarchar && t.OID == types.OIDText,
		x.typ.Family == types.IntFamily && (t.Family == types.DecimalFamily || t.Family == types.FloatFamily):
		return "(" + x.text + ")::" + t.String()
	}
	return x.text
}

// constant writes a string literal of a type. PostgreSQL stores the value, and so prints it in the
// type's output format. A text whose value depends on the time or the session stays as it is.
func (d *deparser) constant(text string, t *types.Type) string {
	elem := cmp.Or(t.Elem, t)
	switch elem.Family {
	case types.DateFamily, types.TimestampFamily:
		if !isoDate.MatchString(text) {
			break
		}
		fallthrough
	case types.BoolFamily, types.IntFamily, types.DecimalFamily, types.IntervalFamily, types.UUIDFamily, types.JSONFamily:
		format := types.DefaultFormat()
		format.Postgres = true
		v, err := types.ParseText(text, t, &format)
		if err != nil || t.HasDomain() || modifier(t) >= 0 {
			break
		}
		text = types.FormatText(v, t, &format)
		if t.Family == types.BoolFamily {
			return strconv.FormatBool(v == types.Bool(true))
		}
		if text[0] != '-' && (t.OID == types.OIDInt4 || t.OID == types.OIDNumeric && strings.Contains(text, ".")) {
			return text
		}
	}
	return tree.QuoteText(text) + "::" + d.source.typeName(t)
}

var isoDate = regexp.MustCompile(`^\d{4}-`)

// operator writes a binary operation. name is its name in package builtins, and sign in the text.
func (d *deparser) operator(name, sign string, left, right tree.Expr) deparsed {
	l, r := d.expr(left), d.expr(right)
	params, result := operatorTypes(name, l.typ, r.typ)
	return deparsed{text: "(" + d.coerce(l, params[0]) + " " + sign + " " + d.coerce(r, params[1]) + ")", typ: result}
}

// operatorTypes returns the types of the operands and the result, which are nil if they are unknown.
func operatorTypes(name string, l, r *types.Type) (params []*types.Type, result *types.Type) {
	params = make([]*types.Type, 2)
	if l == nil || r == nil {
		return params, nil
	}
	switch name {
	case "=", "<>", "<", "<=", ">", ">=", "IS DISTINCT FROM", "IS NOT DISTINCT FROM":
		params[0], params[1], _ = builtins.ComparisonTypes(scalar.EQ, l, r)
		for i, t := range params {
			if t != nil && t.OID == types.OIDVarchar { // PostgreSQL compares it as text
				params[i] = types.StringType
			}
		}
		return params, types.BoolType
	}
	if _, found, result, err := builtins.ResolveOperator(&scalar.Settings{IntegerDivision: true}, name, l, r); err == nil {
		return found, result
	}
	return params, nil
}

// in writes x IN (a, b) as x = ANY (ARRAY[a, b]), if the list has only strings or only INT4s.
func (d *deparser) in(x *tree.In) (deparsed, bool) {
	if len(x.List) == 1 && isA[*tree.ColumnRef](x.X) {
		op := map[bool]string{false: "=", true: "<>"}[x.Not]
		return d.operator(op, op, x.X, x.List[0]), true
	}
	left := d.expr(x.X)
	if len(x.List) < 2 || left.typ == nil || left.literal != nil || left.typ.Family == types.ArrayFamily {
		return deparsed{}, false
	}
	var items []string
	for _, item := range x.List {
		v := d.expr(item)
		if v.literal == nil && (v.typ != types.Int4Type || left.typ.Family != types.IntFamily) {
			return deparsed{}, false
		}
		items = append(items, d.coerce(v, left.typ))
	}
	array := "ARRAY[" + strings.Join(items, ", ") + "]"
	if left.typ.OID == types.OIDVarchar {
		left.text, array = "("+left.text+")::text", "("+array+")::text[]"
	}
	if x.Not {
		return condition("(" + left.text + " <> ALL (" + array + "))"), true
	}
	return condition("(" + left.text + " = ANY (" + array + "))"), true
}

func (d *deparser) call(x *tree.Func) deparsed {
	name, stored := x.Name[len(x.Name)-1], tree.String(x)
	switch name {
	case "current_date", "current_time", "current_timestamp", "localtime", "localtimestamp", "current_user", "session_user":
		return deparsed{text: strings.TrimSuffix(strings.ToUpper(stored), "()")}
	case "extract", "overlay", "substring":
		return deparsed{text: stored}
	case "coalesce", "greatest", "least", "nullif":
		texts, typ := d.unify(x.Args)
		return deparsed{text: strings.ToUpper(name) + "(" + strings.Join(texts, ", ") + ")", typ: typ}
	}
	written := tree.Quote(name)
	if len(x.Name) == 2 {
		written = tree.Quote(x.Name[0]) + "." + written
	}
	if name == "timezone" && len(x.Args) == 2 {
		return deparsed{text: "(" + d.expr(x.Args[1]).text + " AT TIME ZONE " + d.coerce(d.expr(x.Args[0]), types.StringType) + ")"}
	}
	if x.Variadic || !strings.HasPrefix(stored, written+"(") {
		return deparsed{text: stored}
	}
	args := make([]deparsed, len(x.Args))
	var argTypes []*types.Type
	for i, a := range x.Args {
		if args[i] = d.expr(a); args[i].typ != nil {
			argTypes = append(argTypes, args[i].typ)
		}
	}
	_, params, result, err := builtins.ResolveFunction(name, argTypes)
	if err != nil || len(params) != len(args) || len(x.Name) == 2 && builtins.ExtensionOf(name) == "" {
		params, result = make([]*types.Type, len(args)), nil
	}
	if name == "nextval" && len(args) == 1 {
		params[0] = types.RegClassType
	}
	texts := make([]string, len(args))
	for i, a := range args {
		texts[i] = d.coerce(a, params[i])
	}
	return deparsed{text: written + "(" + strings.Join(texts, ", ") + ")", typ: result}
}

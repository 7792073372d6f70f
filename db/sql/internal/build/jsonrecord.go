package build

import (
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// recordForm describes jsonb_to_record or one of its relatives. Their result type comes from the
// statement, so they are built here, and have no overloads.
type recordForm struct {
	name     string
	populate bool // the first argument is a row with the result's type and default values
	set      bool // the JSON is an array, with a result row for each element
}

func recordFormOf(name string) (recordForm, bool) {
	switch prefix, rest, _ := strings.Cut(name, "_"); {
	case prefix != "json" && prefix != "jsonb":
	case rest == "to_record", rest == "to_recordset", rest == "populate_record", rest == "populate_recordset":
		return recordForm{name, strings.HasPrefix(rest, "populate"), strings.HasSuffix(rest, "set")}, true
	}
	return recordForm{}, false
}

// recordField is a column of the result. base is its value where the JSON object lacks the key.
type recordField struct {
	name string
	base scalar.Expr
}

// recordResult describes the rows that a call returns.
type recordResult struct {
	fields []recordField
	domain *types.Type // the type of the first argument, if that is a domain
}

// recordCall returns the JSON argument of a call and the form of its result. columns is the
// alias of a call in FROM.
func (b *Builder) recordCall(p *place, e *tree.Func, form recordForm, columns tree.Alias) (scalar.Expr, recordResult) {
	pos := e.Position()
	if len(e.Args) != 1 && !form.populate || len(e.Args) != 2 && form.populate {
		b.failf(pos, sqlstate.UndefinedFunction, "function %s with %d arguments does not exist", form.name, len(e.Args))
		return nil, recordResult{}
	}
	var fields []recordField
	var domain *types.Type
	if form.populate {
		fields, domain = b.baseFields(p, e.Args[0])
	}
	json := b.expr(p, e.Args[len(e.Args)-1])
	want := types.JSONType
	if f := json.Type().Family; strings.HasPrefix(form.name, "json_") && (f == types.RawJSONFamily || f == types.UnknownFamily && !b.cockroach()) {
		want = types.RawJSONType
	}
	if !builtins.CastAllowed(json.Type(), want, types.Implicit) {
		b.failf(pos, sqlstate.UndefinedFunction, "function %s(%s) does not exist", form.name, json.Type())
	}
	switch {
	case columns.Types != nil:
		fields = b.declaredFields(fields, columns, pos)
	case fields == nil && p.clause == inFromFunction:
		b.failf(pos, sqlstate.SyntaxError, `a column definition list is required for functions returning "record"`)
	case fields == nil:
		b.failf(pos, sqlstate.FeatureNotSupported, "could not determine row type for result of %s", form.name)
	}
	return b.implicit(json, want, pos), recordResult{fields, domain}
}

// baseFields returns the fields of the first argument of jsonb_populate_record, and its type if that
// is a domain. NULL::t stands for the columns of table t.
func (b *Builder) baseFields(p *place, arg tree.Expr) (fields []recordField, domain *types.Type) {
	if t := b.nullRowOf(arg); t != nil {
		b.use(&t.Header)
		for i := range t.Columns {
			if c := &t.Columns[i]; c.State == catalog.Public && !c.Hidden {
				fields = append(fields, recordField{c.Name, memo.Null(c.Type)})
			}
		}
		return fields, nil
	}
	row := b.args(p, &tree.Func{Args: []tree.Expr{arg}})[0]
	t := row.Type()
	if t.Family != types.TupleFamily {
		b.failf(arg.Position(), sqlstate.DatatypeMismatch, "first argument must be a row type, not type %s", t)
	}
	for i := range t.Fields {
		name := "f" + itoa(i+1)
		if i < len(t.Labels) {
			name = t.Labels[i]
		}
		fields = append(fields, recordField{name, b.known(b.fieldAt(row, i, arg.Position()))})
	}
	if t.DomainID != 0 {
		domain = t
	}
	return fields, domain
}

// nullRowOf returns the table t if x is NULL::t, and else nil.
func (b *Builder) nullRowOf(x tree.Expr) *catalog.Table {
	cast, ok := x.(*tree.Cast)
	if !ok || cast.Type.Dims > 0 || b.cat == nil {
		return nil
	}
	if _, null := cast.X.(*tree.NullLit); !null {
		return nil
	}
	parts := cast.Type.Name
	n := tree.TableName{Table: parts[len(parts)-1]}
	if len(parts) > 1 {
		n.Schema = parts[len(parts)-2]
	}
	t, _ := b.cat.Table(n)
	return t
}

// declaredFields returns the columns of a column definition list, which must match base if the
// function has a base row.
func (b *Builder) declaredFields(base []recordField, columns tree.Alias, pos int) (fields []recordField) {
	for i, name := range columns.Columns {
		if slices.Contains(columns.Columns[:i], name) {
			b.failf(pos, sqlstate.DuplicateColumn, "column name %q specified more than once", name)
		}
		fields = append(fields, recordField{name, memo.Null(b.typeName(columns.Types[i]))})
	}
	if base == nil {
		return fields
	}
	if !slices.EqualFunc(base, fields, func(x, y recordField) bool { return types.Equivalent(x.base.Type(), y.base.Type()) }) {
		b.failf(pos, sqlstate.DatatypeMismatch, "function return row and query-specified return row do not match")
	}
	return base
}

// recordObjects returns a set-returning function that yields the JSON object of each result row.
func (b *Builder) recordObjects(json scalar.Expr, form recordForm) plan.SetFunc {
	objects := builtins.JSONObjects
	if json.Type().Family == types.RawJSONFamily {
		objects = builtins.RawJSONObjects
	}
	return plan.SetFunc{Func: objects(form.name, form.set), Args: []scalar.Expr{b.f.Expr(json)},
		Cols: []scalar.Col{b.m.NewCol("object", json.Type())}}
}

func (f recordField) value(object scalar.Expr) scalar.Expr {
	t := f.base.Type()
	key := &scalar.Const{Value: types.String(f.name), Typ: types.StringType}
	field := builtins.JSONField
	if object.Type().Family == types.RawJSONFamily {
		field = builtins.RawJSONField
	}
	return &scalar.Call{Overload: field(t), Args: []scalar.Expr{object, key, f.base}, Typ: t}
}

// jsonRecordTable builds a call in FROM.
func (b *Builder) jsonRecordTable(p *place, ref *tree.FuncRef, e *tree.Func, form recordForm) *query {
	if len(ref.Funcs) > 1 {
		b.failf(e.Position(), sqlstate.FeatureNotSupported, "%s beside other functions in ROWS FROM is not supported", form.name)
	}
	json, result := b.recordCall(p, e, form, ref.Alias)
	if b.err != nil {
		return b.nothing()
	}
	objects := b.recordObjects(json, form)
	rel := b.f.Add(&memo.ProjectSet{Input: b.f.Add(&memo.Values{Rows: [][]scalar.Expr{{}}}), Funcs: []plan.SetFunc{objects}})
	var cols []column
	var items []memo.Item
	row := b.recordRow(b.m.Var(objects.Cols[0]), result)
	if result.domain != nil { // unlike a projection, this is evaluated even if no column is read
		checked := plan.SetFunc{Args: []scalar.Expr{b.f.Expr(row)}, Cols: []scalar.Col{b.m.NewCol("row", row.Type())}}
		rel = b.f.Add(&memo.ProjectSet{Input: rel, Funcs: []plan.SetFunc{checked}})
		row = b.m.Var(checked.Cols[0])
	}
	for i, f := range result.fields {
		id := b.m.NewCol(f.name, f.base.Type())
		cols = append(cols, column{id: id, name: f.name})
		value := b.fieldAt(row, i, e.Position())
		if fields, ok := row.(*scalar.Tuple); ok { // a column then converts only its own field
			value = fields.Items[i]
		}
		items = append(items, memo.Item{Col: id, X: b.f.Expr(value)})
	}
	return &query{rel: b.f.Project(rel, memo.ColSet{}, items), cols: cols}
}

// jsonRecordValue builds a call in an expression, whose value is a row.
func (b *Builder) jsonRecordValue(p *place, e *tree.Func, form recordForm) scalar.Expr {
	object, result := b.recordCall(p, e, form, tree.Alias{})
	if b.err != nil || form.set && !b.allowsSets(p, e.Position()) {
		return memo.Null(types.UnknownType)
	}
	if form.set {
		objects := b.recordObjects(object, form)
		p.core.addSet(objects)
		object = b.m.Var(objects.Cols[0])
	}
	return b.recordRow(object, result)
}

// recordRow returns the row that a JSON object stands for. It checks the domains of the fields, and that of the row.
func (b *Builder) recordRow(object scalar.Expr, result recordResult) scalar.Expr {
	row := &scalar.Tuple{}
	var labels []string
	for _, f := range result.fields {
		row.Items, labels = append(row.Items, b.checkDomains(f.value(object), f.base.Type())), append(labels, f.name)
	}
	row.Typ = types.TupleOf(typesOf(row.Items), labels)
	if result.domain != nil {
		return b.checkDomains(b.coerce(row, result.domain, types.Explicit, 0), result.domain)
	}
	return row
}

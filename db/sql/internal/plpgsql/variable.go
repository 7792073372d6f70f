package plpgsql

import (
	"strings"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// read returns the value of a variable or field.
func (f *frame) read(r reference) (value, *sqlstate.Error) {
	v := f.values[r.v.slot]
	if r.field == "" {
		return v, nil
	}
	i, err := findField(r.v.name, v.typ, r.field)
	if err != nil {
		return nullValue(), err
	}
	return fieldAt(v, i), nil
}

// load is read for callers that fail if there is no such field.
func (f *frame) load(r reference) value {
	v, err := f.read(r)
	if err != nil {
		f.check(err)
	}
	return v
}

// findField returns the position of a field in the named record, whose type is t.
func findField(record string, t *types.Type, field string) (int, *sqlstate.Error) {
	if t.IsRecord() {
		return 0, sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "record %q is not assigned yet", record).
			WithDetail("The tuple structure of a not-yet-assigned record is indeterminate.")
	}
	i := fieldIndex(t, field)
	if i < 0 {
		return 0, sqlstate.New(sqlstate.UndefinedColumn, "record %q has no field %q", record, field)
	}
	return i, nil
}

// fieldAt returns a field of a row, which may be NULL.
func fieldAt(row value, i int) value {
	field := value{typ: row.typ.Fields[i]}
	if t, ok := row.datum.(*types.Tuple); ok {
		field.datum = t.Items[i]
	}
	return described(field)
}

// store converts a value to the type of a variable and assigns it.
func (f *frame) store(v *variable, x value) {
	switch {
	case x.datum == nil && v.notNull:
		f.failf(sqlstate.NullValueNotAllowed, "null value cannot be assigned to variable %q declared NOT NULL", v.name)
	case !v.typ.IsRecord() || x.datum == nil && !isComposite(x.typ):
		x = value{f.cast(x, v.typ), v.typ}
	case !isComposite(x.typ):
		f.failf(sqlstate.DatatypeMismatch, "cannot assign non-composite value to a record variable")
	}
	if f.err == nil {
		f.values[v.slot] = described(x)
	}
}

// assign stores a value in a variable or field.
func (f *frame) assign(r reference, x value) {
	if r.field == "" {
		f.store(r.v, x)
	} else {
		f.storePart(r.v, []selector{{field: r.field}}, x)
	}
}

// targets receive a row: either one composite variable, or a variable or field for each column.
type targets []reference

// targetList parses the targets of INTO or FOREACH.
func (c *compiler) targetList() targets {
	var names [][]string
	for more := true; more; more = c.accept(",") {
		names = append(names, c.dottedName())
	}
	return c.targets(names)
}

func (c *compiler) targets(names [][]string) (list targets) {
	for i, parts := range names {
		r := c.assignable(parts)
		if i > 0 && list.isRow() {
			c.failf(sqlstate.SyntaxError, "record variable cannot be part of multiple-item INTO list")
		} else if i > 0 && (targets{r}).isRow() {
			c.failf(sqlstate.SyntaxError, "%q is not a scalar variable", r.v.name)
		}
		list = append(list, r)
	}
	return list
}

// assignable resolves the name of a variable or field that a statement assigns to.
func (c *compiler) assignable(parts []string) reference {
	r, ok := c.scope.resolve(parts)
	if !ok {
		c.failf(sqlstate.SyntaxError, "%q is not a known variable", strings.Join(parts, "."))
		return reference{v: c.fn.found}
	}
	if r.v.constant {
		c.fail(constantError(r.v))
	}
	return r
}

func constantError(v *variable) error {
	return sqlstate.New(codeErrorInAssignment, "variable %q is declared CONSTANT", v.name)
}

func (t targets) isRow() bool { return len(t) == 1 && t[0].field == "" && isComposite(t[0].v.typ) }

// fieldsOf returns the type and the items of a row value.
func (f *frame) fieldsOf(v value) (*types.Type, []types.Datum) {
	if row, ok := v.datum.(*types.Tuple); ok {
		return described(v).typ, row.Items
	}
	if v.datum != nil {
		f.failf(sqlstate.DatatypeMismatch, "cannot assign non-composite value to a row variable")
	}
	return types.RecordType, nil
}

// storeRow assigns a row to targets. If items is nil there is no row, and each field becomes NULL.
func (f *frame) storeRow(t targets, rowType *types.Type, items []types.Datum) {
	want := len(t)
	if t.isRow() {
		want = len(t[0].v.typ.Fields)
	}
	if items == nil {
		items = make([]types.Datum, len(rowType.Fields))
	} else if want > 0 && want != len(items) {
		f.check(extraCheck(f.host, "strict_multi_assignment",
			sqlstate.New(sqlstate.DatatypeMismatch, "number of source and target fields in assignment does not match").
				WithHint("Make sure the query returns the exact list of columns.")))
	}
	if t.isRow() {
		f.store(t[0].v, value{&types.Tuple{Items: items}, rowType})
		return
	}
	for i, r := range t {
		if i < len(items) {
			f.assign(r, value{items[i], rowType.Fields[i]})
		} else {
			f.assign(r, nullValue())
		}
	}
}

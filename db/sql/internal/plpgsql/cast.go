package plpgsql

import (
	"slices"
	"strconv"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// sameType reports whether two types are identical, including the names of fields.
func sameType(a, b *types.Type) bool {
	return a == b || types.Equal(a, b) && slices.Equal(a.Labels, b.Labels) && slices.EqualFunc(a.Fields, b.Fields, sameType)
}

// convert converts a value with an assignment cast if there is one, and else through its text.
func (f *frame) convert(v value, to *types.Type) types.Datum {
	if v.datum == nil || f.err != nil {
		return nil
	}
	var d types.Datum
	var err error
	switch row, isRow := v.datum.(*types.Tuple); {
	case sameType(v.typ, to) || isRow && to.IsRecord():
		return v.datum
	case isRow && isComposite(to):
		return f.convertRow(described(v).typ, row.Items, to)
	case to.Family == types.OIDFamily && to.OID != types.OIDOID:
		return f.lookupObject(v, to)
	case builtins.CastAllowed(v.typ, to, types.Assignment):
		d, err = types.Cast(v.datum, v.typ, to, f.host.Format(), types.Assignment)
	default:
		d, err = types.ParseText(f.format(v), to, f.host.Format())
	}
	if !f.check(err) {
		return nil
	}
	return d
}

// lookupObject converts a value to a type such as regclass, which needs the catalog.
func (f *frame) lookupObject(v value, to *types.Type) types.Datum {
	cast := &tree.Cast{X: &tree.Param{N: 1}, Type: &tree.TypeName{Name: []string{to.Internal()}}}
	s := &Statement{Text: "SELECT $1::" + to.Internal(), Params: []*types.Type{v.typ},
		Tree: &tree.Select{Body: &tree.SelectCore{Items: []tree.SelectItem{{X: cast}}}}}
	return f.scalarOf(f.run(s, []types.Datum{v.datum}, 1)).datum
}

// convertRow casts the items of a row by position. Missing items are NULL and extra ones are dropped.
func (f *frame) convertRow(from *types.Type, items []types.Datum, to *types.Type) *types.Tuple {
	row := &types.Tuple{Items: make([]types.Datum, len(to.Fields))}
	for i := range min(len(items), len(to.Fields)) {
		row.Items[i] = f.cast(value{items[i], from.Fields[i]}, to.Fields[i])
	}
	return row
}

// format returns the text of a value.
func (f *frame) format(v value) string { return types.FormatText(v.datum, v.typ, f.host.Format()) }

// evalText evaluates an expression as text. ok is false for NULL.
func (f *frame) evalText(q *query) (text string, ok bool) {
	v := f.eval(q)
	return f.format(v), v.datum != nil
}

// isTrue evaluates a condition. NULL is false.
func (f *frame) isTrue(q *query) bool { return f.cast(f.eval(q), types.BoolType) == types.Bool(true) }

// described returns v with a type that lists its fields, if it is a row whose static type is record.
func described(v value) value {
	row, ok := v.datum.(*types.Tuple)
	if !ok || len(v.typ.Fields) == len(row.Items) {
		return v
	}
	fields := make([]*types.Type, len(row.Items))
	for i, d := range row.Items {
		fields[i] = typeOfDatum(d)
	}
	return value{row, types.TupleOf(fields, nil)}
}

// typeOfDatum returns the widest type of a datum's family.
func typeOfDatum(d types.Datum) *types.Type {
	switch d := d.(type) {
	case nil:
		return types.UnknownType
	case *types.Array:
		return types.ArrayOf(d.Elem)
	case *types.Tuple:
		return described(value{d, types.RecordType}).typ
	case types.Enum:
		return d.Type
	}
	for _, t := range []*types.Type{types.BoolType, types.IntType, types.FloatType, types.DecimalType, types.BytesType,
		types.DateType, types.TimeType, types.TimeTZType, types.TimestampType, types.TimestampTZType, types.IntervalType,
		types.VarBitType, types.INetType, types.UUIDType, types.JSONType, types.RawJSONType, types.OIDType} {
		if t.Family == d.Family() {
			return t
		}
	}
	return types.StringType
}

// fieldIndex returns the position of a field in a row type, or -1. Unnamed fields are f1, f2, ...
func fieldIndex(t *types.Type, name string) int {
	if t.Labels != nil {
		return slices.Index(t.Labels, name)
	}
	for i := range t.Fields {
		if name == "f"+strconv.Itoa(i+1) {
			return i
		}
	}
	return -1
}

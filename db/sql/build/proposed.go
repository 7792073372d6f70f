package build

import (
	"slices"

	"simulacrum/db/sql/memo"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/scalar"
	"simulacrum/db/sql/types"
)

// dropConflictsInOrder keeps the new rows that conflict with no earlier row that was kept. A
// DISTINCT ON for each arbiter would also let a row that a later arbiter drops displace others.
// position is the column that numbers the rows.
func (m *mutator) dropConflictsInOrder(arbiters []arbiter, position scalar.Col) {
	b := m.b
	f := plan.WindowFunc{
		Agg: &scalar.Aggregate{
			Name: "has_new_keys", NullArgs: true,
			Returns: func([]*types.Type) *types.Type { return types.BoolType },
			New:     func(*scalar.Context) scalar.State { return &keptKeys{seen: map[string]bool{}} },
		},
		Frame: plan.Frame{Explicit: true, Mode: plan.Rows, Start: plan.Bound{Kind: plan.UnboundedPreceding}, End: plan.Bound{Kind: plan.CurrentRow}},
	}
	for _, a := range arbiters {
		key := &scalar.Tuple{}
		var fields []*types.Type
		for _, c := range m.conflictKeys(a).List() {
			v := b.m.Var(c)
			key.Items, fields = append(key.Items, v), append(fields, v.Type())
		}
		key.Typ = types.TupleOf(fields, nil)
		f.Args = append(f.Args, key)
	}
	kept := b.m.NewCol("kept", types.BoolType)
	m.rel = b.f.Add(&memo.Window{Input: m.rel, Order: []plan.Order{{Col: position}}, Funcs: []memo.WindowItem{{Col: kept, WindowFunc: f}}})
	m.rel = b.f.Select(m.rel, b.f.Conds(b.m.Var(kept)))
}

// keptKeys is the state of an aggregate whose arguments are a row's keys, one for each arbiter. Its
// result reports whether the last row was kept.
type keptKeys struct {
	seen  map[string]bool
	bytes int64
	kept  bool
}

func (s *keptKeys) Add(args []types.Datum) error {
	keys := make([]string, len(args))
	for i, d := range args {
		keys[i] = string(types.AppendKey(types.AppendKey(nil, types.Int(i)), d))
	}
	if s.kept = !slices.ContainsFunc(keys, func(k string) bool { return s.seen[k] }); s.kept {
		for _, k := range keys {
			s.seen[k], s.bytes = true, s.bytes+int64(len(k))
		}
	}
	return nil
}

func (s *keptKeys) Result() (types.Datum, error) { return types.Bool(s.kept), nil }
func (s *keptKeys) Bytes() int64                 { return s.bytes }

package build

import (
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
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
			New: func(*scalar.Context) scalar.State {
				return &keptKeys{arbiters: arbiters, seen: map[string][][]types.Datum{}}
			},
		},
		Frame: plan.Frame{Explicit: true, Mode: plan.Rows, Start: plan.Bound{Kind: plan.UnboundedPreceding}, End: plan.Bound{Kind: plan.CurrentRow}},
	}
	for _, a := range arbiters {
		key := &scalar.Tuple{}
		if a.exclusion != nil {
			key.Items = m.exclusionKey(a)
		} else {
			for _, c := range m.conflictKeys(a).List() {
				key.Items = append(key.Items, b.m.Var(c))
			}
		}
		key.Typ = types.TupleOf(typesOf(key.Items), nil)
		f.Args = append(f.Args, key)
	}
	kept := b.m.NewCol("kept", types.BoolType)
	m.rel = b.f.Add(&memo.Window{Input: m.rel, Order: []plan.Order{{Col: position}}, Funcs: []memo.WindowItem{{Col: kept, WindowFunc: f}}})
	m.rel = b.f.Select(m.rel, b.f.Conds(b.m.Var(kept)))
}

// keptKeys is the state of an aggregate whose arguments are a row's keys, one for each arbiter. Its
// result reports whether the last row was kept.
type keptKeys struct {
	arbiters []arbiter
	// seen has the keys of unique arbiters, and the members of each group of an exclusion arbiter.
	seen  map[string][][]types.Datum
	bytes int64
	kept  bool
}

func (s *keptKeys) Add(args []types.Datum) error {
	s.kept = false
	groups, keys := make([]string, len(args)), make([][]types.Datum, len(args))
	for i, d := range args {
		x := s.arbiters[i].exclusion
		if x != nil {
			if keys[i] = d.(*types.Tuple).Items; keys[i][len(x.Columns)] != types.Bool(true) {
				continue
			}
			d = types.String(x.Group(keys[i]))
		}
		groups[i] = string(types.AppendKey(types.AppendKey(nil, types.Int(i)), d))
		if slices.ContainsFunc(s.seen[groups[i]], func(other []types.Datum) bool { return x == nil || x.Conflict(keys[i], other) }) {
			return nil
		}
	}
	for i, group := range groups {
		s.seen[group], s.bytes = append(s.seen[group], keys[i]), s.bytes+int64(len(group))
		if keys[i] != nil {
			s.bytes += types.Memory(args[i])
		}
	}
	s.kept = true
	return nil
}

func (s *keptKeys) Result() (types.Datum, error) { return types.Bool(s.kept), nil }
func (s *keptKeys) Bytes() int64                 { return s.bytes }

package exec

import (
	"cmp"
	"errors"
	"slices"
	"sort"
	"strings"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/fetch"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// A writer first writes its index entries and then searches the index for conflicts, so of two
// concurrent writers at least one finds the other. If the cluster honours isolation levels, the search
// reads the newest versions instead of the snapshot.

// exclusionKey is a key that the transaction has written.
type exclusionKey struct {
	values []types.Datum
	// exists is set once the search has met the key itself. A later write may have removed it.
	exists   bool
	conflict []types.Datum
}

func (k *exclusionKey) is(entry []types.Datum) bool {
	return !k.exists && slices.CompareFunc(k.values, entry, types.Compare) == 0
}

// keyGroup holds written keys that agree in the columns with the operator =.
type keyGroup struct {
	keys []*exclusionKey
	// reach[i] is the highest upper bound in keys[:i+1], once candidates has sorted them by their ranges.
	reach []types.Bound
}

// candidates returns the keys that may conflict with an entry. If at is not negative, it is a column
// whose ranges must overlap; that keeps a bulk load from comparing all pairs. g may be nil.
func (g *keyGroup) candidates(entry []types.Datum, at int) []*exclusionKey {
	if g == nil || neverConflicts(entry, at) {
		return nil
	} else if at < 0 {
		return g.keys
	}
	rangeOf := func(k *exclusionKey) types.Range { return types.RangeOf(k.values[at]) }
	if g.reach == nil {
		slices.SortStableFunc(g.keys, func(a, b *exclusionKey) int { return rangeOf(a).Lower.Compare(rangeOf(b).Lower) })
		for i, k := range g.keys {
			if g.reach = append(g.reach, rangeOf(k).Upper); i > 0 && g.reach[i-1].Compare(g.reach[i]) > 0 {
				g.reach[i] = g.reach[i-1]
			}
		}
	}
	r := types.RangeOf(entry[at])
	end := sort.Search(len(g.keys), func(i int) bool { return rangeOf(g.keys[i]).Lower.Compare(r.Upper) > 0 })
	start, _ := slices.BinarySearchFunc(g.reach[:end], r.Lower, types.Bound.Compare)
	return g.keys[start:end]
}

func neverConflicts(key []types.Datum, rangeAt int) bool {
	return slices.Contains(key, nil) || rangeAt >= 0 && types.RangeOf(key[rangeAt]).Empty
}

// checkExclusion fails if one of the written keys is in the index together with a conflicting one.
func (c *Context) checkExclusion(x *plan.Exclusion, written [][]types.Datum, noWait bool) error {
	groups, prefixes := map[string]*keyGroup{}, []fetch.Span{}
	at := slices.IndexFunc(x.Index.Named(), func(k catalog.IndexColumn) bool {
		return k.Operator == "&&" && x.Table.Column(k.Column).Type.Subtype() != nil
	})
	for _, key := range written {
		if !neverConflicts(key, at) {
			g := cmp.Or(groups[x.Group(key)], &keyGroup{})
			groups[x.Group(key)], g.keys = g, append(g.keys, &exclusionKey{values: key})
			prefixes = append(prefixes, fetch.Span{Start: x.Prefix(key), End: x.Prefix(key)})
		}
	}
	spans, err := fetch.Spans(x.Table, x.Index, prefixes)
	if err != nil {
		return err
	}
	spec := fetch.Spec{Table: x.Table, Index: x.Index, Columns: x.Columns, Probe: c.honorsLevels(),
		Locking: plan.Locking{NoWait: noWait}, LockTimeout: c.LockTimeout, Sizes: c.sizes().Sizes}
	matches := func(entry []types.Datum) bool {
		return slices.ContainsFunc(groups[x.Group(entry)].candidates(entry, at), func(k *exclusionKey) bool { return k.is(entry) || x.Conflict(k.values, entry) })
	}
	return fetch.ScanMatching(c.Task, c.Txn, spec, spans, matches, func(entry []types.Datum) error {
		for _, k := range groups[x.Group(entry)].candidates(entry, at) {
			if k.is(entry) {
				k.exists = true
			} else if x.Conflict(k.values, entry) {
				k.conflict = entry
			}
			if k.exists && k.conflict != nil {
				return k.violation(x, c.Eval.Format())
			}
		}
		return nil
	})
}

func (k *exclusionKey) violation(x *plan.Exclusion, f *types.Format) error {
	describe := func(key []types.Datum) string {
		var names, values []string
		for i, id := range x.Columns {
			col := x.Table.Column(id)
			names, values = append(names, col.Name), append(values, types.FormatText(key[i], col.Type, f))
			if col.Hidden && col.Virtual {
				names[i] = tree.Unmarked(col.Computed)
			}
		}
		return "(" + strings.Join(names, ", ") + ")=(" + strings.Join(values, ", ") + ")"
	}
	err := sqlstate.New(sqlstate.ExclusionViolation, "conflicting key value violates exclusion constraint %q", x.Index.Name)
	err.Table, err.Constraint = x.Table.Name, x.Index.Name
	return err.WithDetail("Key %s conflicts with existing key %s.", describe(k.values), describe(k.conflict)).
		Showing(x.Table.KeyDetail(x.Columns, "Key conflicts with existing key."))
}

func keysOf(cols []*types.Vec) [][]types.Datum {
	keys := make([][]types.Datum, cols[0].Len())
	for i := range keys {
		for _, v := range cols {
			keys[i] = append(keys[i], v.Get(i))
		}
	}
	return keys
}

func (c *Context) postCheckExclusion(check *plan.PostCheck) error {
	_, err := c.drain(check.Input, func(b *types.Batch) error { return c.checkExclusion(check.Exclusion, keysOf(b.Cols)[:b.N], false) })
	return err
}

// RecheckExclusion runs a deferred check on the keys in v, if they belong to an EXCLUDE constraint of t.
func (c *Context) RecheckExclusion(t *catalog.Table, v *Violations) error {
	i := slices.IndexFunc(t.Indexes, func(x catalog.Index) bool { return x.Exclusion != nil && x.Exclusion.ID == v.Key.Constraint })
	if i < 0 {
		return nil
	}
	x, err := plan.NewExclusion(t, &t.Indexes[i])
	if err != nil {
		return err
	}
	// Keys from before ALTER COLUMN TYPE were validated by that statement.
	keys := slices.DeleteFunc(slices.Clone(v.Rows), func(key []types.Datum) bool {
		return !slices.EqualFunc(key, x.Columns, func(d types.Datum, id catalog.ColumnID) bool {
			return d != nil && d.Family() == t.Column(id).Type.Family
		})
	})
	if err := c.Txn.Step(); err != nil {
		return err
	}
	return c.checkExclusion(x, keys, false)
}

// exclusionRace reports that ON CONFLICT has inserted a row that conflicts with one outside its snapshot.
type exclusionRace struct {
	lock *kv.Lock // of the other row; nil if that is committed
}

func (*exclusionRace) Error() string { return "a concurrent row violates the exclusion constraint" }

func raceOf(err error) *exclusionRace {
	race, _ := errors.AsType[*exclusionRace](err)
	return race
}

// wait waits for the other transaction. The caller has withdrawn its row, so the two cannot deadlock.
func (r *exclusionRace) wait(c *Context) (err error) {
	if r.lock != nil {
		_, err = c.Txn.Batch(c.Task, kv.Header{LockTimeout: c.LockTimeout}, &kv.GetRequest{Key: r.lock.Key, Locking: kv.Locking{Lock: kv.LockProbe}})
	}
	return err
}

// checkExclusionArbiters returns an *exclusionRace if a row that m has written conflicts with another.
func (c *Context) checkExclusionArbiters(m *plan.Mutate, written *spool) error {
	if len(m.ExclusionArbiters) == 0 {
		return nil
	}
	rows, err := written.read()
	if err = cmp.Or(err, c.Txn.Step()); err != nil {
		return err
	}
	defer rows.Close()
	for {
		b, err := rows.Next()
		if err != nil || b == nil {
			return err
		}
		for _, x := range m.ExclusionArbiters {
			var cols []*types.Vec
			for _, id := range x.Columns {
				cols = append(cols, b.Cols[len(m.Columns)+slices.Index(m.Columns, id)])
			}
			switch err := c.checkExclusion(x, keysOf(cols)[:b.N], true); {
			case err == nil:
			case fetch.BlockedAt(err) != nil || sqlstate.CodeOf(err) == sqlstate.ExclusionViolation:
				return &exclusionRace{fetch.BlockedAt(err)}
			default:
				return err
			}
		}
	}
}

package builtins

import (
	"slices"

	"simulacrum/db/sql/internal/ltree"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// pathTest reports whether a path satisfies an operator with the given right operand.
type pathTest func(c *scalar.Context, path []string, operand types.Datum) (bool, error)

func addLTree(b *tables) {
	for _, d := range []struct {
		op, commutator, operand string
		test                    pathTest
	}{
		{"@>", "<@", "ltree", func(_ *scalar.Context, p []string, d types.Datum) (bool, error) {
			return isAncestor(p, types.LabelsOf(d)), nil
		}},
		{"<@", "@>", "ltree", func(_ *scalar.Context, p []string, d types.Datum) (bool, error) {
			return isAncestor(types.LabelsOf(d), p), nil
		}},
		{"~", "~", "lquery", queryTest("lquery ", ltree.ParsePattern)}, {"??", "??", "lquery[]", queryTest("lquery ", ltree.ParsePattern)},
		{"@", "@", "ltxtquery", queryTest("ltxtquery ", ltree.ParseSearch)},
	} {
		for _, paths := range []string{"ltree", "ltree[]"} {
			b.registerOperators([]def{{d.op + "(" + paths + ", " + d.operand + ") bool", d.test.exists}})
			if paths != d.operand {
				b.registerOperators([]def{{d.commutator + "(" + d.operand + ", " + paths + ") bool", commuted(d.test.exists)}})
			}
		}
		if d.op != "??" {
			b.registerOperators([]def{{"??" + d.op + "(ltree[], " + d.operand + ") ltree", d.test.first}})
		}
	}
	b.registerOperators([]def{{"||(ltree, ltree) ltree", joinPaths}, {"||(ltree, text) ltree", joinPaths}, {"||(text, ltree) ltree", joinPaths}})
	b.register(scalar.Immutable, []def{
		{"nlevel(ltree) int4", pure(func(a []types.Datum) types.Datum { return types.Int(len(types.LabelsOf(a[0]))) })},
		{"subltree(ltree, int, int) ltree", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return slicePath(types.LabelsOf(a[0]), integer(a[1]), integer(a[2]))
		}},
		{"subpath(ltree, int) ltree", subpath}, {"subpath(ltree, int, int) ltree", subpath},
		{"index(ltree, ltree) int4", pure(findSubpath)}, {"index(ltree, ltree, int) int4", pure(findSubpath)},
		{"text2ltree(text) ltree", casting("text", "ltree")}, {"ltree2text(ltree) text", casting("ltree", "text")},
		{"ltree(text) ltree", casting("text", "ltree")}, {"lquery(text) lquery", casting("text", "lquery")},
		{"lca(ltree[]) ltree", commonAncestor}, {"lca(ltree, ltree, ltree...) ltree", commonAncestor},
	})
}

func isAncestor(a, b []string) bool { return len(a) <= len(b) && slices.Equal(a, b[:len(a)]) }

// queryTest returns a test that parses each query once for a statement.
func queryTest[Q interface{ Match([]string) bool }](keyPrefix string, parse func(string) (Q, error)) pathTest {
	return func(c *scalar.Context, path []string, operand types.Datum) (bool, error) {
		s := types.FormatText(operand, nil, nil)
		q, err := c.Memo(keyPrefix+s, func() (any, error) { return parse(s) })
		return err == nil && q.(Q).Match(path), err
	}
}

func checkPathArrays(args []types.Datum) error {
	for _, d := range args {
		switch a, ok := d.(*types.Array); {
		case ok && len(a.Dims) > 1:
			return sqlstate.New(sqlstate.ArraySubscriptError, "array must be one-dimensional")
		case ok && slices.Contains(a.Items, nil):
			return sqlstate.New(sqlstate.NullValueNotAllowed, "array must not contain nulls")
		}
	}
	return nil
}

// first returns the first path on the left that passes the test with an operand on the right, or NULL.
func (test pathTest) first(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	if err := checkPathArrays(a); err != nil {
		return nil, err
	}
	for _, path := range itemsOf(a[0]) {
		for _, operand := range itemsOf(a[1]) {
			if err := c.Spend(workBySize([]types.Datum{path, operand})); err != nil {
				return nil, err
			}
			if ok, err := test(c, types.LabelsOf(path), operand); ok || err != nil {
				return path, err
			}
		}
	}
	return nil, nil
}

func (test pathTest) exists(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	path, err := test.first(c, a)
	return types.Bool(path != nil), err
}

func joinPaths(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	var labels []string
	for _, d := range a {
		path, err := types.Cast(d, nil, types.LTreeType, nil, types.Explicit)
		if err != nil {
			return nil, err
		}
		labels = append(labels, types.LabelsOf(path)...)
	}
	return types.NewLTree(labels)
}

func slicePath(labels []string, start, end int64) (types.Datum, error) {
	if start < 0 || start > end || start >= int64(len(labels)) {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "invalid positions")
	}
	return types.NewLTree(labels[start:min(end, int64(len(labels)))])
}

func subpath(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	labels := types.LabelsOf(a[0])
	n, start := int64(len(labels)), integer(a[1])
	for i := 0; i < 2 && start < 0; i++ { // PostgreSQL 15 wraps a negative offset twice
		start += n
	}
	switch {
	case len(a) == 2:
		return slicePath(labels, start, n)
	case integer(a[2]) < 0:
		return slicePath(labels, start, n+integer(a[2]))
	}
	return slicePath(labels, start, start+min(integer(a[2]), n))
}

func findSubpath(a []types.Datum) types.Datum {
	path, wanted := types.LabelsOf(a[0]), types.LabelsOf(a[1])
	n, start := int64(len(path)), int64(0)
	if len(a) == 3 {
		if start = integer(a[2]); start < 0 {
			start = max(n+start, 0)
		}
	}
	for i := start; i < n && len(wanted) > 0; i++ {
		if isAncestor(wanted, path[i:]) {
			return types.Int(i)
		}
	}
	return types.Int(-1)
}

// commonAncestor returns the longest path that is a proper ancestor of all arguments.
func commonAncestor(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	paths := slices.Concat(itemsOf(a[0]), a[1:])
	if err := checkPathArrays(a); err != nil || len(paths) == 0 {
		return nil, err
	}
	common := types.LabelsOf(paths[0])
	for _, path := range paths {
		labels, n := types.LabelsOf(path), 0
		if len(labels) == 0 {
			return nil, nil
		}
		for n < min(len(common), len(labels)-1) && common[n] == labels[n] {
			n++
		}
		common = common[:n]
	}
	return types.NewLTree(common)
}

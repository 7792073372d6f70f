package indexes

import (
	"slices"
	"strconv"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/tree"
)

// ConstraintNameTaken reports whether an index of t, or a constraint in its schema, has a name.
func ConstraintNameTaken(c *lookup.Catalog, t *catalog.Table, n string) bool {
	return tabledesc.FreeName(t, n) != n || c.AnyNeighbor(t, func(o *catalog.Table) bool { return tabledesc.ConstraintNamed(o, n) != nil })
}

// GenerateName returns PostgreSQL's name for an index of t. label is "pkey", "key" or "idx".
func GenerateName(cat *lookup.Catalog, t *catalog.Table, elems []tree.IndexElem, storing []string, label string) string {
	var columns []string
	add := func(base string) {
		n := base
		for i := 1; slices.Contains(columns, n); i++ {
			n = base + strconv.Itoa(i)
		}
		columns = append(columns, n)
	}
	for _, c := range elems {
		if c.X != nil {
			c.Name = build.IndexColumnName(c.X)
		}
		add(c.Name)
	}
	for _, n := range storing {
		add(n)
	}
	return lookup.GeneratedName(t.Name, columns, label, func(n string) bool {
		return cat.CheckIndexName(t, n) != nil || ConstraintNameTaken(cat, t, n)
	})
}

// NameCopies renames the indexes that LIKE has copied, after the new table.
func NameCopies(cat *lookup.Catalog, t *catalog.Table) {
	for i := range t.Indexes {
		x := &t.Indexes[i]
		var elems []tree.IndexElem
		for _, k := range x.Named() {
			c := t.Column(k.Column)
			elem := tree.IndexElem{Name: c.Name}
			if c.Hidden && c.Virtual {
				elem.X, _ = parser.ParseExpr(tree.Unmarked(c.Computed)) // it was printed from a tree
			}
			elems = append(elems, elem)
		}
		for _, id := range x.Storing {
			elems = append(elems, tree.IndexElem{Name: t.Column(id).Name})
		}
		switch {
		case x.Automatic, i == 0 && tabledesc.HasHiddenKey(t):
		case i == 0, x == t.DeferrablePrimaryKey():
			x.Name = GenerateName(cat, t, nil, nil, "pkey")
		case x.Exclusion != nil:
			x.Name = GenerateName(cat, t, elems, nil, "excl")
		case x.Constraint:
			x.Name = GenerateName(cat, t, elems, nil, "key")
		default:
			x.Name = GenerateName(cat, t, elems, nil, "idx")
		}
	}
}

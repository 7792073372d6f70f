package partitions

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// partitionKey checks the PARTITION BY of a new table.
func partitionKey(e *ddl.Statement, t *catalog.Table, by *tree.PartitionBy) (*catalog.PartitionKey, error) {
	const maxKeyColumns = 32
	key := &catalog.PartitionKey{Strategy: catalog.PartitionStrategy(by.Strategy)}
	if len(by.Key) > maxKeyColumns {
		return nil, sqlstate.New("54011", "cannot partition using more than %d columns", maxKeyColumns)
	} else if key.Strategy == catalog.ByList && len(by.Key) > 1 {
		return nil, tabledesc.InvalidObject(`cannot use "list" partition strategy with more than one column`)
	}
	for _, elem := range by.Key {
		x := cmp.Or(elem.X, tree.Expr(&tree.ColumnRef{Parts: []string{elem.Name}}))
		if elem.Desc || elem.Nulls != "" {
			return nil, sqlstate.New(sqlstate.SyntaxError, "a partition key has no direction").At(elem.Position())
		}
		formErr := sqltext.CheckStorable(x, "partition key expressions", true)
		nameErr := sqltext.Dequalify(e.Catalog, t, x)
		if err := cmp.Or(formErr, nameErr); err != nil {
			return nil, err
		}
		text, err := e.BindImmutable(build.Site{Table: t}, x, "partition key expression")
		if err != nil {
			return nil, err
		}
		key.Exprs = append(key.Exprs, text)
	}
	unsuitable := func(name string) bool {
		c := t.ColumnNamed(name)
		return c == nil || c.Hidden || c.Computed != ""
	}
	keyTypes, err := keyTypes(e, t, key)
	for i, typ := range keyTypes {
		names := sqltext.ColumnsOf(key.Exprs[i])
		switch {
		case len(names) == 0:
			return nil, tabledesc.InvalidObject("cannot use constant expression as partition key")
		case slices.ContainsFunc(names, unsuitable):
			return nil, tabledesc.InvalidObject("cannot use a generated column, hidden column or whole row in partition key")
		case !row.Keyable(typ) || key.Strategy == catalog.ByHash && !builtins.CanHashPartition(typ):
			return nil, sqlstate.New(sqlstate.FeatureNotSupported, "PARTITION BY %s is not supported for type %s", key.Strategy, typ).
				WithHint("Use an integer, text, bytea, uuid, date or timestamp.")
		case by.Key[i].OpClass != "":
			method := map[bool]string{false: "btree", true: "hash"}[key.Strategy == catalog.ByHash]
			if err := indexes.CheckClass(e.Catalog, method, catalog.IndexColumn{OpClass: by.Key[i].OpClass}, typ); err != nil {
				return nil, err
			}
		}
	}
	return key, err
}

func keyTypes(e *ddl.Statement, t *catalog.Table, key *catalog.PartitionKey) ([]*types.Type, error) {
	q, err := sqltext.ParseSelect(fmt.Sprintf("SELECT %s FROM [%d AS t]", strings.Join(key.Exprs, ", "), t.ID))
	if err != nil {
		return nil, err
	}
	_, cols, _, err := e.Runner.Describe(q)
	for i, t := range cols {
		cols[i] = t.WithoutDomain()
	}
	return cols, err
}

// placePartition evaluates the bound of a new partition, and returns its position among the others.
func placePartition(e *ddl.Statement, parent, child *catalog.Table, spec *tree.PartitionBound) (bound *catalog.PartitionBound, at int, err error) {
	for _, c := range child.RowColumns() {
		if catalog.HeritableColumn(c.Name)(parent) == nil {
			return nil, 0, tabledesc.Mismatch("table %q contains column %q not found in parent %q", child.Name, c.Name, parent.Name)
		}
	}
	order := &boundOrder{}
	if order.key, err = keyTypes(e, parent, parent.PartitionKey); err != nil {
		return nil, 0, err
	}
	if bound, err = evaluateBound(e, parent.PartitionKey, order.key, spec); err != nil {
		return nil, 0, err
	}
	if bound.From != nil && order.compare(bound.From, bound.To) >= 0 {
		return nil, 0, cmp.Or(order.err, tabledesc.InvalidObject("empty range bound specified for partition %q", child.Name))
	}
	for _, sibling := range e.Catalog.Hierarchy().Tables(parent.Children) {
		if m, n := bound.Modulus, sibling.Bound.Modulus; m > 0 && max(m, n)%min(m, n) != 0 {
			return nil, 0, tabledesc.InvalidObject("every hash partition modulus must be a factor of the next larger modulus")
		}
		// Children is sorted by bound, so the position is the number of siblings with a lower one.
		overlaps, follows := order.relate(bound, sibling.Bound)
		if overlaps {
			return nil, 0, cmp.Or(order.err, tabledesc.InvalidObject("partition %q would overlap partition %q", child.Name, sibling.Name))
		} else if follows {
			at++
		}
	}
	return bound, at, order.err
}

func evaluateBound(e *ddl.Statement, key *catalog.PartitionKey, keyTypes []*types.Type, spec *tree.PartitionBound) (b *catalog.PartitionBound, err error) {
	b = &catalog.PartitionBound{Key: catalog.PartitionKey{Strategy: key.Strategy, Exprs: slices.Clone(key.Exprs)},
		Default: spec.Strategy == "", Modulus: spec.Modulus, Remainder: spec.Remainder}
	switch {
	case b.Default && key.Strategy != catalog.ByHash:
	case spec.Strategy != string(key.Strategy):
		err = tabledesc.InvalidTable("invalid bound specification for a %s partition", strings.ToLower(string(key.Strategy)))
	case key.Strategy == catalog.ByHash && (b.Remainder < 0 || b.Remainder >= b.Modulus):
		err = tabledesc.InvalidTable("remainder for hash partition must be at least zero and less than modulus")
	case key.Strategy == catalog.ByRange:
		if b.From, err = rangeBound(e, spec.From, keyTypes); err == nil {
			b.To, err = rangeBound(e, spec.To, keyTypes)
		}
	default:
		for _, x := range spec.In {
			if v, err := boundLiteral(e, x, keyTypes[0]); err != nil {
				return nil, err
			} else if !slices.Contains(b.In, v) {
				b.In = append(b.In, v)
			}
		}
	}
	return b, err
}

func rangeBound(e *ddl.Statement, list []tree.Expr, keyTypes []*types.Type) (values []string, err error) {
	if len(list) != len(keyTypes) {
		return nil, tabledesc.InvalidTable("FROM and TO must specify exactly one value per partitioning column")
	}
	for i, x := range list {
		v := strings.ToUpper(tree.String(x))
		if v != catalog.MinValue && v != catalog.MaxValue {
			v, err = boundLiteral(e, x, keyTypes[i])
		}
		switch {
		case err != nil:
			return nil, err
		case v == "NULL":
			return nil, tabledesc.InvalidObject("cannot specify NULL in range bound")
		case i > 0 && boundRanks[values[i-1]] != 0 && v != values[i-1]:
			return nil, tabledesc.Mismatch("every bound following %s must also be %[1]s", values[i-1])
		}
		values = append(values, v)
	}
	return values, nil
}

// boundLiteral evaluates a value of a bound, and returns it as PostgreSQL prints it in UTC.
func boundLiteral(e *ddl.Statement, x tree.Expr, t *types.Type) (string, error) {
	if sqltext.CheckStorable(x, "partition bound", false) != nil {
		return "", sqlstate.New(sqlstate.FeatureNotSupported, "cannot use a column, parameter, subquery or aggregate in partition bound expression").At(x.Position())
	}
	q, err := sqltext.ParseSelect("SELECT " + sqltext.AssignmentCast(tree.String(x), t))
	if err == nil {
		_, _, _, err = e.Runner.Describe(q) // with the user's privileges: Run has root's
	}
	if err != nil {
		return "", err
	}
	var d types.Datum
	if err := e.Runner.Run(tree.String(q), func(b *types.Batch) error {
		d = b.Cols[0].Get(0)
		return nil
	}); err != nil || d == nil {
		return "NULL", err
	}
	format := types.DefaultFormat()
	format.Postgres = true
	format.ExtraFloat = 3 // floats must read back exactly
	switch text := types.FormatText(d, t, &format); {
	case t.Family == types.BoolFamily:
		return strconv.FormatBool(d == types.Bool(true)), nil
	case (t.OID == types.OIDInt4 || t.OID == types.OIDNumeric && strings.Contains(text, ".")) && text[0] != '-':
		return text, nil
	default:
		return tree.QuoteText(text), nil
	}
}

// boundRanks orders the special values of bounds around all others.
var boundRanks = map[string]int{catalog.MinValue: -1, catalog.MaxValue: 1, "NULL": 1}

// boundOrder compares the bounds of one table's partitions.
type boundOrder struct {
	key []*types.Type
	err error // of the first literal that could not be read
}

func (o *boundOrder) value(literal string, t *types.Type) types.Datum {
	x, err := parser.ParseExpr(literal)
	if s, ok := x.(*tree.StrLit); ok {
		literal = s.Value
	}
	d, parseErr := types.ParseText(literal, t, nil)
	o.err = cmp.Or(o.err, err, parseErr)
	return d
}

func (o *boundOrder) compare(a, b []string) int {
	for i, t := range o.key {
		if x, y := boundRanks[a[i]], boundRanks[b[i]]; x != 0 || y != 0 {
			return cmp.Compare(x, y)
		}
		if c := types.Compare(o.value(a[i], t), o.value(b[i], t)); c != 0 {
			return c
		}
	}
	return 0
}

// relate reports whether two bounds share a key, and whether a sorts after b.
func (o *boundOrder) relate(a, b *catalog.PartitionBound) (overlaps, follows bool) {
	switch {
	case a.Default || b.Default:
		return a.Default && b.Default, a.Default
	case a.Key.Strategy == catalog.ByHash:
		return (a.Remainder-b.Remainder)%min(a.Modulus, b.Modulus) == 0, cmp.Or(a.Modulus-b.Modulus, a.Remainder-b.Remainder) > 0
	case a.Key.Strategy == catalog.ByRange:
		follows = o.compare(a.From, b.To) >= 0
		return !follows && o.compare(b.From, a.To) < 0, follows
	}
	compare := func(x, y string) int { return o.compare([]string{x}, []string{y}) }
	sorted := slices.SortedFunc(slices.Values(b.In), compare)
	overlaps = slices.ContainsFunc(a.In, func(v string) bool {
		_, found := slices.BinarySearchFunc(sorted, v, compare)
		return found
	})
	return overlaps, compare(slices.MinFunc(a.In, compare), sorted[0]) > 0
}

// DefaultPartition returns the default partition of t, which sorts last, or nil.
func DefaultPartition(c *lookup.Catalog, t *catalog.Table) *catalog.Table {
	if n := len(t.Children); n > 0 && c.Current(t.Children[n-1]).Bound.Default {
		return c.Current(t.Children[n-1])
	}
	return nil
}

// validatePartition checks that the rows of a partition that was just linked are within its bound,
// and that none of the default partition is.
func validatePartition(e *ddl.Statement, t *catalog.Table, isEmpty bool) error {
	forbid := func(root *catalog.Table, condition, message string) error {
		for _, t := range e.Catalog.Hierarchy().Tree(root) {
			if err := validate.NoRows(e.Runner, fmt.Sprintf("SELECT 1 FROM [%d AS t] WHERE %s LIMIT 1", t.ID, catalog.InKeyOrder(condition)), func(string) error {
				return sqlstate.New(sqlstate.CheckViolation, message, t.Name)
			}); err != nil {
				return err
			}
		}
		return nil
	}
	if condition := e.Catalog.Hierarchy().Constraint(t); !isEmpty && condition != "" {
		if err := forbid(t, "NOT ("+condition+")", "partition constraint of relation %q is violated by some row"); err != nil {
			return err
		}
	}
	if rest := DefaultPartition(e.Catalog, e.Catalog.Current(t.Parents[0])); rest != nil && rest != t {
		return forbid(rest, t.Bound.Condition(), "updated partition constraint for default partition %q would be violated by some row")
	}
	return nil
}

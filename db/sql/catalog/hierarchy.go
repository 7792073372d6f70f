package catalog

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// PartitionStrategy is the way in which a table divides its rows.
type PartitionStrategy string

// The strategies.
const (
	ByRange PartitionStrategy = "RANGE"
	ByList  PartitionStrategy = "LIST"
	ByHash  PartitionStrategy = "HASH"
)

// PartitionKey describes a partitioned table, which stores no rows itself.
type PartitionKey struct {
	Strategy PartitionStrategy
	Exprs    []string // SQL text
}

// The values of a PartitionBound that are not literals.
const (
	MinValue = "MINVALUE"
	MaxValue = "MAXVALUE"
)

// HashFunction names the function that computes the remainder of a key. It exists only in stored
// expressions and internal statements.
const HashFunction = "crdb_internal_partition_remainder"

// KeyOrderFunction names the function that InKeyOrder calls. Like HashFunction, it is not for users.
const KeyOrderFunction = "crdb_internal_in_key_order"

// InKeyOrder makes the condition of a partition compare as indexes do. A row with NaN must belong to
// the same partition in both dialects.
func InKeyOrder(condition string) string { return KeyOrderFunction + "(" + condition + ")" }

// PartitionBound selects the rows of a partition. Its values are SQL literals whose meaning does not
// depend on the session.
type PartitionBound struct {
	Key                PartitionKey // a copy of the parent's
	Default            bool
	In, From, To       []string
	Modulus, Remainder int64
}

// String returns the bound as in CREATE TABLE.
func (b *PartitionBound) String() string {
	switch {
	case b.Default:
		return "DEFAULT"
	case b.Key.Strategy == ByList:
		return "FOR VALUES IN (" + strings.Join(b.In, ", ") + ")"
	case b.Key.Strategy == ByRange:
		return "FOR VALUES FROM (" + strings.Join(b.From, ", ") + ") TO (" + strings.Join(b.To, ", ") + ")"
	}
	return fmt.Sprintf("FOR VALUES WITH (modulus %d, remainder %d)", b.Modulus, b.Remainder)
}

// Condition returns SQL that is true for the rows within the bound and false, never NULL, for others.
// The bound must not be DEFAULT.
func (b *PartitionBound) Condition() string {
	key := b.Key.Exprs
	switch b.Key.Strategy {
	case ByHash:
		return fmt.Sprintf("%s(%d, %s) = %d", HashFunction, b.Modulus, strings.Join(key, ", "), b.Remainder)
	case ByList:
		values := slices.DeleteFunc(slices.Clone(b.In), func(v string) bool { return v == "NULL" })
		null := "IS NOT NULL AND"
		if len(values) == 0 {
			return "(" + key[0] + ") IS NULL"
		} else if len(values) < len(b.In) {
			null = "IS NULL OR"
		}
		return fmt.Sprintf("((%s) %s (%[1]s) IN (%[3]s))", key[0], null, strings.Join(values, ", "))
	}
	return "(" + strings.Join(key, ") IS NOT NULL AND (") + ") IS NOT NULL AND " + compareKey(key, b.From, ">") + " AND " + compareKey(key, b.To, "<")
}

// compareKey returns a lexicographic comparison with a lower (">") or upper ("<") bound. Only the
// lower bound is inclusive.
func compareKey(key, values []string, op string) string {
	switch {
	case len(key) == 0 || values[0] == MinValue:
		return strconv.FormatBool(op == ">")
	case values[0] == MaxValue:
		return strconv.FormatBool(op == "<")
	}
	strict, loose := "("+key[0]+") "+op+" "+values[0], "("+key[0]+") "+op+"= "+values[0]
	switch rest := compareKey(key[1:], values[1:], op); rest {
	case "true":
		return loose
	case "false":
		return strict
	default:
		return loose + " AND (" + strict + " OR " + rest + ")"
	}
}

// InHierarchy reports whether the table is partitioned, or has a parent or child.
func (t *Table) InHierarchy() bool { return t.IsParent() || len(t.Parents) > 0 }

// IsParent reports whether the table is partitioned or has children.
func (t *Table) IsParent() bool { return t.PartitionKey != nil || len(t.Children) > 0 }

// Hierarchy follows the links between parents and children. Both ends of a link change in one
// transaction, so every link of a Reader resolves.
type Hierarchy struct{ Reader Reader }

// Tables resolves the Parents or Children of a table.
func (h Hierarchy) Tables(ids []ID) (tables []*Table) {
	for _, id := range ids {
		t, err := h.Reader.TableByID(id)
		if err != nil {
			panic(fmt.Sprintf("catalog: broken link between parent and child: %v", err))
		}
		tables = append(tables, t)
	}
	return tables
}

// Tree returns t and its descendants, each once and in the order in which PostgreSQL scans them:
// partitions depth first, and other children breadth first.
func (h Hierarchy) Tree(t *Table) []*Table {
	all := []*Table{t}
	if t.PartitionKey != nil {
		for _, child := range h.Tables(t.Children) {
			all = append(all, h.Tree(child)...)
		}
		return all
	}
	for i := 0; i < len(all); i++ {
		for _, child := range h.Tables(all[i].Children) {
			if !slices.Contains(all, child) {
				all = append(all, child)
			}
		}
	}
	return all
}

// Ancestors returns the partitioned tables that contain t, the nearest first.
func (h Hierarchy) Ancestors(t *Table) (all []*Table) {
	for t.Bound != nil {
		t = h.Tables(t.Parents)[0]
		all = append(all, t)
	}
	return all
}

// Constraint returns the condition that the bounds of t and its ancestors put on its rows, or "".
func (h Hierarchy) Constraint(t *Table) string {
	var all []string
	for _, parent := range h.Ancestors(t) {
		if !t.Bound.Default {
			all = append(all, t.Bound.Condition())
		} else {
			for _, sibling := range h.Tables(parent.Children) {
				if !sibling.Bound.Default {
					all = append(all, "NOT ("+sibling.Bound.Condition()+")")
				}
			}
		}
		t = parent
	}
	slices.Reverse(all)
	return strings.Join(all, " AND ")
}

// Sources returns the parents of t that pass something on to it.
func (h Hierarchy) Sources(t *Table, find Heritable) []*Table {
	return slices.DeleteFunc(h.Tables(t.Parents), func(p *Table) bool { return find(p) == nil })
}

// Heritable finds a column or check that children inherit by name. It returns the address of its
// field Inherited, or nil if the table has none.
type Heritable func(*Table) *bool

// HeritableColumn returns the Heritable of a column.
func HeritableColumn(name string) Heritable {
	return func(t *Table) *bool {
		if c := t.ColumnNamed(name); c != nil && !c.Hidden {
			return &c.Inherited
		}
		return nil
	}
}

// HeritableCheck returns the Heritable of a check constraint.
func HeritableCheck(name string) Heritable {
	return func(t *Table) *bool {
		if i := slices.IndexFunc(t.Checks, func(c Check) bool { return c.Name == name && !c.NoInherit }); i >= 0 {
			return &t.Checks[i].Inherited
		}
		return nil
	}
}

// AttachedIndex returns the index of a partition that is attached to an index of its parent, or nil.
// parent may be nil.
func (t *Table) AttachedIndex(parent *Index) *Index {
	for i := range t.Indexes {
		if x := &t.Indexes[i]; parent != nil && x.Parent != 0 && x.Parent == parent.Link {
			return x
		}
	}
	return nil
}

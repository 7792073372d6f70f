package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/tree"
)

// SequenceLiteral is a name that an expression passes to nextval, currval or setval.
type SequenceLiteral struct {
	*tree.StrLit
	// Late is set if the name is cast to another type than regclass, which asks for a lookup at each call.
	Late bool
}

// SequenceLiterals returns the names of sequences in an expression.
func SequenceLiterals(x tree.Node) (literals []SequenceLiteral) {
	tree.Walk(x, func(n tree.Node) {
		f, ok := n.(*tree.Func)
		if !ok || len(f.Args) == 0 || !slices.Contains([]string{"nextval", "currval", "setval"}, f.Name[len(f.Name)-1]) {
			return
		}
		arg, late := f.Args[0], false
		if c, ok := arg.(*tree.Cast); ok {
			arg, late = c.X, !slices.Contains(c.Type.Name, "regclass")
		}
		if s, ok := arg.(*tree.StrLit); ok {
			literals = append(literals, SequenceLiteral{s, late})
		}
	})
	return literals
}

// columnDefault builds the default of a column, with the sequences that it named when it was defined.
func (b *Builder) columnDefault(c *catalog.Column) scalar.Expr {
	return b.stored(inDefault, QualifiedDefault(b.cat, c), nil, c.Type)
}

// QualifiedDefault returns the default of a column, with the full name of each sequence that the
// session would not find by the stored name, because it has another database or search path.
func QualifiedDefault(cat catalog.Reader, c *catalog.Column) string {
	text := c.Default
	if len(c.Sequences) == 0 {
		return text
	}
	x, err := parser.ParseExpr(text)
	if err != nil {
		return text // the caller reports the error when it builds the text
	}
	for _, literal := range SequenceLiterals(x) {
		name, err := parser.ParseTableName(literal.Value)
		if err != nil || literal.Late {
			continue
		}
		// A temporary sequence belongs to one session, which finds it anyway.
		meant := RecordedSequence(cat, c, literal.Value)
		if meant == nil || meant.Temporary {
			continue
		}
		if found, err := cat.Table(*name); err != nil || found.ID != meant.ID {
			literal.Value = tree.String(cat.FullName(meant))
			text = tree.String(x)
		}
	}
	return text
}

// RecordedSequence returns the one of c.Sequences that a name in the column's default stands for, or nil.
func RecordedSequence(cat catalog.Reader, c *catalog.Column, literal string) *catalog.Table {
	name, err := parser.ParseTableName(literal)
	if err != nil {
		return nil
	}
	var found []*catalog.Table
	for _, id := range c.Sequences {
		if seq, err := cat.TableByID(id); err == nil && seq.Name == name.Table {
			found = append(found, seq)
		}
	}
	if len(found) > 1 { // otherwise the schema does not matter, and it may have been renamed
		found = slices.DeleteFunc(found, func(seq *catalog.Table) bool { return cat.FullName(seq).Schema != name.Schema })
	}
	if len(found) != 1 {
		return nil
	}
	return found[0]
}

// RelationLiterals returns the literals that name a sequence for nextval and the like, or are cast to regclass.
func RelationLiterals(root tree.Node) (literals []*tree.StrLit) {
	for _, l := range SequenceLiterals(root) {
		if !l.Late {
			literals = append(literals, l.StrLit)
		}
	}
	tree.Walk(root, func(n tree.Node) {
		if c, ok := n.(*tree.Cast); ok && c.Type.Dims == 0 && slices.Contains(c.Type.Name, "regclass") {
			if s, ok := c.X.(*tree.StrLit); ok && !slices.Contains(literals, s) {
				literals = append(literals, s)
			}
		}
	})
	return literals
}

// addDatabase makes the relation literals in a stored text of t refer to t's database, if the session has another.
func (b *Builder) addDatabase(root tree.Node, t *catalog.Table) {
	if t == nil || b.cfg.Settings == nil {
		return
	}
	database := b.cat.FullName(t).Catalog
	if database == b.cfg.Settings.Database {
		return
	}
	for _, literal := range RelationLiterals(root) {
		if name, err := parser.ParseTableName(literal.Value); err == nil && name.Schema != "" && name.Catalog == "" {
			name.Catalog = database
			if _, err := b.cat.Table(*name); err == nil { // otherwise the first part may be a database
				literal.Value = tree.String(name)
			}
		}
	}
}

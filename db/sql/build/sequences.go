package build

import (
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/scalar"
	"simulacrum/db/sql/tree"
)

// SequenceLiterals returns the names that an expression passes to nextval and its relatives.
func SequenceLiterals(x tree.Expr) (literals []*tree.StrLit) {
	tree.Walk(x, func(n tree.Node) {
		f, ok := n.(*tree.Func)
		if !ok || len(f.Args) == 0 || !strings.HasSuffix(f.Name[len(f.Name)-1], "val") {
			return
		}
		arg := f.Args[0]
		if c, ok := arg.(*tree.Cast); ok {
			arg = c.X
		}
		if s, ok := arg.(*tree.StrLit); ok {
			literals = append(literals, s)
		}
	})
	return literals
}

// columnDefault builds the default of a column. It uses the sequences that the default named when it
// was defined, even if this session has another database or search path.
func (b *Builder) columnDefault(c *catalog.Column) scalar.Expr {
	text := c.Default
	if len(c.Sequences) > 0 {
		text = b.qualifySequences(text, c.Sequences)
	}
	return b.stored(inDefault, text, nil, c.Type)
}

// qualifySequences returns an expression with the full names of the given sequences, where this
// session would not find them by the names that it has.
func (b *Builder) qualifySequences(text string, sequences []catalog.ID) string {
	x, err := parser.ParseExpr(text)
	if err != nil {
		return text // stored reports the error
	}
	for _, literal := range SequenceLiterals(x) {
		name, err := parser.ParseTableName(literal.Value)
		if err != nil {
			continue
		}
		meant := b.sequenceAmong(sequences, *name)
		if meant == nil {
			continue
		}
		if found, err := b.cat.Table(*name); err != nil || found.ID != meant.ID {
			literal.Value = tree.String(b.cat.FullName(meant))
			text = tree.String(x)
		}
	}
	return text
}

// sequenceAmong returns the only one of the sequences that can have a name, or nil.
func (b *Builder) sequenceAmong(sequences []catalog.ID, name tree.TableName) (found *catalog.Table) {
	for _, id := range sequences {
		seq, err := b.cat.TableByID(id)
		if err != nil || seq.Name != name.Table {
			continue
		}
		full := b.cat.FullName(seq)
		if name.Catalog != "" && name.Catalog != full.Catalog || name.Schema != "" && name.Schema != full.Schema {
			continue
		}
		if found != nil {
			return nil
		}
		found = seq
	}
	return found
}

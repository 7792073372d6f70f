package virtual

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// requalify rewrites the names of types, functions and sequences in a stored tree. As in PostgreSQL,
// they have a schema exactly if the search path does not find them; that of pg_dump is empty.
func (d *deparser) requalify(root tree.Node) {
	tree.Walk(root, func(n tree.Node) {
		switch n := n.(type) {
		case *tree.Cast:
			d.requalifyType(n.Type)
			if name, ok := n.X.(*tree.StrLit); ok && slices.Equal(n.Type.Name, []string{"regclass"}) {
				d.requalifyRelation(name)
			}
		case *tree.Func:
			n.Name = d.functionName(n.Name)
			if len(n.Args) > 0 && slices.Contains([]string{"nextval", "currval", "setval"}, n.Name[0]) {
				if name, ok := n.Args[0].(*tree.StrLit); ok {
					d.requalifyRelation(name)
				}
			}
		}
	})
}

func (d *deparser) requalifyType(n *tree.TypeName) {
	if len(n.Name) == 1 && types.Named(n.Name[0]) != nil {
		return
	}
	if t := d.typ(n); t != nil {
		if written, err := parser.ParseType(d.source.typeName(cmp.Or(t.Elem, t))); err == nil && (t.Elem == nil || n.Dims > 0) {
			n.Name = written.Name
		}
	}
}

func (d *deparser) requalifyRelation(literal *tree.StrLit) {
	if t := d.relation(literal.Value); t != nil {
		literal.Value = d.source.relationName(t)
	}
}

// functionName returns the name by which the session finds a function or the constructor of a range.
func (d *deparser) functionName(written []string) []string {
	cat, name := d.source.Catalog, written[len(written)-1]
	if extension := builtins.ExtensionOf(name); extension != "" {
		if _, in := cat.Extension(extension); in != nil && (len(written) == 1 || written[0] == in.Name) {
			if cat.HasExtension("", extension) {
				return []string{name}
			}
			return []string{in.Name, name}
		}
	}
	constructed := &tree.TypeName{Name: written}
	if !build.IsBuiltin(name) && types.Named(name) == nil {
		if t := d.typ(constructed); t != nil && t.Subtype() != nil {
			d.requalifyType(constructed)
			return constructed.Name
		}
	}
	if len(written) == 2 && !build.IsBuiltin(name) {
		if visible := cat.RoutinesNamed(tree.TableName{Table: name}); len(visible) > 0 && cat.RoutineName(visible[0]).Schema == written[0] {
			return []string{name}
		}
	}
	return written
}

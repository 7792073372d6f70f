package corpus

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/tree"
	"simulacrum/internal/base/lists"
)

// mutate returns a variant of a statement, or nil if it finds none.
func (g *Generator) mutate(s *Statement) *Statement {
	// A changed condition or step could make a loop endless.
	if s.repeats() || s.ControlsTransaction() || s.isGlobal() {
		return nil
	}
	for range 8 {
		root := clone(reflect.ValueOf(s.Tree))
		var fields []field
		visitFields(root, func(f field) { fields = append(fields, f) })
		var changed bool
		if g.chance(45) {
			changed = g.replaceLeaf(fields, s)
		} else {
			changed = g.splice(pick(g.rand, fields), s)
		}
		if !changed {
			continue
		}
		if variant := s.withText(format(root.Interface().(tree.Statement))); variant != nil {
			return variant
		}
	}
	return nil
}

// replaceLeaf changes a literal, a column or a table, or adds NULL to a list. It reports whether
// the statement has such a part.
func (g *Generator) replaceLeaf(fields []field, s *Statement) bool {
	var edits []func()
	addLeaf := func(x *tree.Expr) {
		switch (*x).(type) {
		case *tree.NumLit, *tree.StrLit, *tree.BoolLit, *tree.NullLit, *tree.ColumnRef:
			edits = append(edits, func() { *x = g.otherLeaf(*x, s) })
		}
	}
	for _, f := range fields {
		switch p := f.value.Addr().Interface().(type) {
		case *tree.Expr:
			addLeaf(p)
		case *[]tree.Expr:
			for i := range *p {
				addLeaf(&(*p)[i])
			}
			if len(*p) > 0 && f.node != "Func" {
				edits = append(edits, func() { *p = append(*p, &tree.NullLit{}) })
			}
		case *[][]tree.Expr:
			for _, row := range *p {
				for i := range row {
					addLeaf(&row[i])
				}
			}
		case *tree.TableName:
			if len(g.tables) > 1 && s.IsDML() {
				edits = append(edits, func() { *p = pick(g.rand, g.tables).name })
			}
		}
	}
	if len(edits) > 0 {
		pick(g.rand, edits)()
	}
	return len(edits) > 0
}

func (g *Generator) otherLeaf(old tree.Expr, s *Statement) tree.Expr {
	if _, isColumn := old.(*tree.ColumnRef); isColumn {
		g.rebind(reflect.ValueOf(old), s)
		return old
	}
	if g.chance(25) {
		return &tree.NullLit{}
	}
	switch old := old.(type) {
	case *tree.BoolLit:
		return &tree.BoolLit{Value: !old.Value}
	case *tree.StrLit:
		return &tree.StrLit{Value: pick(g.rand, g.texts)}
	}
	number, err := parser.ParseExpr(g.number())
	if err != nil {
		return old
	}
	return number
}

// splice sets a field to the value that it has in another example, or clears it. It reports whether
// it changed the field. Names stay, since those of other examples do not exist here.
func (g *Generator) splice(f field, s *Statement) bool {
	donors := g.corpus.donors[f.key()]
	if len(donors) == 0 || f.name == "Pos" || f.node == "TypeName" || f.node == "TableName" {
		return false
	}
	donor := field{f.node, f.name, clone(pick(g.rand, donors))}
	switch donor.value.Interface().(type) {
	case tree.TableName:
		return false
	case string, []string:
		if len(donor.options()) == 0 {
			return false
		}
	}
	g.rebind(donor.value, s)
	switch {
	case !f.value.IsZero() && (g.chance(20) || f.value.Kind() == reflect.Bool):
		f.value.SetZero()
	case f.value.Kind() == reflect.Slice && donor.value.Len() > 0 && g.chance(70):
		f.value.Set(reflect.Append(f.value, donor.value.Index(g.rand.IntN(donor.value.Len()))))
	default:
		f.value.Set(donor.value)
	}
	return true
}

// rebind makes a part of a tree refer to the episode's tables, and to columns that s can see.
func (g *Generator) rebind(part reflect.Value, s *Statement) {
	var columns []string
	for _, t := range g.tables {
		if s.Mentions(t.name.Table) {
			columns = append(columns, t.columns...)
		}
	}
	if create, ok := s.Tree.(*tree.CreateTable); ok {
		columns = append(columns, lists.Map(create.Columns, func(c *tree.ColumnDef) string { return c.Name })...)
	}
	if len(columns) == 0 {
		return
	}
	visitFields(part, func(f field) {
		switch f.key() {
		case "ColumnRef.Parts", "Assignment.Columns":
			f.value.Set(reflect.ValueOf([]string{pick(g.rand, columns)}))
		case "IndexElem.Name":
			f.value.SetString(pick(g.rand, columns))
		case "TableRef.Name", "Reference.Table":
			if len(g.tables) > 0 {
				f.value.Set(reflect.ValueOf(pick(g.rand, g.tables).name))
			}
		}
	})
}

// graft runs an example on host in place of one of its own tables, after the definitions of the
// other objects that it needs. It reports whether the example is suitable.
func (g *Generator) graft(p place, host *table) bool {
	const maxDefinitions = 4
	example := p.script.Statements[p.index]
	definitions := p.script.prerequisites(p.index, p.index+1, 0)
	replaced := lists.Find(definitions, func(s *Statement) bool {
		_, isTable := s.Tree.(*tree.CreateTable)
		return isTable && example.Mentions(s.Defines())
	})
	if replaced == nil || len(definitions) > maxDefinitions || example.fails || example.repeats() || g.Postgres && !p.script.Postgres && !example.IsQuery() {
		return false
	}
	if slices.ContainsFunc(definitions, func(s *Statement) bool { return s.Mentions("database") }) {
		return false // PostgreSQL has no references to other databases
	}
	if example.Mentions("inherits") && example.Mentions("generated") {
		return false // PostgreSQL 15 mishandles a child that generates a plain column of its parent
	}
	statements := append(slices.DeleteFunc(definitions, func(s *Statement) bool { return s == replaced }), example)
	names := g.matchColumns(replaced.Tree.(*tree.CreateTable), host)
	g.grafted++
	for _, s := range statements {
		if name := s.Defines(); name != "" {
			names[name] = fmt.Sprintf("%s_%s_%d", name, g.database, g.grafted)
		}
	}
	names[replaced.Defines()] = host.String()
	for _, s := range statements {
		g.runExample(s.rename(names), 15)
	}
	return true
}

// matchColumns maps the columns of a definition to those of host, numbers to numbers if possible. The
// focus of host is usually the first choice.
func (g *Generator) matchColumns(from *tree.CreateTable, host *table) map[string]string {
	names := map[string]string{}
	order := g.rand.Perm(len(host.columns))
	first := slices.Index(order, g.drawColumn(host))
	order[0], order[first] = order[first], order[0]
	for _, c := range from.Columns {
		wantsNumber := c.Type != nil && strings.Contains("int2 int4 int8 serial4 serial8 numeric float8", c.Type.Name[0])
		at := max(0, slices.IndexFunc(order, func(i int) bool { return isNumber(host.types[i]) == wantsNumber }))
		chosen := order[at]
		names[c.Name] = tree.Quote(host.columns[chosen])
		// The other columns get their turn before this one is used again.
		order = append(slices.Delete(order, at, at+1), chosen)
	}
	return names
}

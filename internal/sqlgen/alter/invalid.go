package alter

import (
	"slices"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
)

// maxIssued is the number of earlier statements that misdirected may repeat.
const maxIssued = 40

// remember keeps a change for misdirected, if the reference runs the same text.
func (g *Generator) remember(c *Change) {
	if s := c.Statements[0]; len(c.Statements) == 1 && s.Change != nil && !s.Physical && s.Reference == "" && !c.Undone && !c.volatile {
		g.issued = append(g.issued[max(0, len(g.issued)+1-maxIssued):], s)
	}
}

// misdirected returns an earlier statement again, usually with one name replaced by the name of
// another object of any kind. Most such statements are invalid. The others are rolled back, so the
// model need not know what they do.
func (g *Generator) misdirected(*smith.Table) *Change {
	if len(g.issued) == 0 || g.regional() { // only the database has region columns in its keys
		return nil
	}
	s, names := pick(g, g.issued), g.objectNames()
	effects := &serial.Change{Names: slices.Clone(s.Change.Names)}
	used := lists.Filter(names, func(name string) bool { return new(serial.Aliases).Mentions(s.SQL, []string{name}) })
	if len(used) > 0 && g.chance(80) {
		other := pick(g, names)
		s.SQL, effects.Names = serial.ReplaceWord(s.SQL, pick(g, used), other), append(effects.Names, other)
	}
	s.Change, s.ExactErrors = effects, false
	return &Change{Statements: []serial.Statement{s}, NeedsTxn: true, Undone: true}
}

// objectNames returns the names in the model, and one that does not exist.
func (g *Generator) objectNames() []string {
	schema := g.Smith.Schema
	names := []string{"missing"}
	if g.large != nil { // only Setup creates it
		names = append(names, g.large.Name)
	}
	names = slices.Concat(names, schema.Sequences, schema.Schemas, schema.Databases)
	for _, e := range schema.Enums {
		names = append(names, e.Name)
	}
	for _, t := range schema.Tables {
		if names = append(names, t.Name); t.View != "" {
			continue
		}
		if c := pick(g, visibleColumns(t)); c != nil {
			names = append(names, c.Name)
		}
		if x := pick(g, g.namedIndexes(t)); x != nil {
			names = append(names, x.Name)
		}
	}
	return names
}

package sqlmodel

import (
	"strings"
	"testing"
)

// If ON UPDATE changes the row, the first of two updates may already fail, with another code.
func TestDoubleUpsertLeavesItsRowUnchanged(t *testing.T) {
	for _, assigned := range []value{integer(1), integer(2)} {
		g := New(1, Options{})
		key := column{expr: newColumn("k", intType)}
		target := &table{
			name:    "t",
			columns: []column{key, {expr: newColumn("v", intType), onUpdate: assigned}},
			indexes: []index{{name: "i", key: ordering{{expr: key.expr}}, unique: true}},
			rows:    []row{{integer(1), integer(1)}},
		}
		generated := false
		for range 20 {
			g.draft = draft{}
			s := g.invalidUpsert(target)
			generated = generated || !g.discard && strings.Contains(s.SQL, "DO UPDATE")
		}
		if want := assigned == integer(1); generated != want {
			t.Errorf("ON UPDATE %v: generated is %t, want %t", assigned, generated, want)
		}
	}
}

func TestOnlyTheForeignKeyKeepsAnOrphanedColumn(t *testing.T) {
	referenced := newColumn("v", intType)
	for _, input := range []expr{referenced, newColumn("w", intType)} {
		g := New(1, Options{})
		parent := &table{name: "t", columns: []column{{expr: referenced}, {expr: newColumn("k", intType), computed: &input}}}
		dropped := false
		for range 20 {
			dropped = dropped || strings.Contains(g.orphan(parent, foreignKey{parentColumns: []string{"v"}}), "DROP COLUMN")
		}
		if want := input.sql != referenced.sql; dropped != want {
			t.Errorf("k is computed from %s: dropped is %t, want %t", input.sql, dropped, want)
		}
	}
}

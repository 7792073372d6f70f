package sqlmodel

import "testing"

func TestRareShapesAreDrawnMoreOften(t *testing.T) {
	g, rare := New(1, Options{}), 0
	for range 200 {
		s := g.anyShape(16, func() Statement {
			return Statement{SQL: "ADD COLUMN c INT AS (" + g.optional(50, "NULL") + ")" + g.optional(5, " VIRTUAL")}
		})
		if s.SQL[len(s.SQL)-1] != ')' {
			rare++
		}
	}
	if rare < 40 {
		t.Errorf("%d of 200 statements have the rare shape, want about 56", rare)
	}
}

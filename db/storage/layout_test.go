package storage

import (
	"errors"
	"testing"
)

func TestLayoutRefusesEditsThatDoNotFit(t *testing.T) {
	table := func(level int, num uint64, lo, hi string) placedTable {
		return placedTable{level, tableMeta{num: num, lo: []byte(lo), hi: []byte(hi)}}
	}
	for _, c := range []struct {
		name  string
		added []placedTable
		want  error
	}{
		{"before a table of its level", []placedTable{table(1, 2, "a", "b")}, nil},
		{"overlap", []placedTable{table(1, 2, "a", "d")}, errEdit},
		{"number of a table in an unchanged level", []placedTable{table(2, 1, "x", "y")}, errEdit},
		{"one number twice", []placedTable{table(2, 2, "a", "b"), table(3, 2, "a", "b")}, errEdit},
	} {
		var l layout
		if err := l.apply(&edit{nextFile: 9, added: []placedTable{table(1, 1, "c", "e")}}); err != nil {
			t.Fatal(err)
		}
		if err := l.apply(&edit{nextFile: 9, added: c.added}); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, err, c.want)
		}
	}
}

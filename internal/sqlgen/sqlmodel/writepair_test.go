package sqlmodel

import (
	"slices"
	"testing"
)

func TestSecondWriteRepeatsRowsOfTheFirst(t *testing.T) {
	g := New(1, Options{})
	k := column{expr: newColumn("k", intType), notNull: true}
	stored := &table{columns: []column{k}}
	// The generator would never draw this value by itself.
	written := row{integer(1000)}
	g.pair = &writePair{latest: &table{columns: stored.columns, rows: []row{written}}}
	rows := repeat(20, func() row { return g.newRow(stored, nil, 100) })
	if !slices.ContainsFunc(rows, func(r row) bool { return slices.Equal(r, written) }) {
		t.Errorf("none of the rows %v repeats that of the first write", rows)
	}
}

package alter

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/sim/space"
)

// twoColumns returns a collider for t (k PRIMARY KEY, v), whose job aims at v.
func twoColumns(rows ...[]string) *collider {
	g := New(smith.New(smith.BasicCatalog(), smith.Options{}), Options{})
	k := &smith.Column{Name: "k", Type: smith.Type{Name: "int8"}, NotNull: true, Counter: true}
	v := &smith.Column{Name: "v", Type: k.Type, NotNull: true}
	r := &rewrite{Trial: g.newTrial(&space.Set{}), candidates: []*smith.Column{k, v}}
	r.table = &smith.Table{Name: "t", Columns: r.candidates, PrimaryKey: []smith.IndexColumn{{Column: k}}}
	r.column = v
	w := r.newCollider(nil)
	w.readRows(func(serial.Statement) [][]string { return rows })
	return w
}

func TestRowsMoveBeyondTheEndsOfTheKey(t *testing.T) {
	for _, descending := range []bool{false, true} {
		w := twoColumns([]string{"100", "1"}, []string{"200", "2"})
		if descending {
			w.table.PrimaryKey[0].Desc = true
			slices.Reverse(w.rows)
		}
		low, _ := w.beyond(!descending).number(w.candidates[0])
		high, _ := w.beyond(descending).number(w.candidates[0])
		if low >= 100 || high <= 200 {
			t.Errorf("descending = %t: the new keys %d and %d are not outside of 100 and 200", descending, low, high)
		}
	}
}

func TestTwinHasTheNewKeyOfTheFirstRow(t *testing.T) {
	w := twoColumns([]string{"100", "7"}, []string{"200", "8"})
	if sql := w.insertTwin()[0].SQL; !strings.Contains(sql, "VALUES ('2") || !strings.Contains(sql, ", '7')") {
		t.Errorf("%s adds no twin after the last row", sql)
	}
	if got := w.separateTwins(); got != nil {
		t.Errorf("rows without a twin were separated: %v", got)
	}
	if twoColumns([]string{"100", "7"}, []string{"200", "7"}).separateTwins() == nil {
		t.Error("twins were not separated")
	}
}

func TestReferenceFreesEachKeyBeforeItIsNeeded(t *testing.T) {
	w := twoColumns([]string{"100", "1"}, []string{"200", "2"})
	for by, want := range map[int]string{1: "ORDER BY v DESC LIMIT", -1: "ORDER BY v LIMIT"} {
		if s := w.shift([]offset{{w.column, by}}, w.rows...)[0]; !strings.Contains(s.Reference, want) || strings.Contains(s.SQL, "ORDER") {
			t.Errorf("the database runs %s, and the reference %s", s.SQL, s.Reference)
		}
	}
}

func TestViolatedConstraintMustNotBeInTheCatalog(t *testing.T) {
	for violations, want := range map[string]bool{"0": false, "1": true} {
		w := twoColumns()
		w.table.Indexes = []*smith.Index{{Name: "u", Unique: true, Columns: []smith.IndexColumn{{Column: w.column}}}}
		asked := false
		w.g.auditConstraints(w.table, func(s serial.Statement) [][]string {
			asked = strings.Contains(s.SQL, "conname = 'u'") && s.Reference != ""
			return [][]string{{violations, "2"}}
		})
		if asked != want {
			t.Errorf("%s duplicates: asked the catalog = %t", violations, asked)
		}
	}
}

func TestShiftOfSeveralColumnsSkipsChangedRows(t *testing.T) {
	w := twoColumns([]string{"100", "1"}, []string{"200", "2"})
	s := w.shift([]offset{{w.candidates[0], 100}, {w.column, 1}}, w.rows...)[0]
	const want = " AND (k = '100' AND v = '1' OR k = '200' AND v = '2')"
	if !strings.Contains(s.SQL, want) || !strings.Contains(s.Reference, want) {
		t.Errorf("the database runs %s, and the reference %s", s.SQL, s.Reference)
	}
}

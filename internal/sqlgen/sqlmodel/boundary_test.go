package sqlmodel

import (
	"regexp"
	"testing"
)

// Each combination of an open or closed end with a selected or omitted neighbour must occur.
func TestIntervalsTryEveryKindOfEnd(t *testing.T) {
	g := New(1, Options{})
	var current int
	key := []expr{{sql: "k", typ: intType, eval: func() value { return integer(current) }}}
	seen := map[string]bool{}
	for range 1000 {
		condition := g.intervals(key, []row{{integer(3)}, {integer(1)}})
		selected := ""
		for current = range 5 {
			selected += when(condition.eval().isTrue(), integer(current).s)
		}
		seen[selected] = true
	}
	for _, want := range []string{"0", "01", "4", "34", "2", "12", "23", "123", "02", "012", "0123", "024", "0134", "01234"} {
		if !seen[want] {
			t.Errorf("no condition selects exactly the values %s", want)
		}
	}
}

func TestJoinedIndexScansHaveNullBounds(t *testing.T) {
	g := New(1, Options{})
	for seed := uint64(2); g.focus != onIndexes; seed++ {
		g = New(seed, Options{})
	}
	nullBound := regexp.MustCompile(`JOIN \w+ AS x2 ON \(x2\.\w+ [<>]=? NULL::`)
	for range 500 {
		g.draft = draft{}
		if q, _ := g.query(); nullBound.MatchString(q.sql) {
			return
		}
	}
	t.Error("no query joins a table with a range of an index whose bound is NULL")
}

package sqlmodel

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestSubqueriesReadEnclosingCommonTables(t *testing.T) {
	g := New(1, Options{})
	common := func(scope) relation { return relation{sql: "common"} }
	s := scope{commonTables: []source{common}}.nested()
	leaves := repeat(20, func() string { return g.leaf(s).sql })
	if !slices.Contains(leaves, "common") {
		t.Errorf("the subqueries read only %q", leaves)
	}
}

// An operator that mentions the outer row has no cached state that could be stale.
func TestRerunDependsOnOuterRowOnlyThroughItsInput(t *testing.T) {
	g, dependent := New(1, Options{}), 0
	endOfInput := regexp.MustCompile(`\)\) SELECT `)
	for range 100 {
		g.draft = draft{}
		r := g.rerun(scope{subqueries: 1}, func(s scope) relation { return g.scan(s, g.tables[0]) })
		_, inner, _ := strings.Cut(r.sql, "LATERAL")
		parts := endOfInput.Split(inner, 2)
		if strings.Contains(parts[1], "x1.") {
			t.Fatalf("the operator mentions the outer row: %s", r.sql)
		}
		if strings.Contains(parts[0], "x1.") {
			dependent++
		}
	}
	if dependent < 75 {
		t.Errorf("the input depends on the outer row in %d of 100 queries", dependent)
	}
}

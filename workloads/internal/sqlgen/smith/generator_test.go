package smith

import (
	"slices"
	"strings"
	"testing"
)

func testCatalog() *Catalog {
	c := postgresCatalog()
	c.types = each(strings.Fields("bool int2 int4 int8 float4 float8 numeric text varchar bytea date timestamp interval jsonb"), func(name string) Type { return Type{Name: name} })
	c.common = c.intersect(c)
	c.common.index(commonSyntax)
	return c
}

func TestSeedDeterminesStatements(t *testing.T) {
	c := testCatalog()
	script := func(seed uint64) []Statement {
		g := New(c, Options{Seed: seed, Postgres: true, Deterministic: true})
		out := g.CreateSchema()
		for range 30 {
			out = append(out, g.Query(), g.DML(), g.Expression())
		}
		return out
	}
	for seed := range uint64(20) {
		got := script(seed)
		if !slices.Equal(got, script(seed)) || slices.Equal(got, script(seed+1)) {
			t.Fatalf("seed %d does not determine the statements", seed)
		}
		if i := slices.IndexFunc(got, func(s Statement) bool { return !s.Deterministic }); i >= 0 {
			t.Fatalf("seed %d: not deterministic: %s", seed, got[i].SQL)
		}
	}
}

// The reference of a serial replay keeps the label of a region that the database has dropped.
func TestLabelsOfIncompleteEnumAreNotListed(t *testing.T) {
	listings := func(isIncomplete bool) (n int) {
		g := New(testCatalog(), Options{Seed: 1, Postgres: true, Deterministic: true, Enable: AllFeatures})
		g.Schema.Enums = []*Enum{{Name: "other", Labels: []string{"a"}}}
		region := &Enum{Name: "region", Labels: []string{"east"}, Incomplete: isIncomplete}
		for i := range 2000 {
			if f, _ := g.functionReturning(Type{Enum: region, Array: i%2 == 0}, &scope{}); f != nil && strings.HasPrefix(f.name, "enum_") {
				n++
			}
		}
		return n
	}
	if complete, incomplete := listings(false), listings(true); complete == 0 || incomplete > 0 {
		t.Errorf("%d calls list the labels of a complete enum, and %d those of an incomplete one", complete, incomplete)
	}
}

func TestReduce(t *testing.T) {
	script := []string{"CREATE TABLE u (a INT8)", "SELECT a, f(b), 'x, (y' FROM t JOIN u ON (t.a = u.a) WHERE (a > 1) AND (c < 2) ORDER BY a, b LIMIT 3"}
	got := Reduce(script, 1000, func(s []string) bool {
		last := s[len(s)-1]
		return strings.Contains(last, "f(b)") && strings.Contains(last, "LIMIT")
	})
	want := "SELECT f(b) FROM t ORDER BY a, b LIMIT 3"
	if len(got) != 1 || strings.Join(strings.Fields(got[0]), " ") != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

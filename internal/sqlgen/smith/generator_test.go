package smith

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/types"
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

// Any expression can become a key of ORDER BY, so none may have a type that the database cannot sort.
func TestExpressionsCanBeSorted(t *testing.T) {
	c := testCatalog()
	c.functions = nil
	for _, s := range builtins.Signatures() {
		for _, name := range s.Params {
			if typ := types.Named(name); typ != nil && s.Extension == "" && builtins.CheckComparable(typ, "ordering") != nil {
				c.functions = append(c.functions, &function{name: "unordered", kind: scalarFunction, result: Type{Name: name}})
			}
		}
	}
	c.index()
	g := New(testCatalog(), Options{Seed: 1, Postgres: true, Enable: AllFeatures})
	g.CreateSchema()
	g.catalog.byKind[scalarFunction] = c.byKind[scalarFunction]
	calls := 0
	for range 500 {
		x := g.anyExpr(emptyScope(), 1)
		if typ := types.Named(x.typ.Name); typ != nil && builtins.CheckComparable(typ, "ordering") != nil {
			t.Fatalf("%s has the type %s", x.sql, x.typ.Name)
		}
		calls += strings.Count(x.sql, "unordered(")
	}
	if calls == 0 {
		t.Error("no expression calls a function with such a result")
	}
}

// Polymorphic functions such as greatest, nullif and array_remove compare their arguments, and so
// may the aggregate of a scalar subquery.
func TestUnorderedArgumentsAreNotCompared(t *testing.T) {
	g := New(testCatalog(), Options{Seed: 1, Postgres: true, Enable: AllFeatures})
	g.CreateSchema()
	for _, s := range builtins.Signatures() {
		for _, name := range s.Params {
			typ := types.Named(name)
			if typ == nil || s.Extension != "" || builtins.CheckComparable(typ, "equality") == nil {
				continue
			}
			for range 20 {
				if f, bound := g.functionReturning(Type{Name: name}, emptyScope()); f != nil && bound.Name == name {
					t.Fatalf("%s is called with the type %s", f.name, name)
				}
				if sql := g.bareExpr(Type{Name: name}, emptyScope(), 1); strings.HasPrefix(sql, "(SELECT") {
					t.Fatalf("%s has the type %s", sql, name)
				}
			}
		}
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

func TestKeysetConditionTiesWithALoadedRow(t *testing.T) {
	g := New(testCatalog(), Options{Seed: 1})
	column := func(name string, stored ...string) IndexColumn {
		return IndexColumn{Column: &Column{Name: name, Type: intType, sampledAs: intType, stored: stored}}
	}
	key := []IndexColumn{column("a", "11", "12"), column("b", "21", "22"), column("c", "31", "32")}
	value, seen := regexp.MustCompile(`\b\d\d\b`), map[string]bool{}
	for range 200 {
		parts := g.keysetCondition(key, "t", 0)
		bound := value.FindAllString(parts[len(parts)-1], -1)
		seen[strings.Join(bound, " ")] = true
	}
	if got, want := slices.Sorted(maps.Keys(seen)), []string{"11 21", "11 21 31", "11 21 32", "11 22", "21 31", "21 32"}; !slices.Equal(got, want) {
		t.Errorf("got the bounds %q, want %q", got, want)
	}
}

func TestTupleConditionUsesLoadedRows(t *testing.T) {
	g := New(testCatalog(), Options{Seed: 1})
	column := func(name string, stored ...string) ref {
		return keyRef(IndexColumn{Column: &Column{Name: name, Type: intType, sampledAs: intType, stored: stored}}, "t")
	}
	refs := []ref{column("a", "1101", "1102"), column("b", "1201", "1202")}
	tuple, seen := regexp.MustCompile(`\b(110\d)\b[^,]*, [^,]*\b(120\d)\b`), map[string]bool{}
	for range 200 {
		if m := tuple.FindStringSubmatch(strings.Split(g.tupleCondition(refs), "), (")[0]); m != nil {
			seen[m[1]+" "+m[2]] = true
		}
	}
	if got, want := slices.Sorted(maps.Keys(seen)), []string{"1101 1201", "1102 1202"}; !slices.Equal(got, want) {
		t.Errorf("got the tuples %q, want %q", got, want)
	}
}

// A join of a few views whose tables have grown would otherwise take minutes.
func TestViewsGrowWithTheirTables(t *testing.T) {
	for seed := range uint64(10) {
		g := New(testCatalog(), Options{Seed: seed, Postgres: true, Deterministic: true})
		g.CreateSchema()
		view := g.NewView()
		before := g.tableScope(view, "x", emptyScope()).rows
		for _, table := range g.Schema.BaseTables() {
			table.Rows = 5 * max(table.Rows, 1)
		}
		readsTable := slices.ContainsFunc(view.Reads, func(r *Table) bool { return r.View == "" })
		if after := g.tableScope(view, "x", emptyScope()).rows; readsTable && after < 5*before {
			t.Errorf("seed %d: the estimate has gone from %d to %d rows, for tables of five times the size: %s", seed, before, after, view.View)
		}
	}
}

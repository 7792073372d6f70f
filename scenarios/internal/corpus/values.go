package corpus

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/tree"
)

// literals are the constants of the examples, as input for other functions and tables.
type literals struct {
	// byType has the strings that examples cast to a type, by typeKey.
	byType map[string][]string
	// byArgument has the constant arguments of functions, by argumentKey. They supply what only one
	// function understands, such as the templates of to_char.
	byArgument map[string][]string
	// types are the built-in types of values.sql, sorted.
	types []string
}

// extensionOfType names the extensions that provide types.
var extensionOfType = map[string]string{"citext": "citext", "hstore": "hstore", "ltree": "ltree", "lquery": "ltree", "ltxtquery": "ltree"}

// typeKey returns the same text for all spellings of a type.
func typeKey(t *tree.TypeName) string {
	return t.Name[len(t.Name)-1] + strings.Repeat("[]", min(t.Dims, 1))
}

// typeNamed returns the typeKey of a type's name in SQL.
func typeNamed(name string) string {
	t, err := parser.ParseType(name)
	if err != nil {
		return name // a pseudo-type such as any
	}
	return typeKey(t)
}

func argumentKey(function string, position int) string { return fmt.Sprint(function, "/", position) }

// collect adds the constants of an example.
func (l *literals) collect(s *Statement) {
	const maxLength = 120
	add := func(pool map[string][]string, key string, x tree.Expr) {
		if text, ok := constantText(x); ok && len(text) <= maxLength && !slices.Contains(pool[key], text) {
			pool[key] = append(pool[key], text)
		}
	}
	tree.Walk(s.Tree, func(n tree.Node) {
		switch n := n.(type) {
		case *tree.Cast:
			add(l.byType, typeKey(n.Type), n.X)
			if array, ok := n.X.(*tree.ArrayLit); ok {
				for _, item := range array.Items {
					add(l.byType, strings.TrimSuffix(typeKey(n.Type), "[]"), item)
				}
			}
		case *tree.Func:
			for i, argument := range n.Args {
				add(l.byArgument, argumentKey(n.Name[len(n.Name)-1], i), argument)
			}
		}
	})
}

func constantText(x tree.Expr) (string, bool) {
	switch x := x.(type) {
	case *tree.StrLit:
		return x.Value, true
	case *tree.NumLit:
		return x.Text, true
	}
	return "", false
}

// newLiterals returns the constants of values.sql, which has some for each built-in type.
func newLiterals(values *Script) *literals {
	l := &literals{byType: map[string][]string{}, byArgument: map[string][]string{}}
	for _, s := range values.Statements {
		l.collect(s)
	}
	l.types = slices.Sorted(maps.Keys(l.byType))
	return l
}

// drawType returns a built-in type that is no array, and whose values are not OIDs of one server.
func (g *Generator) drawType() string {
	for {
		if t := pick(g.rand, g.corpus.literals.types); !strings.HasSuffix(t, "[]") && t != "regconfig" {
			return t
		}
	}
}

// typed returns an expression of a type, or "" if the corpus has no values for it.
func (g *Generator) typed(t string) string {
	values := g.corpus.literals.byType[t]
	element, isArray := strings.CutSuffix(t, "[]")
	switch {
	case isArray && (len(values) == 0 || g.chance(40)) && g.typed(element) != "":
		items := make([]string, g.rand.IntN(4))
		for i := range items {
			items[i] = g.typedOrNull(element)
		}
		return fmt.Sprintf("ARRAY[%s]::%s", strings.Join(items, ", "), t)
	case len(values) == 0:
		return ""
	}
	return tree.QuoteText(pick(g.rand, values)) + "::" + t
}

func (g *Generator) typedOrNull(t string) string {
	if g.chance(6) {
		return "NULL::" + t
	}
	return g.typed(t)
}

// install creates the extensions of some types, and the given one unless that is "".
func (g *Generator) install(extension string, types ...string) {
	needed := []string{extension}
	for _, t := range types {
		needed = append(needed, extensionOfType[strings.TrimSuffix(t, "[]")])
	}
	for _, name := range needed {
		if name != "" && !slices.Contains(g.extensions, name) {
			g.extensions = append(g.extensions, name)
			g.exec("CREATE EXTENSION IF NOT EXISTS " + tree.Quote(name))
		}
	}
}

// createTyped creates a table with columns of random types, and fills it through both the text
// and the binary form of its values. It returns nil if that fails.
func (g *Generator) createTyped() *table {
	g.grafted++
	name, first, second := fmt.Sprint("typed", g.grafted), g.drawType(), g.drawType()
	g.install("", first, second)
	// The binary form of an array has the OID of its element, which an extension does not fix.
	if extensionOfType[second] == "" && g.chance(30) {
		second += "[]"
	}
	g.exec(fmt.Sprintf("CREATE TABLE %s (n1 int, v1 %s, v2 %s)", name, first, second))
	for i := range 4 {
		row := fmt.Sprintf("%d::int4, %s, %s", i, g.typedOrNull(first), g.typedOrNull(second))
		if g.chance(50) {
			g.exec(fmt.Sprintf("INSERT INTO %s VALUES (%s)", name, row))
			continue
		}
		format := pick(g.rand, []string{"binary", "binary", "csv", "text"})
		r := g.exec(fmt.Sprintf("COPY (SELECT %s) TO STDOUT (FORMAT %s)", row, format))
		// The comment shows the row to readers of a failure, and to the patterns of known differences.
		if load := Parse(fmt.Sprintf("COPY %s /* %s */ FROM STDIN (FORMAT %s)", name, row, format)); r != nil && load != nil {
			load.Input = string(r.Copied)
			g.run(load)
		}
	}
	return g.readTable(name)
}

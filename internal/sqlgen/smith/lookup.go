package smith

import (
	"fmt"
	"strconv"
	"strings"
)

// Lookup is a query with placeholders for the key of an index, and several values for them.
type Lookup struct {
	SQL       string
	Arguments [][]string
}

// With returns the query with constants in place of the placeholders.
func (l Lookup) With(arguments []string) string { return substitute(l.SQL, arguments) }

// Lookup returns a query for the rows of t with one key, usually the primary one. The arguments are
// keys of loaded rows.
func (g *Generator) Lookup(t *Table) Lookup {
	g.begin()
	key := sample(g, g.readable(t), 1)
	if keys := t.uniqueKeys(); len(keys) > 0 && g.chance(85) {
		key = pick(g, [][]*Column{keys[0], pick(g, keys)})
	}
	conditions := make([]string, len(key))
	for i, c := range key {
		conditions[i] = c.Name + " = $" + strconv.Itoa(i+1)
	}
	// With two values for the last column, the best plan depends on whether they are equal.
	last, twoValues := len(key)-1, len(key) > 0 && g.chance(40)
	if twoValues {
		conditions[last] = key[last].Name + fmt.Sprintf(g.oneOf(" BETWEEN $%d AND $%d", " IN ($%d, $%d)"), last+1, last+2)
	}
	return Lookup{
		SQL: g.Dump(t).SQL + " WHERE " + strings.Join(conditions, " AND "),
		Arguments: repeat(4, func() []string {
			row := g.Rand.IntN(1000)
			values := each(key, func(c *Column) string { return g.typedStoredValue(c, row) })
			if twoValues {
				values = append(values, g.typedStoredValue(key[last], row+g.Rand.IntN(2)))
			}
			return values
		}),
	}
}

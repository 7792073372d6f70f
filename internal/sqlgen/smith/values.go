package smith

import (
	"fmt"
	"strings"
)

// null stands for NULL among the texts of values. No SQL text can contain a zero byte.
const null = "\x00"

// Literal returns a constant of type t that is not NULL.
func (g *Generator) Literal(t Type) string { return literal(g.valueText(t), t) }

// literal returns the constant of type t with the given text.
func literal(text string, t Type) string {
	switch {
	case text == null:
		return "NULL::" + t.SQL()
	case t.is("bool") && (text == "true" || text == "false"):
		return text
	}
	return quote(text) + "::" + t.SQL()
}

// bareLiteral returns a constant without a cast, as people write it next to a column of type t.
func bareLiteral(text string, t Type) string {
	switch {
	case text == null:
		return "NULL"
	case t.is("bool"):
		return text
	case t.family() == numberFamily && !t.isFloat() && len(text) < 10 && strings.Trim(text, "0123456789.-") == "":
		return text
	}
	return quote(text)
}

// valueText returns the text of a valid value of type t, or null if the type has no samples.
func (g *Generator) valueText(t Type) string {
	switch {
	case t.Array:
		return g.arrayText(t.element())
	case t.Enum != nil:
		return pick(g, t.Enum.Labels)
	}
	s, ok := samples[t.Name]
	if !ok {
		return null
	}
	percent := g.edgePercent
	if g.stmt.probing {
		percent = 45
	}
	// Extreme numbers do not fit a declared precision.
	if len(s.edge) > 0 && g.chance(percent) && (t.Name != "numeric" || t.Modifier == "") {
		// docs/sql.md lists the sort order of NaN as a difference from PostgreSQL.
		text, avoidNaN := pick(g, s.edge), g.options.Postgres && !g.stmt.probing
		if avoidNaN && t.Name == "numeric" && strings.HasSuffix(text, "Infinity") {
			return strings.Replace(text, "Infinity", "1e20", 1) // lcm, gcd and mod of an infinity are NaN
		}
		if text != "NaN" || !avoidNaN {
			return text
		}
	}
	if g.stmt.probing && g.chance(30) {
		if text := g.randomText(t); text != "" {
			return text
		}
	}
	return pick(g, s.common)
}

// randomText returns a value from the whole range of t, or "" if the samples are enough.
func (g *Generator) randomText(t Type) string {
	date := func() string {
		return fmt.Sprintf("%d-%02d-%02d", g.between(1890, 2100), g.between(1, 12), g.between(1, 28))
	}
	clock := func() string {
		return fmt.Sprintf("%02d:%02d:%02d.%d", g.between(0, 23), g.between(0, 59), g.between(0, 59), g.between(0, 9999))
	}
	switch {
	case t.isInteger():
		return g.number(-3000, 3000)
	case t.family() == numberFamily:
		return g.number(-999, 9999) + "." + g.number(0, 9999)
	case t.is("date"):
		return date()
	case t.is("timestamp", "timestamptz"):
		return date() + " " + clock()
	case t.is("time"):
		return clock()
	case t.is("interval"):
		return fmt.Sprintf("%d mons %d days %s%s", g.between(-30, 30), g.between(-50, 50), g.oneOf("+", "-"), clock())
	case t.is("text"):
		return pick(g, texts.common) + g.oneOf(" ", ",", "", "-", ".") + pick(g, texts.edge) + pick(g, texts.common)
	}
	return ""
}

func (g *Generator) arrayText(element Type) string {
	items := repeat(g.between(0, 4), func() string {
		if g.chance(g.edgePercent) {
			return "NULL"
		}
		return g.elementText(element)
	})
	return "{" + strings.Join(items, ",") + "}"
}

// elementText returns a value as it is written in an array literal.
func (g *Generator) elementText(t Type) string {
	text := g.valueText(t)
	switch {
	case text == null:
		return "NULL"
	case t.family() == numberFamily:
		return text
	}
	return `"` + strings.ReplaceAll(strings.ReplaceAll(text, `\`, `\\`), `"`, `\"`) + `"`
}

// unusualText returns input for the parser of t, which may be invalid.
func (g *Generator) unusualText(t Type) string {
	if parts := inputParts[t.Name]; parts != nil && !t.Array && g.chance(35) {
		return g.compose(parts)
	}
	if (t.family() == timestampFamily || t.is("time", "timetz")) && g.vary(5) {
		return pick(g, clockInputs)
	}
	if g.chance(25) {
		return g.mutate(g.unusualText(t))
	}
	if g.chance(10) {
		return g.mutate(g.valueText(t))
	}
	if t.Array {
		return substitute(pick(g, unusualArrays), []string{g.elementText(t.element()), g.elementText(t.element())})
	}
	if s := samples[t.Name]; len(s.unusual) > 0 {
		return pick(g, s.unusual)
	}
	return g.valueText(t)
}

// constant returns a constant of type t, which may be NULL.
func (g *Generator) constant(t Type) string {
	if g.chance(4) {
		return literal(null, t)
	}
	if g.stmt.probing && t.Array && g.chance(15) {
		return literal(g.unusualText(t), t)
	}
	return g.Literal(t)
}

// Value returns a constant that rows are likely to have in column c. It may be NULL.
func (g *Generator) Value(c *Column) string { return literal(g.columnText(c), c.Type) }

// columnText returns the text of a value for column c.
func (g *Generator) columnText(c *Column) string {
	switch {
	case c.Counter && c.Type.isInteger():
		return g.number(0, g.options.MaxRows)
	case !c.NotNull && g.chance(12):
		return null
	}
	return pick(g, g.domain(c))
}

// domain returns the values that most rows have in column c.
func (g *Generator) domain(c *Column) []string {
	if c.Type.Enum != nil && !c.Type.Array { // callers add and rename labels
		return c.Type.Enum.Labels
	}
	if c.domain == nil || c.sampledAs != c.Type {
		c.domain = repeat(pick(g, []int{2, 4, 8, 16}), func() string { return g.valueText(c.Type) })
		c.stored, c.sampledAs = nil, c.Type
	}
	return c.domain
}

// storedText returns the value that was loaded into column c of a row, or else a likely value.
func (g *Generator) storedText(c *Column, row int) string {
	if c.sampledAs == c.Type && len(c.stored) > 0 && c.Type.Enum == nil {
		return c.stored[row%len(c.stored)]
	}
	return g.columnText(c)
}

// storedValue returns a constant expression for the value that e had in a loaded row.
func (g *Generator) storedValue(e Expr, row int) string {
	if e.Format != "$1" {
		return g.storedExpr(e, row)
	}
	c := e.Columns[0]
	if !c.Computed.IsZero() || c.Type.Modifier != "" && g.chance(70) || g.chance(40) {
		return g.typedStoredValue(c, row)
	}
	return bareLiteral(g.storedText(c, row), c.Type)
}

// storedExpr returns e with typed constants from a loaded row in place of its columns.
func (g *Generator) storedExpr(e Expr, row int) string {
	return substitute(e.Format, each(e.Columns, func(c *Column) string { return g.typedStoredValue(c, row) }))
}

func (g *Generator) typedStoredValue(c *Column, row int) string {
	if !c.Computed.IsZero() {
		return g.storedExpr(c.Computed, row)
	}
	return literal(g.storedText(c, row), c.Type)
}

// relatedType returns another type whose values compare with those of t, or t itself.
func (g *Generator) relatedType(t Type) Type {
	if t.family() == otherFamily {
		return t
	}
	return pick(g, filter(g.catalog.types, func(u Type) bool { return u.family() == t.family() }))
}

package smith

// assignPart returns an assignment to an element or a slice of an array column, or to a key of a
// JSONB column.
func (g *Generator) assignPart(c *Column, sc *scope) string {
	switch t := c.Type.base(); {
	case t.is("jsonb"):
		return c.Name + g.oneOf("['a']", "['b']['c']", "[0]", "[2]['a']") + " = " + g.leaf(t, sc)
	case g.chance(70):
		return c.Name + "[" + g.number(1, 4) + "] = " + g.leaf(t.element(), sc)
	default:
		return c.Name + "[" + g.number(1, 2) + ":2] = " + g.leaf(t, sc)
	}
}

// recordItem returns a FROM item that converts JSON objects to rows.
func (g *Generator) recordItem(args, start *scope) (string, *scope) {
	object := "jsonb_build_object('a', " + g.leaf(intType, args) + ", 'b', " + g.leaf(textType, args) + ")"
	call := g.oneOf("jsonb_to_record("+object+")", "jsonb_to_recordset(jsonb_build_array("+object+", '{}'::JSONB))")
	columns := []output{{typ: intType}, {typ: textType}}
	return g.derived(relation{sql: "SELECT a, b FROM " + call + " AS f (a INT8, b TEXT)", columns: columns, rows: 2}, start)
}

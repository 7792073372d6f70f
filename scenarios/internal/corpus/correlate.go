package corpus

import (
	"simulacrum/db/sql/tree"
)

// correlate runs a query on t once for each row of an outer query, each time on other rows. Few examples
// do that, and any operator that keeps state from its previous run then gives a wrong result.
func (g *Generator) correlate(t *table) {
	query := pick(g.rand, g.corpus.graftQueries)
	names := g.matchColumns(g.corpus.grafts.Statements[0].Tree.(*tree.CreateTable), t)
	names["host"] = "visible"
	query = query.rename(names)
	if query == nil {
		return
	}
	g.execf("SELECT * FROM (VALUES (true), (false)) AS sides (wanted), LATERAL "+
		"(WITH visible AS %s (SELECT * FROM %s WHERE (%s) = wanted) %s) AS rerun",
		g.oneOf("", "MATERIALIZED", "NOT MATERIALIZED"), t, g.condition(t), query.SQL)
}

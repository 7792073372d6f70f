package corpus

import "fmt"

// wholeCatalogs is the number of catalogs that an inspection reads without a filter.
const wholeCatalogs = 3

// inspect describes the objects of the episode with that percentage of the queries of catalogs.sql. It
// also reads some whole catalogs, whose rows cannot be compared, but which must not fail with an
// internal error.
func (g *Generator) inspect(percent int) {
	if g.hasTemporary {
		return // the names of temporary schemas differ between servers
	}
	if g.exec("SELECT 'public'::regnamespace IS NULL") == nil {
		return // plans differ in whether they notice that the schema or its database is missing
	}
	for _, s := range g.corpus.inspections {
		if g.chance(percent) {
			g.run(s)
		}
	}
	r := g.run(g.corpus.inspections[0])
	for i := 0; r != nil && len(r.Rows) > 0 && i < wholeCatalogs; i++ {
		g.exec(fmt.Sprintf("SELECT count(*) FROM (SELECT * FROM %s LIMIT 2000) c", pick(g.rand, r.Rows)[0]))
	}
}

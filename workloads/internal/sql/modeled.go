package sql

import (
	"slices"
	"strconv"

	"simulacrum/internal/sqlgen/queries"
	"simulacrum/sim/env"
	"simulacrum/sim/space"
	"simulacrum/workloads/driver"
)

// newQueryModel returns a job that compares queries and writes in memory with a model.
func newQueryModel() job {
	var spaces *space.Set
	run := func(g queries.Generated) (*queries.Finding, int, error) {
		db, err := g.Open()
		if err != nil {
			return nil, 0, err
		}
		return queries.Modeled{Seed: g.Generator.Seed, Database: "model", Regions: g.Generator.Regions, Steps: 50, Rules: g.Rules, Spaces: spaces, OnStart: g.OnStart}.Run(db)
	}
	return inMemory(37, run, func(c *driver.Client, _ memoryDatabases, g *queries.Generated) {
		if spaces = c.Spaces; c.Rand.IntN(5) == 0 {
			g.Generator.Regions = memoryRegions
		}
	})
}

// newSchemaModel returns a job that compares schema changes on the cluster with a model.
func newSchemaModel() job {
	var l *language
	databases := 0
	return job{steps: 12, noun: "schema", step: func(t env.Task, c *driver.Client) (_ *queries.Finding, _ int, err error) {
		db := autocommit{t, c}
		defer db.resetSession()
		if l == nil {
			if l, err = loadLanguage(t, c); err != nil {
				return nil, 0, err
			}
		}
		databases++ // after a fault the contents are unknown, so each attempt has its own database
		m := queries.Modeled{Seed: c.Rand.Uint64(), Database: "model" + strconv.Itoa(databases), Steps: 14, SchemaChanges: true, Rules: l.rules, Spaces: c.Spaces}
		if c.Regions > 1 || c.Rand.IntN(6) == 0 {
			regions, err := db.Exec("SELECT region FROM [SHOW REGIONS FROM CLUSTER] ORDER BY 1")
			if err != nil {
				return nil, 0, err
			}
			m.Regions = slices.Concat(regions.Rows...)
		}
		return m.Run(db)
	}}
}

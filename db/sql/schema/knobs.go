package schema

import (
	"cmp"

	"simulacrum/db/sql/fetch"
	"simulacrum/sim/env"
)

const (
	// maxBackfillRows keeps a backfill's transactions short, so that writers rarely conflict.
	maxBackfillRows  = 200
	maxCatalogBatch  = 1000
	defaultBulkAfter = 2000
)

var (
	knobBackfillRows = &env.Knob{Name: "sql.backfill.rows", Default: maxBackfillRows, Min: 1, Max: maxBackfillRows,
		Doc: "rows in the first transaction of a backfill; later transactions double"}
	knobBulkAfter = &env.Knob{Name: "sql.backfill.bulk.after", Default: defaultBulkAfter, Min: 1, Max: defaultBulkAfter,
		Doc: "rows after which an index backfill takes large steps, and writes its entries without intents"}
	knobCatalogBatch = &env.Knob{Name: "sql.catalog.batch", Default: maxCatalogBatch, Min: 4, Max: maxCatalogBatch,
		Doc: "catalog rows that are read or written in one batch"}
)

// Knobs lists the tunables of the package.
func Knobs() []*env.Knob { return []*env.Knob{knobBackfillRows, knobBulkAfter, knobCatalogBatch} }

// sizes holds the values of the knobs. A zero field means the default.
type sizes struct {
	backfillRows, bulkAfterRows, catalogRows int64
	write                                    fetch.Sizes
}

// ReadKnobs makes the cache use the knobs of p instead of their defaults.
func (c *Cache) ReadKnobs(p env.Process) {
	c.sizes = sizes{p.Knob(knobBackfillRows), p.Knob(knobBulkAfter), p.Knob(knobCatalogBatch), fetch.SizesOf(p)}
}

// backfillChunk returns the number of rows for the next transaction of a backfill. Chunks grow
// with the rows that are done, so a small knob costs a large table only a few more transactions.
func (s *sizes) backfillChunk(done int64) int {
	return int(min(cmp.Or(s.backfillRows, maxBackfillRows)+done, maxBackfillRows))
}

func (s *sizes) bulkAfter() int64 { return cmp.Or(s.bulkAfterRows, defaultBulkAfter) }

func (s *sizes) catalogBatch() int { return int(cmp.Or(s.catalogRows, maxCatalogBatch)) }

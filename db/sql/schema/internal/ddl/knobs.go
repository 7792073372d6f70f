package ddl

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

// Sizes holds the values of the knobs. A zero field means the default.
type Sizes struct {
	backfillRows, bulkAfterRows, catalogRows int64
	Write                                    fetch.Sizes
}

// ReadSizes returns the values of the knobs of p.
func ReadSizes(p env.Process) Sizes {
	return Sizes{p.Knob(knobBackfillRows), p.Knob(knobBulkAfter), p.Knob(knobCatalogBatch), fetch.SizesOf(p)}
}

// BackfillChunk returns the number of rows for the next transaction of a backfill. Chunks grow
// with the rows that are done, so a small knob costs a large table only a few more transactions.
func (s *Sizes) BackfillChunk(done int64) int {
	return int(min(cmp.Or(s.backfillRows, maxBackfillRows)+done, maxBackfillRows))
}

// BulkAfter returns the number of rows after which a backfill takes bulk steps.
func (s *Sizes) BulkAfter() int64 { return cmp.Or(s.bulkAfterRows, defaultBulkAfter) }

// CatalogBatch returns the maximum number of catalog rows in a batch.
func (s *Sizes) CatalogBatch() int { return int(cmp.Or(s.catalogRows, maxCatalogBatch)) }

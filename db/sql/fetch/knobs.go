package fetch

import (
	"cmp"

	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// The knobs set the size of a statement's first page or batch. Later ones double in size up to
// the default, so a small table crosses several boundaries while a large one needs only a
// logarithmic number of extra round trips.
var (
	knobPageRows = &env.Knob{Name: "sql.page.rows", Default: firstPage, Min: 1, Max: firstPage,
		Doc: "rows in the first page of a scan or lookup; later pages double"}
	knobPageBytes = &env.Knob{Name: "sql.page.bytes", Default: pageBytes, Min: 1, Max: pageBytes,
		Doc: "bytes in the first page of a scan or lookup; later pages double"}
	knobPageSpans = &env.Knob{Name: "sql.page.spans", Default: pageSpans, Min: 1, Max: pageSpans,
		Doc: "keys and spans in the first request of a scan or lookup; later requests double"}
	knobWriteRequests = &env.Knob{Name: "sql.write.requests", Default: writeRequests, Min: 1, Max: writeRequests,
		Doc: "index entries in the first write batch of a statement; later batches double"}
	knobWriteBytes = &env.Knob{Name: "sql.write.bytes", Default: writeBytes, Min: 1, Max: writeBytes,
		Doc: "bytes in the first write batch of a statement; later batches double"}
	knobBatchRows = &env.Knob{Name: "sql.batch.rows", Default: types.MaxBatch, Min: 1, Max: types.MaxBatch,
		Doc: "rows in a batch that one operator passes to the next"}
)

// Knobs lists the tunables of the package.
func Knobs() []*env.Knob {
	return []*env.Knob{knobPageRows, knobPageBytes, knobPageSpans, knobWriteRequests, knobWriteBytes, knobBatchRows}
}

// Sizes holds the thresholds of readers and writers; see Knobs. A zero field means the default.
type Sizes struct {
	PageRows, PageBytes, PageSpans int64
	WriteRequests, WriteBytes      int64
	BatchRows                      int64
}

// SizesOf returns the sizes that the knobs of p specify.
func SizesOf(p env.Process) Sizes {
	return Sizes{
		PageRows: p.Knob(knobPageRows), PageBytes: p.Knob(knobPageBytes), PageSpans: p.Knob(knobPageSpans),
		WriteRequests: p.Knob(knobWriteRequests), WriteBytes: p.Knob(knobWriteBytes),
		BatchRows: p.Knob(knobBatchRows),
	}
}

func (s Sizes) withDefaults() Sizes {
	return Sizes{
		PageRows: cmp.Or(s.PageRows, firstPage), PageBytes: cmp.Or(s.PageBytes, pageBytes), PageSpans: cmp.Or(s.PageSpans, pageSpans),
		WriteRequests: cmp.Or(s.WriteRequests, writeRequests), WriteBytes: cmp.Or(s.WriteBytes, writeBytes),
		BatchRows: cmp.Or(s.BatchRows, types.MaxBatch),
	}
}

// double advances the sizes to those of the next page or write batch.
func (s *Sizes) double() {
	s.PageRows, s.PageBytes, s.PageSpans = min(2*s.PageRows, firstPage), min(2*s.PageBytes, pageBytes), min(2*s.PageSpans, pageSpans)
	s.WriteRequests, s.WriteBytes = min(2*s.WriteRequests, writeRequests), min(2*s.WriteBytes, writeBytes)
}

// pageRows returns the row limit of a page for which the reader would like n rows.
func (s *Sizes) pageRows(n int64) int64 {
	if s.PageRows < firstPage {
		return min(n, s.PageRows)
	}
	return n
}

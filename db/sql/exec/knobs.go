package exec

import (
	"cmp"

	"simulacrum/db/sql/fetch"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

const defaultSpillBytes = 64 << 20

var knobSpillBytes = &env.Knob{Name: "sql.spill.bytes", Default: defaultSpillBytes, Min: 1, Max: defaultSpillBytes,
	Doc: "bytes at which a sort, hash table or buffer spills to disk although work_mem has room; at the default only work_mem counts"}

// Knobs lists the tunables of the package and of package fetch.
func Knobs() []*env.Knob { return append(fetch.Knobs(), knobSpillBytes) }

// Sizes holds the thresholds of a statement; see Knobs. A zero field means the default.
type Sizes struct {
	fetch.Sizes
	SpillBytes int64
}

// sizes returns c.Sizes, which it reads from the knobs on first use unless the caller has set it.
func (c *Context) sizes() *Sizes {
	if c.Sizes == (Sizes{}) && c.Env != nil {
		c.Sizes = Sizes{Sizes: fetch.SizesOf(c.Env), SpillBytes: c.Env.Knob(knobSpillBytes)}
	}
	return &c.Sizes
}

// pageSizes returns the sizes with which a node of the plan starts to read. Only its first run has small
// pages. They double within a run, but a subquery would otherwise start small again for each outer row.
func (c *Context) pageSizes(n plan.Node) fetch.Sizes {
	sizes := c.sizes().Sizes
	if c.repeated == 0 {
		return sizes
	}
	if c.hasRead[n] {
		return fetch.Sizes{BatchRows: sizes.BatchRows}
	}
	if c.hasRead == nil {
		c.hasRead = map[plan.Node]bool{}
	}
	c.hasRead[n] = true
	return sizes
}

// batchRows returns the number of rows at which an operator ends a batch.
func (c *Context) batchRows() int { return int(cmp.Or(c.sizes().BatchRows, types.MaxBatch)) }

// maxEarlyFiles bounds the files that a statement creates because of the knob alone.
const maxEarlyFiles = 64

// spillsEarly reports whether an operator that holds the given bytes should spill although the
// budget has room. The threshold rises with level, the number of times that the operator has
// spilled these rows, so the knob never makes a statement fail for lack of memory.
func (c *Context) spillsEarly(bytes int64, level int) bool {
	limit := cmp.Or(c.SpillBytes, c.sizes().SpillBytes)
	if limit == 0 || limit >= defaultSpillBytes || c.Env == nil && c.TempFS == nil {
		return false
	}
	return level < mostDivided/2 && c.files < maxEarlyFiles && bytes > limit<<(3*level)
}

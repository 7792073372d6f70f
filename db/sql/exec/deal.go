package exec

import (
	"github.com/cespare/xxhash/v2"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// Dealer divides rows among nodes by the hash of some columns: equal values come to one node.
type Dealer struct {
	at   []int
	idx  [][]int32
	part *types.Batch
	key  []byte
}

// NewDealer prepares to divide rows of cols by the columns by among n nodes.
func NewDealer(cols []plan.Col, by []scalar.Col, n int) (*Dealer, error) {
	at, err := positions(cols, by)
	return &Dealer{at: at, idx: make([][]int32, n), part: newBatch(cols, 0)}, err
}

// Deal hands the rows of b to to, those of each node together. They are valid until it returns.
func (d *Dealer) Deal(b *types.Batch, to func(node int, rows *types.Batch) error) error {
	for i := range d.idx {
		d.idx[i] = d.idx[i][:0]
	}
	for i := range b.N {
		d.key = appendKey(d.key[:0], b, d.at, i)
		n := xxhash.Sum64(d.key) >> 32 % uint64(len(d.idx)) // the lower bits divide what spills
		d.idx[n] = append(d.idx[n], int32(i))
	}
	for n, idx := range d.idx {
		if len(idx) == 0 {
			continue
		}
		resetBatch(d.part)
		for i, v := range d.part.Cols {
			gather(v, b.Cols[i], idx)
		}
		d.part.N = len(idx)
		if err := to(n, d.part); err != nil {
			return err
		}
	}
	return nil
}

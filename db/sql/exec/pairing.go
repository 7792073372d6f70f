package exec

import "simulacrum/db/sql/types"

// candidates finds the right rows that a left row may join, one after another.
type candidates interface {
	// begin is the first candidate of a row of the left batch, or -1.
	begin(row int32) (int32, error)
	// following is the candidate after at, or -1.
	following(at int32) int32
	// rightRows holds the candidates.
	rightRows() *types.Batch
}

// pairing goes through a left batch and its candidates, with up to a batch of pairs at a time.
type pairing struct {
	b       *types.Batch // nil: the next one is due
	row     int32        // whose candidates come next
	at      int32        // the next candidate of row, or -1
	begun   bool         // candidates of row have been looked at already
	matched bool         // and one of them matched
	li, ri  []int32
}

func (p *pairing) start(b *types.Batch) { p.b, p.row, p.at, p.begun = b, 0, -1, false }

// match returns the next joined rows, or nil if the pairs of this call came to nothing. In hit it marks right rows that were joined, if
// that is not nil.
func (p *pairing) match(m *matcher, c candidates, hit []bool) (*types.Batch, error) {
	from, before := p.row, p.begun && p.matched
	p.li, p.ri = p.li[:0], p.ri[:0]
	open := false
	room := m.c.batchRows() // for pairs; a left row without a candidate takes a place too, since an outer join returns it
	for int(p.row) < p.b.N && len(p.li) < room {
		if !p.begun {
			p.begun, p.matched = true, false
			var err error
			if p.at, err = c.begin(p.row); err != nil {
				return nil, err
			}
			if p.at < 0 {
				room--
			}
		}
		for p.at >= 0 && len(p.li) < room {
			p.li, p.ri = append(p.li, p.row), append(p.ri, p.at)
			p.at = c.following(p.at)
		}
		if p.at >= 0 {
			open = true
			break
		}
		p.row++
		p.begun = false
	}
	to := p.row
	if open {
		to++
	}
	right := c.rightRows()
	li, ri, err := m.keep(p.b, right, p.li, p.ri)
	if err != nil {
		return nil, err
	}
	if hit != nil {
		for _, r := range ri {
			hit[r] = true
		}
	}
	li, ri, matched := m.settle(li, ri, from, to, before, open)
	if open {
		p.matched = matched
	}
	left := p.b
	if int(p.row) >= p.b.N {
		p.b = nil
	}
	if len(li) == 0 { // the caller loops without returning a batch, so yield here
		return nil, m.c.worked(len(p.li) / 8)
	}
	return m.joined(left, right, li, ri), nil
}

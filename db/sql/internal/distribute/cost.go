package distribute

import "simulacrum/db/sql/plan"

// Costs are nanoseconds of virtual time, as in db/sql/search.
const (
	rowWork   = 500     // a row read and worked on
	byteWire  = 8       // a byte between nodes, with its encoding
	rowBytes  = 24      // of a row, beside its columns
	colBytes  = 10      // of a column
	pageRows  = 10_000  // of one request
	partStart = 400_000 // a plan encoded, sent, decoded and its transaction joined
)

// pays tells whether parts are faster than the gateway alone. The gateway reads page after page, each of which crosses the wire if the rows are
// elsewhere; nodes work side by side, as long as the one with the most rows takes, and send what is left.
func (d *divider) pays(part plan.Node, scan *plan.Scan, shares []plan.Share) bool {
	if d.joinOf(scan) != nil {
		return d.exchangePays(part, scan, shares)
	}
	rows, out := scan.B.Rows, part.Base()
	size := func(cols int) float64 { return rowBytes + float64(colBytes*float64(cols)) }
	far, away, most, spans := 0.0, 0, 0, 0
	for _, s := range shares {
		spans += len(s.Spans)
		most = max(most, len(s.Spans))
		if s.Node != d.Self {
			away += len(s.Spans)
			far = max(far, float64(d.Trip(s.Node)))
		}
	}
	remote := float64(away) / float64(spans)
	alone := float64(rows*rowWork) + float64(remote*rows*size(len(scan.Fetch))*byteWire) + float64(remote*(1+rows/pageRows)*far)
	sent := min(out.Rows*float64(len(shares)), rows)
	if _, per := part.(*plan.GroupBy); !per {
		sent = min(out.Rows, rows)
	}
	spread := float64(partStart*float64(len(shares))) + far + float64(rows*float64(most)/float64(spans)*rowWork) + float64(sent*(rowWork/4+float64(size(len(out.Cols))*byteWire)))
	return spread < alone
}

// exchangePays is pays of a join whose nodes exchange the rows of both sides: each reads, sends, takes in and joins its part.
func (d *divider) exchangePays(part plan.Node, scan *plan.Scan, nodes []plan.Share) bool {
	rows, out, n := scan.B.Rows, part.Base(), float64(len(nodes))
	size, far, away := rowBytes+float64(colBytes*float64(len(scan.Fetch))), 0.0, 0.0
	for _, s := range nodes {
		if s.Node != d.Self {
			away++
			far = max(far, float64(d.Trip(s.Node)))
		}
	}
	alone := float64(rows*(2*rowWork+float64(away/n*size*byteWire))) + float64(away/n*(1+rows/pageRows)*far)
	spread := float64(partStart*n*n) + float64(2*far) + float64(rows/n*(3*rowWork+float64(size*byteWire))) + float64(out.Rows*(rowWork/4+float64((rowBytes+float64(colBytes*float64(len(out.Cols))))*byteWire)))
	return spread < alone
}

package report

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/checker/history"
)

// Places is where copies and leases of ranges were, and what moved them. Nodes are those
// of the report's topology, by name; times are virtual ns.
type Places struct {
	Moments    []Moment   `json:"moments"`
	Outages    []Outage   `json:"unavailable"`
	Moves      []Move     `json:"movements"`
	MoreMoves  int        `json:"movements_not_listed,omitempty"`
	Tree       []Leaf     `json:"ranges_at_the_end"`
	Earlier    []Tree     `json:"ranges_earlier,omitempty"` // at some moments of the run
	Recoveries []Recovery `json:"recoveries"`
}

// Recovery is the loss of some nodes, and when their replicas were back.
type Recovery struct {
	// Name is the fault, such as "power-loss region:us-east", and What its extent, such as "region".
	Name, What string
	At         int64
	// Restored is when all replicas that were lost had returned or been replaced. It is history.Never if
	// that was not before the end, and 0 if none was lost.
	Restored int64
}

// Moment is what there was at one look.
type Moment struct {
	At     int64  `json:"at"`
	Ranges int    `json:"ranges"`
	Lack   int    `json:"lacking_copies"`
	Down   int    `json:"without_quorum"`
	Loads  []Load `json:"nodes"` // in the order of Report.Topology
}

// Load is what a node had at one moment. A node that is not Here is not part of the
// cluster yet, or any more; one that is not Up does not serve.
type Load struct {
	Here     bool `json:"here"`
	Up       bool `json:"up"`
	Replicas int  `json:"replicas"`
	Leases   int  `json:"leases"`
}

// Outage is a time in which a range could not be served, and why.
type Outage struct {
	Range string `json:"range"`
	From  int64  `json:"from"`
	To    int64  `json:"to"`
	Cause string `json:"cause"`
}

// Move is something that befell a range: a split, a merge, copies or a lease that moved,
// or a decision of the allocator with its reason and outcome.
type Move struct {
	At     int64  `json:"at"`
	Range  string `json:"range"`
	Kind   string `json:"kind"`
	Text   string `json:"text"`
	Reason string `json:"reason,omitempty"`
}

// Leaf is a range of the tree.
type Leaf struct {
	Range      string   `json:"range"`
	Start      string   `json:"start"`
	End        string   `json:"end"`
	Generation int64    `json:"generation"`
	Copies     []string `json:"copies"`
	Holder     string   `json:"leaseholder,omitempty"`
	Bytes      int64    `json:"bytes"`
	Index      bool     `json:"index,omitempty"` // it holds part of the index of all ranges
}

// Tree is all ranges at one moment.
type Tree struct {
	At     int64  `json:"at"`
	Ranges []Leaf `json:"ranges"`
}

// placeRow is a node's row of the map: a block for each time in which it had the same.
type placeRow struct {
	Region, Zone, Name string
	Blocks             []block
}

// block is a time of a row, in percent of the width; its heights are in pixels of 24.
type block struct {
	X, W, Class, Hint  string
	ReplicaY, ReplicaH int
	LeaseY, LeaseH     int
	start, end         int64
	load               Load
}

const mapHeight = 26

// placeRows draws the map of copies and leases over time.
func (r *Report) placeRows() []placeRow {
	if r.Places == nil || len(r.Places.Moments) == 0 {
		return nil
	}
	most := 1
	for _, m := range r.Places.Moments {
		for _, l := range m.Loads {
			most = max(most, l.Replicas)
		}
	}
	index := map[string]int{}
	for i, n := range r.Topology {
		index[n.Name] = i
	}
	var rows []placeRow
	last, span := "", r.span()
	for _, n := range r.orderedNodes() {
		row := placeRow{Zone: n.Zone, Name: n.Name}
		if n.Region != last {
			row.Region, last = n.Region, n.Region
		}
		for i, m := range r.Places.Moments {
			if index[n.Name] >= len(m.Loads) {
				continue
			}
			l, end := m.Loads[index[n.Name]], r.Places.endOf(i, span)
			if k := len(row.Blocks); k > 0 && row.Blocks[k-1].load == l {
				row.Blocks[k-1].end = end
				continue
			}
			row.Blocks = append(row.Blocks, block{start: m.At, end: end, load: l})
		}
		for i := range row.Blocks {
			row.Blocks[i].draw(n.Name, most, span)
		}
		rows = append(rows, row)
	}
	return append(rows, placeRow{Region: "all ranges", Name: "lacking", Blocks: r.Places.lacking(span)})
}

// endOf is until when a moment stands for what there was.
func (p *Places) endOf(moment int, span int64) int64 {
	if moment+1 < len(p.Moments) {
		return p.Moments[moment+1].At
	}
	return span
}

// lacking draws how many ranges lacked copies over time, and how many of them a quorum.
func (p *Places) lacking(span int64) []block {
	var all []block
	for i, m := range p.Moments {
		b := block{Class: "lacking", Hint: fmt.Sprintf("%d of %d under-replicated, %d without a quorum", m.Lack, m.Ranges, m.Down), start: m.At, end: p.endOf(i, span)}
		if k := len(all); k > 0 && all[k-1].Hint == b.Hint {
			all[k-1].end = b.end
			continue
		}
		b.ReplicaH, b.LeaseH = heightOf(m.Lack, m.Ranges), heightOf(m.Down, m.Ranges)
		all = append(all, b)
	}
	for i := range all {
		all[i].place("ranges", span)
	}
	return all
}

// heightOf is that of a part, which is seen however small it is.
func heightOf(part, of int) int {
	if part == 0 {
		return 0
	}
	return max(2, part*(mapHeight-4)/of)
}

// place puts a block where its time is, on the ground of its row.
func (b *block) place(name string, span int64) {
	percent := func(t int64) string { return fmt.Sprintf("%.3f%%", float64(t)/float64(span)*100) }
	b.X, b.W = percent(b.start), percent(b.end-b.start)
	b.ReplicaY, b.LeaseY = mapHeight-2-b.ReplicaH, mapHeight-2-b.LeaseH
	b.Hint = fmt.Sprintf("%s, %s to %s: %s", name, moment(b.start), moment(b.end), b.Hint)
}

// draw fixes what a block looks like.
func (b *block) draw(name string, most int, span int64) {
	switch {
	case !b.load.Here:
		b.Class, b.Hint = "absent", "not part of the cluster"
	case !b.load.Up:
		b.Class, b.Hint = "down", "down"
	default:
		b.Class, b.Hint = "up", fmt.Sprintf("%d replicas, %d leases", b.load.Replicas, b.load.Leases)
		b.ReplicaH = heightOf(b.load.Replicas, most)
		b.LeaseH = min(b.ReplicaH, heightOf(b.load.Leases, most))
	}
	b.place(name, span)
}

// The page shows so many rows of what may be long; results.json has all of them.
const (
	shownOutages = 60
	shownMoves   = 400
)

// places is the section of the page.
type places struct {
	Rows        []placeRow
	Outages     []Outage
	MoreOutages int
	Moves       []Move
	MoreMoves   int
	Recoveries  []recoveryRow
	*Places
}

type recoveryRow struct{ What, Loss, At, Restored string }

// weightiest are the n of a list that weigh most, in its order.
func weightiest[T any](all []T, n int, weight func(*T) int64) []T {
	type weighed struct {
		at     int
		weight int64
	}
	var order []weighed
	for i := range all {
		order = append(order, weighed{i, weight(&all[i])})
	}
	slices.SortStableFunc(order, func(a, b weighed) int { return cmp.Compare(b.weight, a.weight) })
	order = order[:min(n, len(order))]
	slices.SortFunc(order, func(a, b weighed) int { return cmp.Compare(a.at, b.at) })
	var kept []T
	for _, w := range order {
		kept = append(kept, all[w.at])
	}
	return kept
}

func (p *page) places(r *Report) {
	if r.Places == nil {
		return
	}
	s := &places{Rows: r.placeRows(), Places: r.Places}
	// What was wrong at the end is what people look for, and the last that befell those ranges.
	open, span := map[string]bool{}, r.span()
	s.Outages = weightiest(r.Places.Outages, shownOutages, func(o *Outage) int64 {
		if n := len(r.Places.Moments); n > 0 && o.To >= r.Places.Moments[n-1].At {
			open[o.Range] = true
			return span + o.To - o.From
		}
		return o.To - o.From
	})
	s.Moves = weightiest(r.Places.Moves, shownMoves, func(m *Move) int64 {
		if open[m.Range] {
			return span + m.At
		}
		return m.At
	})
	s.MoreOutages, s.MoreMoves = len(r.Places.Outages)-len(s.Outages), r.Places.MoreMoves+len(r.Places.Moves)-len(s.Moves)
	for _, rec := range r.Places.Recoveries {
		row := recoveryRow{What: rec.What, Loss: rec.Name, At: moment(rec.At), Restored: "none was missing"}
		switch rec.Restored {
		case 0:
		case history.Never:
			row.Restored = "not before the end"
		default:
			row.Restored = fmt.Sprintf("after %.1f s", float64(rec.Restored-rec.At)/1e9)
		}
		s.Recoveries = append(s.Recoveries, row)
	}
	p.Places = s
}

package report

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"

	"simulacrum/checker/history"
)

// families in the order of the legend. Each has a colour in page.css.
var families = [...]string{"process", "power", "network", "clock", "disk", "topology", "ranges", "operations", "knobs"}

// familyOf is the class of a family that the page knows, or "other".
func familyOf(f string) string {
	for _, known := range families {
		if f == known {
			return f
		}
	}
	return "other"
}

// lane heights in pixels.
const (
	laneHeight = 11
	rowPad     = 7
)

// timelineRow is one line of the timeline: a node, or the whole cluster.
type timelineRow struct {
	Region string // set on the first row of a region
	Zone   string
	Name   string
	Height int
	Bars   []bar
	// Mid is the middle of the row, for its baseline.
	Mid int
}

// bar is one time of a fault on one row, in percent of the width and pixels of height.
type bar struct {
	Family      string
	X, W        string
	Y, H        int
	Hint        string
	lane        int
	start, end_ int64
}

// tick is one mark of the time axis.
type tick struct {
	X, Text, Anchor string
}

// timeline returns a row of faults for each node, by region. Forced paths share one row at the end.
func (r *Report) timeline() []timelineRow {
	nodes := r.orderedNodes()
	rows := make([]timelineRow, 0, len(nodes)+1)
	at := map[string][]int{} // node, zone or region → rows
	for i, n := range nodes {
		row := timelineRow{Zone: n.Zone, Name: n.Name}
		if i == 0 || nodes[i-1].Region != n.Region {
			row.Region = n.Region
		}
		rows = append(rows, row)
		for _, name := range []string{n.Name, n.Zone, n.Region} {
			if name != "" {
				at[name] = appendNew(at[name], i)
			}
		}
	}
	var forced []bar
	others := map[string]int{} // the rows below the nodes
	span := r.span()
	for _, f := range r.Faults {
		for _, x := range f.Spells {
			if x.Missed {
				continue
			}
			if f.forcesPath() {
				forced = append(forced, newBar(f, x, span))
				continue
			}
			on := rowsOf(x, at)
			if len(on) == 0 {
				name := "cluster"
				if r.onlyClients(x) {
					name = "clients"
				}
				i, ok := others[name]
				if !ok {
					i = len(rows)
					others[name] = i
					rows = append(rows, timelineRow{Region: "all", Name: name})
				}
				on = []int{i}
			}
			for _, i := range on {
				rows[i].Bars = append(rows[i].Bars, newBar(f, x, span))
			}
		}
	}
	if len(forced) > 0 {
		rows = append(rows, timelineRow{Region: "code", Name: "buggify", Bars: mergeBars(forced, span)})
	}
	for i := range rows {
		rows[i].lay()
	}
	return rows
}

// forcesPath reports whether the fault forces a code path. Such faults usually span all nodes and the
// whole fault window, so they would hide the others.
func (f Fault) forcesPath() bool { return cmp.Or(f.Kind, faultKind(f.Line)) == "buggify" }

// mergeBars returns one neutral bar for each group of overlapping ones, with the hints of all.
func mergeBars(bars []bar, span int64) (merged []bar) {
	slices.SortStableFunc(bars, func(a, b bar) int { return cmp.Compare(a.start, b.start) })
	for len(bars) > 0 {
		whole := Spell{Start: bars[0].start, End: bars[0].end_}
		var hints []string
		for ; len(bars) > 0 && bars[0].start <= whole.End; bars = bars[1:] {
			whole.End = max(whole.End, bars[0].end_)
			hints = append(hints, bars[0].Hint)
		}
		b := newBar(Fault{}, whole, span)
		b.Hint = strings.Join(hints, "\n")
		merged = append(merged, b)
	}
	return merged
}

// rowsOf lists the rows of the nodes that a fault befell.
func rowsOf(x Spell, at map[string][]int) (on []int) {
	for _, t := range x.Targets {
		for _, name := range targetNames(t, at) {
			for _, i := range at[name] {
				on = appendNew(on, i)
			}
		}
	}
	return on
}

// onlyClients reports whether a fault befell clients and nobody else.
func (r *Report) onlyClients(x Spell) bool {
	for _, t := range x.Targets {
		if !slices.Contains(r.Clients, t) {
			return false
		}
	}
	return len(x.Targets) > 0
}

// targetNames finds the names that a target speaks of: "n1", or "n1→n2".
func targetNames(t string, at map[string][]int) []string {
	if at[t] != nil {
		return []string{t}
	}
	return strings.FieldsFunc(t, func(c rune) bool { return strings.ContainsRune(" ,|→<>+{}[]()", c) })
}

func appendNew(list []int, i int) []int {
	for _, j := range list {
		if j == i {
			return list
		}
	}
	return append(list, i)
}

func (r *Report) orderedNodes() []Node {
	nodes := append([]Node{}, r.Topology...)
	first := map[string]int{}
	for i, n := range nodes {
		if _, ok := first[n.Region]; !ok {
			first[n.Region] = i
		}
	}
	sort.SliceStable(nodes, func(i, j int) bool { return first[nodes[i].Region] < first[nodes[j].Region] })
	return nodes
}

func newBar(f Fault, s Spell, span int64) bar {
	end, until := s.End, moment(s.End)
	if end == history.Never {
		end, until = span, "the end, never healed"
	}
	x := float64(s.Start) / float64(span) * 100
	w := max(float64(end-s.Start)/float64(span)*100, 0.25)
	return bar{Family: familyOf(f.Family), X: fmt.Sprintf("%.3f%%", x), W: fmt.Sprintf("%.3f%%", min(w, 100-x)), H: laneHeight - 2, start: s.Start, end_: max(end, s.Start+span/400),
		Hint: fmt.Sprintf("%s\n%s to %s, %d effects", f.Line, moment(s.Start), until, s.Effects)}
}

// lay puts bars that overlap in time into lanes of their own.
func (row *timelineRow) lay() {
	sort.SliceStable(row.Bars, func(i, j int) bool { return row.Bars[i].start < row.Bars[j].start })
	var free []int64 // by lane: when it is free
	for i := range row.Bars {
		b := &row.Bars[i]
		b.lane = len(free)
		for l, t := range free {
			if t <= b.start {
				b.lane = l
				break
			}
		}
		if b.lane == len(free) {
			free = append(free, 0)
		}
		free[b.lane] = b.end_
		b.Y = rowPad + b.lane*laneHeight
	}
	row.Height = 2*rowPad + laneHeight*max(1, len(free)) - 2
	row.Mid = row.Height / 2
}

// ticks marks the time axis at round seconds, six to twelve times.
func ticks(span int64) []tick {
	step := int64(1e6)
	for span/step > 10 {
		switch {
		case strings.HasPrefix(fmt.Sprint(step), "2"):
			step = step / 2 * 5
		default:
			step *= 2
		}
	}
	var out []tick
	for t := int64(0); t <= span; t += step {
		k := tick{X: fmt.Sprintf("%.3f%%", float64(t)/float64(span)*100), Text: fmt.Sprintf("%g s", float64(t)/1e9), Anchor: "middle"}
		if t == 0 {
			k.Anchor = "start"
		} else if t > span-step/4 {
			k.Anchor = "end"
		}
		out = append(out, k)
	}
	return out
}

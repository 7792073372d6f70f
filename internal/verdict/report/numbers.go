package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"
	"strings"

	"simulacrum/checker/history"
	"simulacrum/internal/verdict/figures"
)

const (
	// maxPoints is as many points of latency as the page draws and stays quick.
	maxPoints = 20_000
	// buckets is how finely rate and quantiles are cut.
	buckets = 120
)

// series is the data of the charts, as the script reads it. Times are virtual
// seconds, latencies milliseconds; null is no value.
type series struct {
	Points  [4][]num     `json:"points"` // time, ok, failed, unknown
	Rate    [4][]num     `json:"rate"`   // time, ok, failed, unknown (operations a second)
	Quant   [4][]num     `json:"quant"`  // time, p50, p95, p99 of ok
	Bands   []band       `json:"bands"`
	Marks   []mark       `json:"marks"`
	Diagram *diagramData `json:"diagram"`
	Span    num          `json:"span"`
	// Shown and Of say how many answered operations the points stand for.
	Shown int `json:"-"`
	Of    int `json:"-"`
}

// band is a fault behind the charts.
type band struct {
	Family string `json:"family"`
	From   num    `json:"from"`
	To     num    `json:"to"`
	// Label has the fault and the longest wait in it. Charts with many bands have none.
	Label []string `json:"label,omitempty"`
}

// maxLabels is the most bands whose labels fit into a chart.
const maxLabels = 6

// num prints with at most six digits after the point: the page stays small and
// the same on every machine. NaN is null.
type num float64

// MarshalJSON implements json.Marshaler.
func (n num) MarshalJSON() ([]byte, error) {
	if math.IsNaN(float64(n)) {
		return []byte("null"), nil
	}
	return fmt.Appendf(nil, "%.7g", float64(n)), nil
}

func nothing() num { return num(math.NaN()) }

func seconds(ns int64) num { return num(float64(ns) / 1e9) }

// point is one answered operation.
type point struct {
	at, took int64
	outcome  history.Outcome
}

func (r *Report) series() series {
	var s series
	span := r.span()
	s.Span = seconds(span)
	for _, f := range r.Faults {
		if f.forcesPath() {
			continue
		}
		for _, x := range f.Spells {
			if x.Missed {
				continue
			}
			end := x.End
			if end == history.Never {
				end = span
			}
			b := band{Family: familyOf(f.Family), From: seconds(x.Start), To: seconds(end)}
			if len(s.Bands) < maxLabels {
				b.Label = []string{f.shortName()}
				if _, wait := r.impactOf(x); wait != "" {
					b.Label = append(b.Label, "longest wait "+wait)
				}
			}
			s.Bands = append(s.Bands, b)
		}
	}
	for i := 0; len(s.Bands) > maxLabels && i < maxLabels; i++ {
		s.Bands[i].Label = nil
	}
	s.Marks, s.Diagram = r.marks(), r.diagram()
	var points []point
	if r.History != nil {
		for i := range r.History.Ops {
			if op := &r.History.Ops[i]; op.Return != history.Never && op.Err != history.Undone {
				points = append(points, point{op.Call, op.Latency(), op.Outcome})
			}
		}
	}
	sort.SliceStable(points, func(i, j int) bool { return points[i].at < points[j].at })
	s.Of = len(points)
	s.rates(r.History, span)
	s.quantiles(points, span)
	kept := thin(points, span)
	s.Shown = len(kept)
	for _, p := range kept {
		y := num(math.Max(float64(p.took)/1e6, 0.001))
		s.Points[0] = append(s.Points[0], seconds(p.at))
		for i := 1; i < 4; i++ {
			v := nothing()
			if i == column(p.outcome) {
				v = y
			}
			s.Points[i] = append(s.Points[i], v)
		}
	}
	return s
}

// shortName returns the fault's line without its times, such as "crash n1".
func (f Fault) shortName() string {
	_, rest, _ := strings.Cut(f.Line, cmp.Or(f.Kind, faultKind(f.Line)))
	rest, _, _ = strings.Cut(rest, " for ")
	return cmp.Or(f.Kind, faultKind(f.Line)) + rest
}

func column(o history.Outcome) int {
	switch o {
	case history.OK:
		return 1
	case history.Fail:
		return 2
	}
	return 3
}

// thin keeps at most maxPoints: the slowest of each small stretch of time and
// outcome, so that no spike is lost, and of the rest every n-th.
func thin(points []point, span int64) []point {
	if len(points) <= maxPoints {
		return points
	}
	const cells = 1000
	keep := make([]bool, len(points))
	slowest := map[[2]int64]int{}
	for i, p := range points {
		c := [2]int64{min(int64(float64(p.at)/float64(span)*cells), cells-1), int64(p.outcome)}
		if j, ok := slowest[c]; !ok {
			slowest[c], keep[i] = i, true
		} else if p.took > points[j].took {
			keep[j] = false
			slowest[c], keep[i] = i, true
		}
	}
	room := maxPoints - len(slowest)
	every := (len(points) + room - 1) / room
	var out []point
	for i, p := range points {
		if keep[i] || i%every == 0 && len(out) < maxPoints {
			out = append(out, p)
		}
	}
	return out
}

func bucketOf(ns, span int64) int {
	return max(0, min(int(float64(ns)/float64(span)*buckets), buckets-1))
}

func (s *series) rates(h *history.History, span int64) {
	var n [buckets][4]float64
	if h != nil {
		for i := range h.Ops {
			op := &h.Ops[i]
			if op.Err == history.Undone {
				continue
			}
			at := op.Return
			if at == history.Never {
				at = op.Call
			}
			n[bucketOf(at, span)][column(op.Outcome)]++
		}
	}
	width := float64(span) / buckets / 1e9
	for b := range n {
		s.Rate[0] = append(s.Rate[0], num((float64(b)+0.5)*width))
		for i := 1; i < 4; i++ {
			s.Rate[i] = append(s.Rate[i], num(n[b][i]/width))
		}
	}
}

func (s *series) quantiles(points []point, span int64) {
	var by [buckets][]int64
	for _, p := range points {
		if p.outcome == history.OK {
			b := bucketOf(p.at, span)
			by[b] = append(by[b], p.took)
		}
	}
	width := float64(span) / buckets / 1e9
	for b := range by {
		s.Quant[0] = append(s.Quant[0], num((float64(b)+0.5)*width))
		sort.Slice(by[b], func(i, j int) bool { return by[b][i] < by[b][j] })
		for i, q := range []int{50, 95, 99} {
			v := nothing()
			if len(by[b]) > 0 {
				v = num(math.Max(float64(figures.Percentile(by[b], q))/1e6, 0.001))
			}
			s.Quant[i+1] = append(s.Quant[i+1], v)
		}
	}
}

// kindRow is one line of the table of operations.
type kindRow struct {
	Kind               string
	OK, Fail, Info     int
	P50, P95, P99, Max string
}

// errorRow is one line of the table of errors.
type errorRow struct {
	Outcome, Err string
	N            int
}

// operations returns the rows of the tables of operations and of errors.
func (r *Report) operations() (rows []kindRow, errs []errorRow) {
	for _, k := range r.figures().Operations {
		row := kindRow{Kind: cmp.Or(kindNames[k.Kind], k.Kind), OK: int(k.OK), Fail: int(k.Failed), Info: int(k.Info), P50: "–", P95: "–", P99: "–", Max: "–"}
		if l := k.Latency; l != nil {
			row.P50, row.P95, row.P99, row.Max = millis(l.P50), millis(l.P95), millis(l.P99), millis(l.Max)
		}
		rows = append(rows, row)
	}
	if r.History == nil {
		return rows, nil
	}
	index := map[errorRow]int{}
	for i := range r.History.Ops {
		if op := &r.History.Ops[i]; op.Err != "" && op.Err != history.Undone {
			key := errorRow{Outcome: op.Outcome.String(), Err: op.Err}
			if _, seen := index[key]; !seen {
				index[key], errs = len(errs), append(errs, key)
			}
			errs[index[key]].N++
		}
	}
	slices.SortStableFunc(errs, func(a, b errorRow) int { return cmp.Or(b.N-a.N, cmp.Compare(a.Err, b.Err)) })
	return rows, errs
}

// kindNames spell out the names of actions.
var kindNames = map[string]string{"r": "read", "w": "write", "cas": "compare and set", "inc": "increment", "del": "delete"}

func millis(ns int64) string {
	ms := float64(ns) / 1e6
	switch {
	case ms < 10:
		return fmt.Sprintf("%.2f ms", ms)
	case ms < 1000:
		return fmt.Sprintf("%.0f ms", ms)
	}
	return fmt.Sprintf("%.2f s", ms/1000)
}

package report

import (
	"cmp"
	_ "embed" // for the template
	"fmt"
	"html/template"
	"math"
	"slices"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/verdict/figures"
)

//go:embed assets/latency.html
var latencyHTML string

// LatencyChart is the latency of a run over time, with its faults. Like a Sketch, it is small enough
// to be stored with a result, and is drawn without a script.
type LatencyChart struct {
	// Span is the time that it covers, in virtual nanoseconds from the start of the run.
	Span int64 `json:"span_ns"`
	// Median and Slowest are the latencies of the operations that succeeded, in microseconds, for equal
	// parts of the span in which they began. They are 0 if there were none.
	Median  []int64 `json:"median_us"`
	Slowest []int64 `json:"slowest_us"`
	// Unanswered counts the operations of each part that failed or have an unknown outcome.
	Unanswered []int      `json:"unanswered"`
	Faults     []FaultRow `json:"faults,omitempty"`
	// Omitted counts the kinds of faults beyond the limit.
	Omitted int `json:"omitted,omitempty"`
}

// FaultRow is a kind of fault in a LatencyChart.
type FaultRow struct {
	Kind string `json:"kind"`
	// Periods are the first and the last part of each time in which such a fault had an effect.
	Periods [][2]int `json:"periods"`
}

// Limits of a latency chart, which keep it at about 3 kB.
const (
	chartParts   = 120
	maxFaultRows = 16
)

// LatencyChart returns the chart of the report's History and Faults. It returns nil if no operation
// has ended, or if the history has no times.
func (r *Report) LatencyChart() *LatencyChart {
	if r.History == nil || r.untimed() {
		return nil
	}
	c := &LatencyChart{Median: make([]int64, chartParts), Slowest: make([]int64, chartParts), Unanswered: make([]int, chartParts)}
	for i := range r.History.Ops {
		if op := &r.History.Ops[i]; op.Return != history.Never {
			c.Span = max(c.Span, op.Return)
		}
	}
	if c.Span <= 0 {
		return nil
	}
	var took [chartParts][]int64
	for i := range r.History.Ops {
		switch op := &r.History.Ops[i]; {
		case op.Err == history.Undone:
		case op.Outcome == history.OK && op.Return != history.Never:
			took[c.partOf(op.Call)] = append(took[c.partOf(op.Call)], max(op.Latency()/1e3, 1))
		default:
			c.Unanswered[c.partOf(op.Call)]++
		}
	}
	for part := range took {
		if slices.Sort(took[part]); len(took[part]) > 0 {
			c.Median[part], c.Slowest[part] = figures.Percentile(took[part], 50), figures.Percentile(took[part], 100)
		}
	}
	c.addFaults(r.Faults)
	return c
}

func (c *LatencyChart) partOf(at int64) int {
	return max(0, int(min(float64(at)/float64(c.Span)*chartParts, chartParts-1)))
}

// addFaults adds a row for each kind of fault that had an effect.
func (c *LatencyChart) addFaults(faults []Fault) {
	var kinds []string
	active := map[string]*[chartParts]bool{}
	for _, f := range faults {
		kind := truncate(cmp.Or(f.Kind, f.Line), maxLabelBytes)
		for _, s := range f.Spells {
			if s.Effects == 0 || s.Start > c.Span {
				continue
			}
			if active[kind] == nil {
				active[kind] = new([chartParts]bool)
				kinds = append(kinds, kind)
			}
			for part := c.partOf(s.Start); part <= c.partOf(max(s.Start, s.End)); part++ {
				active[kind][part] = true
			}
		}
	}
	c.Omitted = max(len(kinds)-maxFaultRows, 0)
	for _, kind := range kinds[:len(kinds)-c.Omitted] {
		row := FaultRow{Kind: kind}
		for part, isActive := range active[kind] {
			switch last := len(row.Periods) - 1; {
			case !isActive:
			case last >= 0 && row.Periods[last][1] == part-1:
				row.Periods[last][1] = part
			default:
				row.Periods = append(row.Periods, [2]int{part, part})
			}
		}
		c.Faults = append(c.Faults, row)
	}
}

// The layout of the picture, in its own units.
const (
	chartLeft, partWidth   = 150, 6
	chartWidth             = chartParts * partWidth
	plotTop, plotHeight    = 16, 130
	chartRowHeight, rowGap = 15, 26
)

// chartView is a LatencyChart as its template sees it.
type chartView struct {
	Left, Right, Top, Bottom, Height int
	Levels, Times                    []chartLabel
	Points                           []chartPoint
	Rows                             []chartRow
	Mark                             *chartLabel
	Omitted                          int
}

type chartLabel struct {
	At   int
	Text string
}

type chartPoint struct{ X, Median, Slowest int }

type chartRow struct {
	Y           int
	Name, Class string
	Bands       []chartBand
}

type chartBand struct{ X, Width int }

// HTML returns the chart as a part of a page that has the style of reports. If anomalyAt is not 0, a
// line marks that time.
func (c *LatencyChart) HTML(anomalyAt int64) (template.HTML, error) {
	if c.Span <= 0 || len(c.Median) != chartParts || len(c.Slowest) != chartParts || len(c.Unanswered) != chartParts {
		return "", fmt.Errorf("a latency chart needs a span and %d parts", chartParts)
	}
	view := chartView{Left: chartLeft, Right: chartLeft + chartWidth, Top: plotTop, Bottom: plotTop + plotHeight, Omitted: c.Omitted}
	c.plot(&view)
	xOf := func(at int64) int { return chartLeft + int(float64(min(at, c.Span))/float64(c.Span)*chartWidth) }
	step := timeStep(c.Span)
	for at := int64(0); at <= c.Span; at += step {
		view.Times = append(view.Times, chartLabel{xOf(at), fmt.Sprintf("%g s", float64(at)/1e9)})
	}
	if anomalyAt > 0 && anomalyAt != history.Never {
		view.Mark = &chartLabel{xOf(anomalyAt), moment(anomalyAt)}
	}
	unanswered := chartRow{Name: "failed or unknown", Class: "unanswered"}
	for part, n := range c.Unanswered {
		if n > 0 {
			unanswered.Bands = append(unanswered.Bands, chartBand{chartLeft + part*partWidth, partWidth})
		}
	}
	view.Rows = []chartRow{unanswered}
	for _, f := range c.Faults {
		row := chartRow{Name: f.Kind, Class: "fault"}
		for _, p := range f.Periods {
			row.Bands = append(row.Bands, chartBand{chartLeft + p[0]*partWidth, (p[1] - p[0] + 1) * partWidth})
		}
		view.Rows = append(view.Rows, row)
	}
	for i := range view.Rows {
		view.Rows[i].Y = view.Bottom + rowGap + i*chartRowHeight
	}
	view.Height = view.Bottom + rowGap + len(view.Rows)*chartRowHeight
	t, err := template.New("latency").Parse(latencyHTML)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	err = t.Execute(&text, view)
	return template.HTML(text.String()), err
}

// plot places the latencies on a logarithmic scale that spans whole powers of ten.
func (c *LatencyChart) plot(view *chartView) {
	fastest := int64(math.MaxInt64)
	for _, us := range c.Median {
		if us > 0 {
			fastest = min(fastest, us)
		}
	}
	if fastest == math.MaxInt64 {
		return
	}
	low := math.Floor(math.Log10(float64(fastest)))
	high := math.Floor(math.Log10(float64(max(slices.Max(c.Slowest), fastest)))) + 1
	yOf := func(us int64) int { return view.Bottom - int((math.Log10(float64(us))-low)/(high-low)*plotHeight) }
	for power := low; power <= high; power++ {
		us := int64(math.Round(math.Pow(10, power)))
		view.Levels = append(view.Levels, chartLabel{yOf(us), (time.Duration(us) * time.Microsecond).String()})
	}
	for part, us := range c.Median {
		if us > 0 {
			view.Points = append(view.Points, chartPoint{chartLeft + part*partWidth + partWidth/2, yOf(us), yOf(max(c.Slowest[part], us))})
		}
	}
}

// timeStep returns a round distance that gives a span at most ten labels.
func timeStep(span int64) int64 {
	for power := int64(1e6); ; power *= 10 {
		for _, step := range []int64{power, 2 * power, 5 * power} {
			if span/step < 10 {
				return step
			}
		}
	}
}

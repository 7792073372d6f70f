package experiment

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"simulacrum/simtest/measure"
)

// barChart shows estimates as horizontal bars on one scale, which starts at zero.
type barChart struct {
	Title  string
	Groups []*barGroup
}

type barGroup struct {
	Label string
	Bars  []*bar
}

// bar has its positions in percent of the chart's width.
type bar struct {
	Label, Text      string
	Color            int
	Width, Low, High float64
	estimate         *estimate
}

// add appends a bar to the named group. Groups are in the order of their first bars.
func (c *barChart) add(group, label string, color int, e *estimate, unit string) {
	i := slices.IndexFunc(c.Groups, func(g *barGroup) bool { return g.Label == group })
	if i < 0 {
		i, c.Groups = len(c.Groups), append(c.Groups, &barGroup{Label: group})
	}
	c.Groups[i].Bars = append(c.Groups[i].Bars, &bar{Label: label, Text: e.format(unit), Color: color % maxCompared, estimate: e})
}

// layOut computes the positions of the bars. An interval from few seeds can be very wide, so the
// scale ends at twice the largest mean and longer intervals are clipped.
func (c *barChart) layOut() {
	var bars []*bar
	var largestMean, end float64
	for _, g := range c.Groups {
		for _, b := range g.Bars {
			if b.estimate == nil {
				continue
			}
			value, margin := b.estimate.shown()
			b.Width, b.Low, b.High = value, value, value
			if margin != nil {
				b.Low, b.High = b.Low-*margin, b.High+*margin
			}
			bars, largestMean, end = append(bars, b), max(largestMean, b.Width), max(end, b.High)
		}
	}
	if end = min(end, 2*largestMean); end == 0 {
		return
	}
	percent := func(v float64) float64 { return math.Round(1000*min(max(v/end, 0), 1)) / 10 }
	for _, b := range bars {
		b.Width, b.Low, b.High = percent(b.Width), percent(b.Low), percent(b.High)
	}
}

// chartSection is a heading with charts.
type chartSection struct {
	Title  string
	Charts []*barChart
}

// comparisonCharts returns a chart for each metric of each section.
func (r *report) comparisonCharts() (sections []chartSection) {
	for _, s := range r.sections() {
		charts := chartSection{Title: strings.ToUpper(s.title[:1]) + s.title[1:]}
		for _, m := range measure.Metrics() {
			c := &barChart{Title: m.Name}
			for _, each := range s.rows {
				if each.Metric != m.Name {
					continue
				}
				group := strings.TrimPrefix(strings.TrimPrefix(each.Name, m.Name), " of")
				for i, v := range r.Variants {
					c.add(strings.TrimSpace(group), v.Label, i, each.Estimates[i], each.Unit)
				}
			}
			if c.layOut(); len(c.Groups) > 0 {
				charts.Charts = append(charts.Charts, c)
			}
		}
		sections = append(sections, charts)
	}
	return sections
}

// experimentCharts returns a chart for each measure, with a bar for each value of the last axis.
func (r *report) experimentCharts() []chartSection {
	s, last := chartSection{Title: "Measures"}, len(r.Axes)-1
	for _, each := range r.Rows {
		c := &barChart{Title: each.Name + ", by " + r.Axes[last]}
		for i, v := range r.Variants {
			var group []string
			for j, label := range v.Cases[:last] {
				group = append(group, r.Axes[j]+": "+label)
			}
			c.add(strings.Join(group, ", "), v.Cases[last], r.colorOf(i), each.Estimates[i], each.Unit)
		}
		c.layOut()
		s.Charts = append(s.Charts, c)
	}
	return []chartSection{s}
}

// colorOf returns the colour of a variant. In an experiment it depends only on the last axis.
func (r *report) colorOf(i int) int {
	if last := len(r.Axes) - 1; last >= 0 {
		label := r.Variants[i].Cases[last]
		i = slices.IndexFunc(r.Variants, func(v *variant) bool { return v.Cases[last] == label })
	}
	return i % maxCompared
}

// The plot area of a timeline, in the units of its SVG.
const (
	plotLeft, plotRight = 46.0, 350.0
	plotTop, plotBottom = 8.0, 148.0
)

// timeline shows a metric over time, with one plot for each variant on common scales.
type timeline struct {
	Title          string
	XTicks, YTicks []tick
	Plots          []plot
}

type tick struct {
	At    float64
	Label string
}

type plot struct {
	Label  string
	Color  int
	Path   string
	Shades []shade
}

// shade marks the warm-up or a fault.
type shade struct {
	Class, Title string
	X, Width     float64
}

// meanSeries returns a variant's series of a metric, averaged over the seeds that have each point.
func (v *variant) meanSeries(metric string) (points []measure.Point) {
	byTime := map[float64]sample{}
	for _, set := range v.sets {
		for _, s := range set.Series {
			for _, p := range s.Points {
				if s.Metric == metric {
					byTime[p.Seconds] = append(byTime[p.Seconds], p.Value)
				}
			}
		}
	}
	for _, t := range slices.Sorted(maps.Keys(byTime)) {
		points = append(points, measure.Point{Seconds: t, Value: byTime[t].estimate().Mean})
	}
	return points
}

// commonFaults returns the faults that every seed of the variant had at the same time.
func (v *variant) commonFaults() []measure.Period {
	return slices.DeleteFunc(slices.Clone(v.sets[0].Faults), func(f measure.Period) bool {
		return slices.ContainsFunc(v.sets, func(s *measure.Set) bool { return !slices.Contains(s.Faults, f) })
	})
}

// roundStep returns the smallest of 1, 2 and 5 times a power of ten that divides end into at most n steps.
func roundStep(end float64, n int) float64 {
	power := math.Pow(10, math.Floor(math.Log10(end/float64(n))))
	for _, factor := range []float64{1, 2, 5} {
		if factor*power*float64(n) >= end {
			return factor * power
		}
	}
	return 10 * power
}

func (r *report) timelineOf(metric string) timeline {
	m, _ := measure.Lookup(metric)
	t := timeline{Title: fmt.Sprintf("%s over time (%s)", metric, m.SeriesUnit)}
	series := make([][]measure.Point, len(r.Variants))
	end, top := 0.0, 1.0
	for i, v := range r.Variants {
		series[i], end = v.meanSeries(metric), max(end, v.Window.To.Seconds())
		for _, p := range series[i] {
			top = max(top, p.Value)
		}
	}
	xStep, yStep := roundStep(end, 7), roundStep(top, 5)
	top = math.Ceil(top/yStep) * yStep
	x := func(seconds float64) float64 { return math.Round(plotLeft + (plotRight-plotLeft)*min(seconds/end, 1)) }
	y := func(value float64) float64 { return math.Round(plotBottom - (plotBottom-plotTop)*value/top) }
	for i := 0.0; i*xStep <= end; i++ {
		t.XTicks = append(t.XTicks, tick{x(i * xStep), fmt.Sprintf("%.6g s", i*xStep)})
	}
	for i := 0.0; i <= math.Round(top/yStep); i++ {
		t.YTicks = append(t.YTicks, tick{y(i * yStep), fmt.Sprintf("%.6g", i*yStep)})
	}
	for i, v := range r.Variants {
		p := plot{Label: v.Label, Color: r.colorOf(i), Shades: []shade{{"warmup", "warm-up", plotLeft, x(v.Window.From.Seconds()) - plotLeft}}}
		for _, f := range v.commonFaults() {
			from := x(f.From.Seconds())
			p.Shades = append(p.Shades, shade{"fault", f.Name, from, max(x(f.To.Seconds())-from, 2)})
		}
		for j, point := range series[i] {
			if j == 0 || point.Seconds-series[i][j-1].Seconds > 1.5*v.sets[0].Step().Seconds() { // a gap has no data
				p.Path += fmt.Sprintf("M%v %v", x(point.Seconds), y(point.Value))
			}
			p.Path += fmt.Sprintf("L%v %v", x(point.Seconds), y(point.Value))
		}
		t.Plots = append(t.Plots, p)
	}
	return t
}

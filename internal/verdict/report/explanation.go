package report

import (
	"cmp"
	"fmt"
	"slices"
)

// Explanation describes the cause of a violation. The page shows it directly after
// the verdict: the first block, the faults, the other blocks, and the curve. All strings are plain
// text.
type Explanation struct {
	Blocks []TextBlock      `json:"blocks,omitempty"`
	Faults []ExplainedFault `json:"faults,omitempty"`
	Curve  *FailureCurve    `json:"curve,omitempty"`
	// Script is for tools. The blocks show the same to people.
	Script *Script `json:"script,omitempty"`
}

// TextBlock is a titled part of an explanation.
type TextBlock struct {
	Title string `json:"title"`
	// Text is prose. An empty line separates paragraphs.
	Text string `json:"text,omitempty"`
	// Code follows the text in a fixed-width font: a script, a plan, a stack or a command.
	Code string `json:"code,omitempty"`
}

// ExplainedFault records whether the violation needs a fault.
type ExplainedFault struct {
	// Line is the fault as its plan prints it.
	Line   string `json:"fault"`
	Needed bool   `json:"needed"`
	// Untested is set if the run was not tried without the fault. Needed is then ignored.
	Untested bool `json:"untested,omitempty"`
	// Undecided is set if runs with and without the fault do not differ significantly.
	Undecided bool `json:"undecided,omitempty"`
	// Note is the evidence: "6 of 6 futures fail with it, 0 of 6 without".
	Note string `json:"note,omitempty"`
}

// FailureCurve is the probability of the violation over the time at which the run was forked.
type FailureCurve struct {
	Points []CurvePoint `json:"points"`
	// From and To bound the decisive window, in virtual ns. To is 0 if no window was found.
	From int64 `json:"from_ns,omitempty"`
	To   int64 `json:"to_ns,omitempty"`
	// FromEvent and ToEvent are the first and the last event of the window.
	FromEvent uint64 `json:"from_event,omitempty"`
	ToEvent   uint64 `json:"to_event,omitempty"`
	// Until is the virtual time at which the futures stopped; 0 if they ran to their end.
	Until int64 `json:"until_ns,omitempty"`
	// Events are those of the decisive window. MoreEvents counts the ones that are not listed.
	Events     []Event `json:"events,omitempty"`
	MoreEvents int     `json:"events_not_listed,omitempty"`
	// Note is shown below the chart. It should name the run that was forked if that is not the run
	// of the report.
	Note string `json:"note,omitempty"`
}

// CurvePoint counts the futures that were forked at one moment, and those that failed.
type CurvePoint struct {
	At     int64  `json:"at_ns"`
	Event  uint64 `json:"event,omitempty"`
	Failed int    `json:"failed"`
	Total  int    `json:"total"`
	// Other counts the futures that have another violation. They are not
	// included in Failed.
	Other int `json:"other,omitempty"`
}

// Margins and size of the curve's plot, in the units of its viewBox.
const (
	curveLeft, curveRight = 90.0, 1040.0
	curveTop, curveBottom = 30.0, 190.0
	maxCurveLabels        = 12
)

// curvePlot is the layout of a FailureCurve. Its points are evenly spaced, because bisection puts
// most of them into a tiny part of the run.
type curvePlot struct {
	*FailureCurve
	Dots             []curveDot
	Line             string
	WindowX, WindowW float64
}

type curveDot struct {
	CurvePoint
	X, Y     float64
	Labelled bool
}

// plot returns the layout of the curve, or nil if no future was run.
func (c *FailureCurve) plot() *curvePlot {
	if c == nil {
		return nil
	}
	points := slices.DeleteFunc(slices.Clone(c.Points), func(p CurvePoint) bool { return p.Total <= 0 })
	if len(points) == 0 {
		return nil
	}
	slices.SortStableFunc(points, func(a, b CurvePoint) int {
		return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Event, b.Event))
	})
	plot := &curvePlot{FailureCurve: c}
	step := (curveRight - curveLeft) / float64(max(len(points)-1, 1))
	labelEvery := (len(points) + maxCurveLabels - 1) / maxCurveLabels
	from, to := curveLeft, curveRight
	for i, p := range points {
		x := curveLeft + float64(step*float64(i))
		y := curveBottom - (curveBottom-curveTop)*float64(p.Failed)/float64(p.Total)
		plot.Dots = append(plot.Dots, curveDot{p, x, y, i%labelEvery == 0})
		plot.Line += fmt.Sprintf("%.1f,%.1f ", x, y)
		if p.At <= c.From && (p.At < c.To || i == 0 || points[i-1].At < p.At) {
			from = x
		}
		if p.At >= c.To && x > from {
			to = min(to, x)
		}
	}
	if c.To > 0 {
		plot.WindowX, plot.WindowW = from, to-from
	}
	return plot
}

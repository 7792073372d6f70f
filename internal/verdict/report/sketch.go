package report

import (
	"cmp"
	_ "embed" // for the template
	"fmt"
	"html/template"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

//go:embed assets/sketch.html
var sketchHTML string

// Sketch is a violation as its clients saw it. Unlike a report, it is small enough to be stored
// with the result of each run, and is drawn without a script.
type Sketch struct {
	Caption string `json:"caption"`
	// Bars are the operations of the example, and the faults around them.
	Bars []Bar `json:"bars,omitempty"`
	// Omitted counts the operations and faults beyond the limits.
	Omitted int `json:"omitted,omitempty"`
	// Untimed is set if the times of the bars give only their order.
	Untimed bool `json:"untimed,omitempty"`
	// Cycle is the picture of a cycle of dependencies, as in checker.Figure.
	Cycle string `json:"cycle,omitempty"`
	// Race has the statements of an application's race, in their order. It replaces the other pictures.
	Race []Statement `json:"race,omitempty"`
}

// Bar is an operation or a fault in a Sketch. Its times are virtual nanoseconds.
type Bar struct {
	Who   string `json:"who"`
	Text  string `json:"text"`
	Start int64  `json:"start_ns"`
	End   int64  `json:"end_ns"`
	// Open is set if it did not end.
	Open bool `json:"open,omitempty"`
	// Class is "fault", "wrong" for an operation with a wrong result, or else the operation's outcome.
	Class string `json:"class"`
}

// Statement is a step of a race.
type Statement struct {
	At     int64  `json:"at_ns"`
	Client string `json:"client"`
	Text   string `json:"text"`
}

// Limits of a sketch, which keep it within a screen and about 20 kB.
const (
	maxSketchOps    = 10
	maxSketchFaults = 5
	maxSketchText   = 240
	maxCycleBytes   = 16 << 10
)

// Sketch returns the first example of a violation, or nil if it has neither operations nor faults.
// Of the report it needs only History and Faults.
func (r *Report) Sketch(v *checker.Verdict) *Sketch {
	s := &Sketch{Untimed: r.untimed()}
	ids := v.Ops
	if len(ids) == 0 {
		ids = v.WrongOps
	}
	if len(v.Figures) > 0 {
		f := &v.Figures[0]
		ids = f.Ops
		s.Caption = truncate(r.people(f.Caption), 2*maxSketchText)
		if len(f.SVG) <= maxCycleBytes && harmless(f.SVG) == nil {
			s.Cycle = f.SVG
		}
	}
	ops := r.operationBars(ids, v.WrongOps)
	// Faults that began after the violation cannot have caused it.
	var evident int64
	if len(v.Anomalies) > 0 {
		evident = v.Anomalies[0].At
	}
	until := cmp.Or(v.Since, evident, history.Never)
	if len(ops) > 0 {
		until = slices.MaxFunc(ops, func(a, b Bar) int { return cmp.Compare(a.End, b.End) }).End
	}
	faults := r.faultBars(until)
	s.Bars = slices.Concat(ops[:min(len(ops), maxSketchOps)], faults[:min(len(faults), maxSketchFaults)])
	if len(s.Bars) == 0 {
		return nil
	}
	s.Omitted = len(ops) + len(faults) - len(s.Bars)
	slices.SortStableFunc(s.Bars, func(a, b Bar) int { return cmp.Compare(a.Start, b.Start) })
	return s
}

// untimed reports whether the history gives only the order of its events.
func (r *Report) untimed() bool { return r.History != nil && r.History.Untimed }

// operationBars returns the bars of some operations, those with wrong results first.
func (r *Report) operationBars(ids, wrong []int) (bars []Bar) {
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		op := r.op(id)
		if op == nil {
			continue
		}
		p := r.partOf(op)
		text := truncate(p.Name+": "+strings.Join(p.Actions, "; "), maxSketchText)
		bar := Bar{Who: truncate(op.Client, maxLabelBytes), Text: text, Start: op.Call, End: op.Return, Class: op.Outcome.String()}
		if op.Return == history.Never {
			bar.End, bar.Open = op.Call, true
		}
		if slices.Contains(wrong, id) {
			bar.Class = "wrong"
			bars = slices.Insert(bars, 0, bar)
		} else {
			bars = append(bars, bar)
		}
	}
	return bars
}

// faultBars returns the faults that had an effect and began by the given time, the latest first.
func (r *Report) faultBars(until int64) (bars []Bar) {
	for _, f := range r.Faults {
		for _, s := range f.Spells {
			if s.Effects == 0 || s.Start > until {
				continue
			}
			text := truncate(cmp.Or(f.Kind, f.Line)+" "+strings.Join(s.Targets, ", "), maxSketchText)
			bar := Bar{Who: "fault", Text: text, Start: s.Start, End: max(s.Start, s.End), Class: "fault"}
			if s.End == history.Never {
				bar.End, bar.Open = s.Start, true
			}
			bars = append(bars, bar)
		}
	}
	slices.SortStableFunc(bars, func(a, b Bar) int { return cmp.Compare(b.Start, a.Start) })
	return bars
}

// sketchView is a Sketch as its template sees it.
type sketchView struct {
	*Sketch
	Picture template.HTML
	Rows    []barRow
	Clients []string
}

type barRow struct {
	Bar
	X, Width string
}

// HTML returns the sketch as a part of a page that has the style of reports.
func (s *Sketch) HTML() (template.HTML, error) {
	if err := harmless(s.Cycle); err != nil {
		return "", fmt.Errorf("picture of a cycle: %w", err)
	}
	view := sketchView{Sketch: s, Picture: template.HTML(s.Cycle), Rows: s.rows()}
	for _, statement := range s.Race {
		if !slices.Contains(view.Clients, statement.Client) {
			view.Clients = append(view.Clients, statement.Client)
		}
	}
	t, err := template.New("sketch").Funcs(template.FuncMap{"clock": moment}).Parse(sketchHTML)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	err = t.Execute(&text, view)
	return template.HTML(text.String()), err
}

// rows places the bars. All gaps between two times get the same width, since only the order
// matters, and operations are thousands of times shorter than faults.
func (s *Sketch) rows() (rows []barRow) {
	var times []int64
	for _, b := range s.Bars {
		times = append(times, b.Start, b.End)
	}
	slices.Sort(times)
	times = slices.Compact(times)
	// A gap has four units. A bar ends one unit late, so that an instant is visible.
	const gap = 4
	percent := func(units int) string { return fmt.Sprintf("%.1f%%", float64(100*units)/float64(gap*len(times))) }
	for _, b := range s.Bars {
		from, to := gap*slices.Index(times, b.Start), gap*slices.Index(times, b.End)+1
		if b.Open {
			to = gap * len(times)
		}
		rows = append(rows, barRow{Bar: b, X: percent(from), Width: percent(to - from)})
	}
	return rows
}

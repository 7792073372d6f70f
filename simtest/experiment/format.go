package experiment

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

const noValue = "-"

// decimalsFor returns how many decimals show a number with three significant digits.
func decimalsFor(v float64) int {
	if v = math.Abs(v); v == 0 {
		return 0
	}
	return min(max(2-int(math.Floor(math.Log10(v))), 0), 6)
}

func withUnit(text, unit string) string { return strings.TrimSpace(text + " " + unit) }

// formatNumber returns a value with its unit, and with the margin if there is one.
func formatNumber(v float64, margin *float64, unit string) string {
	scale := 1.0
	if unit == "B" {
		for _, larger := range []string{"kB", "MB", "GB", "TB"} {
			if math.Abs(v)/scale >= 1000 {
				scale, unit = scale*1000, larger
			}
		}
	}
	decimals := decimalsFor(v / scale)
	if unit == "%" { // 99.96 % must not read as 100 %
		decimals = 2
	}
	text := strconv.FormatFloat(v/scale, 'f', decimals, 64)
	if margin != nil {
		text += " ± " + strconv.FormatFloat(*margin/scale, 'f', decimals, 64)
	}
	return withUnit(text, unit)
}

func (e *estimate) format(unit string) string {
	if e == nil {
		return noValue
	}
	value, margin := e.shown()
	return formatNumber(value, margin, unit)
}

// formatChange returns the change from the first variant: "~" if it is not significant, and "" if
// there are too few seeds to decide.
func (r *row) formatChange(variant int) string {
	e, base := r.Estimates[variant], r.Estimates[0]
	switch {
	case e == nil || e.Change == nil || e.Change.Margin == nil:
		return ""
	case !e.Change.Significant:
		return "~"
	}
	sign, size := "+", math.Abs(e.Change.Mean)
	if e.Change.Mean < 0 {
		sign = "-"
	}
	switch {
	case r.Unit == "%":
		return sign + formatNumber(size, nil, "points")
	case base.Mean == 0:
		return sign + formatNumber(size, nil, r.Unit)
	}
	percent := 100 * size / base.Mean
	return fmt.Sprintf("%s%.*f %%", sign, max(decimalsFor(percent)-1, 0), percent)
}

// Measured returns the finding's values on one line.
func (f finding) Measured() string {
	var parts []string
	for _, o := range f.Values {
		text := noValue
		if o.Value != nil {
			text = formatNumber(*o.Value, nil, f.Unit)
		}
		if len(f.Values) > 1 {
			text += " (" + o.Variant + ")"
		}
		parts = append(parts, text)
	}
	if len(parts) == 0 {
		return "not part of the quick form"
	}
	return strings.Join(parts, "; ")
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// grid is a table of text. The first Labels columns are labels, and the others are numbers.
type grid struct {
	Labels int
	Header []string
	Rows   [][]string
}

// grids returns the tables of the terminal and of the page.
func (r *report) grids() []grid {
	switch {
	case len(r.Seeds) == 0:
		return nil
	case r.Parity == nil:
		return []grid{r.experimentGrid()}
	}
	grids := r.objectiveGrids()
	for _, s := range r.sections() {
		g := grid{Labels: 1, Header: []string{s.title, r.Variants[0].Label}}
		for _, v := range r.Variants[1:] {
			g.Header = append(g.Header, v.Label, "change")
		}
		for _, each := range s.rows {
			cells := []string{each.Name, r.formatCell(each, 0)}
			for i := 1; i < len(r.Variants); i++ {
				cells = append(cells, r.formatCell(each, i), each.formatChange(i))
			}
			g.Rows = append(g.Rows, cells)
		}
		grids = append(grids, g)
	}
	return grids
}

// objectiveGrids returns the table that says whether each scenario of a comparison met its
// objectives, or none if no scenario has any.
func (r *report) objectiveGrids() []grid {
	if !slices.ContainsFunc(r.Variants, func(v *variant) bool { return v.Objectives != nil }) {
		return nil
	}
	header, cells := []string{"[slo]"}, []string{"objectives"}
	for i, v := range r.Variants {
		if header, cells = append(header, v.Label), append(cells, v.Objectives.String()); i > 0 {
			header, cells = append(header, ""), append(cells, "") // the column of changes
		}
	}
	return []grid{{Labels: 1, Header: header, Rows: [][]string{cells}}}
}

func (r *report) experimentGrid() grid {
	g := grid{Labels: len(r.Axes), Header: append([]string{}, r.Axes...)}
	for _, each := range r.Rows {
		g.Header = append(g.Header, each.Name)
	}
	for i, v := range r.Variants {
		cells := append([]string{}, v.Cases...)
		for _, each := range r.Rows {
			cells = append(cells, r.formatCell(each, i))
		}
		g.Rows = append(g.Rows, cells)
	}
	return g
}

// formatCell returns an estimate, with its number of seeds if some seeds have no value.
func (r *report) formatCell(each *row, variant int) string {
	e := each.Estimates[variant]
	if e != nil && e.N < len(r.Seeds) {
		return fmt.Sprintf("%s (n=%d)", e.format(each.Unit), e.N)
	}
	return e.format(each.Unit)
}

// differenceGrid returns at most limit keys in which the scenarios of a comparison differ.
func (r *report) differenceGrid(limit, maxWidth int) grid {
	g := grid{Labels: 1 + len(r.Variants), Header: append([]string{"differences"}, r.labels()...)}
	for i, d := range r.Parity.Differences {
		if i == limit {
			more := fmt.Sprintf("and %d more, see the page", len(r.Parity.Differences)-i)
			g.Rows = append(g.Rows, append([]string{more}, make([]string, len(r.Variants))...))
			break
		}
		cells := []string{d.Key}
		for _, value := range d.Values {
			if runes := []rune(oneLine(value)); len(runes) > maxWidth {
				value = string(runes[:maxWidth-3]) + "..."
			} else if value = string(runes); value == "" {
				value = noValue
			}
			cells = append(cells, value)
		}
		g.Rows = append(g.Rows, cells)
	}
	return g
}

// legend explains the numbers.
func (r *report) legend() string {
	if len(r.Seeds) == 0 {
		return "Nothing was measured."
	}
	window := r.Variants[0].Window
	end := fmt.Sprintf("T+%gs", window.To.Seconds())
	for _, v := range r.Variants {
		if v.Window.To != window.To {
			end = "the end of each scenario"
		}
	}
	text := fmt.Sprintf("Measured from T+%gs to %s", window.From.Seconds(), end)
	if slices.ContainsFunc(r.Variants, func(v *variant) bool { return v.Window.From != window.From }) {
		var longest time.Duration
		for _, v := range r.Variants {
			longest = max(longest, v.Window.To-v.Window.From)
		}
		text = fmt.Sprintf("Measured over the last %g s of each scenario", longest.Seconds())
	}
	if len(r.Seeds) == 1 {
		return text + " with one seed, so there are no confidence intervals."
	}
	text += fmt.Sprintf(". Means of %d seeds ± 95 %% confidence interval", len(r.Seeds))
	if r.hasMaxima {
		return text + "; a figure without an interval is the largest of the seeds."
	}
	if r.Parity != nil {
		return text + "; ~ is no significant change."
	}
	return text + "."
}

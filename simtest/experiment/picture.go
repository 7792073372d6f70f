package experiment

import (
	"fmt"
	"html"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/BurntSushi/toml"
)

// The file chart.svg shows the main charts of an experiment in two columns, for use in documents.

// Sizes in the picture, in pixels.
const (
	panelWidth  = 390
	panelMargin = 12
	rowHeight   = 14
	charWidth   = 6 // an estimate, since the font is the reader's
)

// maxPanels limits the charts of a picture.
const maxPanels = 8

// overTime follows the name of a timeline in the key chart.
const overTime = " over time"

// palette has the colours of page.css.
var palette = [maxCompared]string{"#0072b2", "#e69f00", "#009e73", "#cc79a7", "#56b4e9", "#d55e00", "#b8a900", "#8a949e"}

// validateChart checks the charts of the picture. The default is the first two measures.
func (d *definition) validateChart() (toml.Key, error) {
	var known []string
	for _, m := range d.Measures {
		known = append(known, m.Name)
	}
	if len(d.Chart) == 0 {
		d.Chart = slices.Clone(known[:min(len(known), 2)])
	}
	for _, metric := range d.Timelines {
		known = append(known, metric+overTime)
	}
	if len(d.Chart) > maxPanels {
		return toml.Key{"chart"}, fmt.Errorf("chart has %d entries: the limit is %d", len(d.Chart), maxPanels)
	}
	for _, name := range d.Chart {
		switch variants := len(d.combinations(false)); {
		case !slices.Contains(known, name):
			return toml.Key{"chart"}, fmt.Errorf("unknown chart %q: use some of %q", name, known)
		case d.measureIndex(name) < 0 && variants > maxCompared:
			return toml.Key{"chart"}, fmt.Errorf("%q would have %d lines, and the limit is %d: chart a measure instead", name, variants, maxCompared)
		}
	}
	return nil, nil
}

// panel is one chart of the picture, with its own origin.
type panel struct {
	svg    strings.Builder
	height int
}

func (p *panel) printf(format string, args ...any) { fmt.Fprintf(&p.svg, format+"\n", args...) }

func (p *panel) text(x, y float64, class, text string) {
	if class != "" {
		class = ` class="` + class + `"`
	}
	p.printf(`<text x="%.0f" y="%.0f"%s>%s</text>`, x, y, class, html.EscapeString(text))
}

// nextRow adds a row and returns the baseline of its text.
func (p *panel) nextRow() float64 {
	p.height += rowHeight
	return float64(p.height - 3)
}

func textWidth(s string) float64 { return float64(charWidth * utf8.RuneCountInString(s)) }

func barPanel(c *barChart) *panel {
	var labels, values float64
	for _, g := range c.Groups {
		for _, b := range g.Bars {
			labels, values = max(labels, textWidth(b.Label)), max(values, textWidth(b.Text))
		}
	}
	p, left := &panel{}, labels+8
	scale := max(panelWidth-2*panelMargin-left-values-8, 20) / 100
	p.text(0, p.nextRow(), "title", c.Title)
	for _, g := range c.Groups {
		if !slices.ContainsFunc(g.Bars, func(b *bar) bool { return b.estimate != nil }) {
			continue
		}
		if p.height += 4; g.Label != "" {
			p.text(0, p.nextRow(), "quiet", g.Label)
		}
		for _, b := range g.Bars {
			y := p.nextRow()
			p.text(0, y, "", b.Label)
			p.printf(`<rect x="%.0f" y="%.0f" width="%.1f" height="11" fill="%s"/>`, left, y-9, b.Width*scale, palette[b.Color])
			if b.Low < b.High {
				p.printf(`<path d="M%.1f %.1fH%.1f" stroke="#222"/>`, left+b.Low*scale, y-3.5, left+b.High*scale)
			}
			p.text(left+b.High*scale+5, y, "", b.Text)
		}
	}
	return p
}

// timelinePanel draws all variants in one plot, with the faults of each shaded once.
func timelinePanel(t timeline) *panel {
	p := &panel{}
	p.text(0, p.nextRow(), "title", t.Title)
	p.printf(`<g transform="translate(0 %d)">`, p.height)
	var drawn []shade
	for _, each := range t.Plots {
		for _, s := range each.Shades {
			if s.Title = ""; !slices.Contains(drawn, s) {
				drawn = append(drawn, s)
				p.printf(`<rect class="%s" x="%v" y="%v" width="%v" height="%v"/>`, s.Class, s.X, plotTop, s.Width, plotBottom-plotTop)
			}
		}
	}
	for _, tick := range t.YTicks {
		p.printf(`<path d="M%v %vH%v" stroke="#ddd"/>`, plotLeft, tick.At, plotRight)
		p.text(plotLeft-5, tick.At+3, "quiet end", tick.Label)
	}
	for _, tick := range t.XTicks {
		p.text(tick.At, plotBottom+rowHeight, "quiet middle", tick.Label)
	}
	for i, each := range t.Plots {
		p.printf(`<path class="line" stroke="%s" d="%s"/>`, palette[i%maxCompared], each.Path)
	}
	p.printf(`</g>`)
	p.height += plotBottom + rowHeight + 6
	for i, each := range t.Plots {
		y := p.nextRow()
		p.printf(`<rect x="%v" y="%v" width="14" height="3" fill="%s"/>`, plotLeft, y-5, palette[i%maxCompared])
		p.text(plotLeft+20, y, "", each.Label)
	}
	return p
}

const pictureHeader = `<svg xmlns="http://www.w3.org/2000/svg" width="%[1]d" height="%[2]d" viewBox="0 0 %[1]d %[2]d" font-family="sans-serif" font-size="11" fill="#222">
<title>%[3]s</title>
<style>.title{font-weight:bold}.quiet{fill:#666}.end{text-anchor:end}.middle{text-anchor:middle}.line{fill:none;stroke-width:1.5;stroke-linejoin:round}.warmup{fill:#f0f0f0}.fault{fill:#fbe3e0}</style>
<rect width="100%%" height="100%%" fill="#fff"/>
`

// writePicture writes chart.svg.
func (r *report) writePicture(w io.Writer) error {
	var body strings.Builder
	bars := r.experimentCharts()[0].Charts
	top, bottom := panelMargin, panelMargin
	for i, name := range r.chart {
		var p *panel
		if row := slices.IndexFunc(r.Rows, func(each *row) bool { return each.Name == name }); row >= 0 {
			p = barPanel(bars[row])
		} else {
			p = timelinePanel(r.timelineOf(strings.TrimSuffix(name, overTime)))
		}
		if i%2 == 0 {
			top = bottom
		}
		fmt.Fprintf(&body, "<g transform=\"translate(%d %d)\">\n%s</g>\n", panelMargin+i%2*panelWidth, top, p.svg.String())
		bottom = max(bottom, top+p.height+panelMargin)
	}
	footer := &panel{height: bottom - 4}
	footer.text(panelMargin, footer.nextRow(), "quiet", r.legend())
	_, err := fmt.Fprintf(w, pictureHeader+"%[4]s%[5]s</svg>\n", 2*panelWidth, footer.height+panelMargin/2, html.EscapeString(r.Name), body.String(), footer.svg.String())
	return err
}

package experiment

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"io"
	"math"
	"slices"
	"strings"

	runreport "simulacrum/internal/verdict/report"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/run"
)

//go:embed page.html
var pageHTML string

//go:embed page.css
var pageCSS string

// frame is what all pages have. They have no scripts and load nothing.
type frame struct {
	Style        template.CSS
	Policy       template.HTMLAttr
	Class, Glyph string // of the headline
}

// newFrame returns the frame of a page whose headline shows the given exit code.
func newFrame(exit int) frame {
	style, _ := runreport.Stylesheet()
	f := frame{Style: style + template.CSS(pageCSS), Class: "violation", Glyph: "✕"}
	hash := sha256.Sum256([]byte(f.Style))
	f.Policy = template.HTMLAttr(fmt.Sprintf(`content="default-src 'none'; style-src 'sha256-%s'; base-uri 'none'; form-action 'none'"`, base64.StdEncoding.EncodeToString(hash[:])))
	switch exit {
	case run.ExitOK:
		f.Class, f.Glyph = "ok", "✓"
	case run.ExitUnknown:
		f.Class, f.Glyph = "unknown", "?"
	case run.ExitVacuous:
		f.Class, f.Glyph = "vacuous", "∅"
	}
	return f
}

// page is the data of the index.html of a comparison or an experiment.
type page struct {
	frame
	Report *report

	Legend      string
	Objectives  []grid
	Notes       []string // paragraphs
	Differences grid
	Grids       []grid
	Charts      []chartSection
	Timelines   []timeline
	Metrics     []measure.Metric
}

func (r *report) writePage(w io.Writer) error {
	t, err := template.New("page").Parse(pageHTML)
	if err != nil {
		return err
	}
	p := &page{frame: newFrame(r.shownExit()), Report: r, Legend: r.legend(), Grids: r.grids()}
	if r.shownExit() != r.Exit {
		p.Glyph = "!"
	}
	if r.Notes != "" {
		p.Notes = strings.Split(r.Notes, "\n\n")
	}
	if r.Parity != nil {
		p.Differences = r.differenceGrid(math.MaxInt, math.MaxInt)
		p.Objectives = r.objectiveGrids()
	}
	if len(r.Seeds) > 0 {
		p.addCharts()
	}
	return t.Execute(w, p)
}

func (p *page) addCharts() {
	r := p.Report
	if r.Parity != nil {
		p.Charts = r.comparisonCharts()
	} else {
		p.Charts = r.experimentCharts()
	}
	for _, metric := range r.timelines {
		p.Timelines = append(p.Timelines, r.timelineOf(metric))
	}
	p.Metrics = slices.DeleteFunc(measure.Metrics(), func(m measure.Metric) bool {
		return !slices.ContainsFunc(r.Rows, func(each *row) bool { return each.Metric == m.Name })
	})
}

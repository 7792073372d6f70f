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

	runreport "simulacrum/checker/report"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/run"
)

//go:embed page.html
var pageHTML string

//go:embed page.css
var pageCSS string

// page is the data of index.html. The page has no scripts and loads nothing.
type page struct {
	Report *report
	Style  template.CSS
	Policy template.HTMLAttr

	Class, Glyph, Legend string
	Notes                []string // paragraphs
	Differences          grid
	Grids                []grid
	Charts               []chartSection
	Timelines            []timeline
	Metrics              []measure.Metric
}

func (r *report) writePage(w io.Writer) error {
	t, err := template.New("page").Parse(pageHTML)
	if err != nil {
		return err
	}
	style, _ := runreport.Stylesheet()
	p := &page{Report: r, Style: style + template.CSS(pageCSS), Class: "violation", Glyph: "✕", Legend: r.legend(), Grids: r.grids()}
	hash := sha256.Sum256([]byte(p.Style))
	p.Policy = template.HTMLAttr(fmt.Sprintf(`content="default-src 'none'; style-src 'sha256-%s'; base-uri 'none'; form-action 'none'"`, base64.StdEncoding.EncodeToString(hash[:])))
	switch r.Exit {
	case run.ExitOK:
		p.Class, p.Glyph = "ok", "✓"
	case run.ExitUnknown:
		p.Class, p.Glyph = "unknown", "?"
	case run.ExitVacuous:
		p.Class, p.Glyph = "vacuous", "∅"
	}
	if r.Notes != "" {
		p.Notes = strings.Split(r.Notes, "\n\n")
	}
	if r.Parity != nil {
		p.Differences = r.differenceGrid(math.MaxInt, math.MaxInt)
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

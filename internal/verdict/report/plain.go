package report

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// exactTime is how histories print a moment.
var exactTime = regexp.MustCompile(`T\+(\d+\.\d{3})\d{3}s\b`)

// people writes a text for people: times as "6.038 s", and values as Plain has them.
func (r *Report) people(text string) string {
	if r.Plain != nil {
		text = r.Plain(text)
	}
	return exactTime.ReplaceAllStringFunc(text, func(s string) string {
		return trimmed(exactTime.FindStringSubmatch(s)[1])
	})
}

// verdicts are those of the report, with texts for people.
func (r *Report) verdicts() []checker.Verdict {
	list := slices.Clone(r.Verdicts)
	for i := range list {
		v := &list[i]
		v.Summary, v.Details, v.Figures = r.people(v.Summary), slices.Clone(v.Details), slices.Clone(v.Figures)
		for j := range v.Details {
			v.Details[j] = r.people(v.Details[j])
		}
		for j := range v.Figures {
			f := &v.Figures[j]
			f.Caption, f.SVG, f.Edges = r.people(f.Caption), r.people(f.SVG), slices.Clone(f.Edges)
			for k := range f.Edges {
				f.Edges[k].Text = r.people(f.Edges[k].Text)
			}
		}
	}
	return list
}

// moment is a virtual time as people write it: "6.038 s".
func moment(ns int64) string {
	if ns == history.Never {
		return "never"
	}
	return trimmed(fmt.Sprintf("%.3f", float64(ns)/1e9))
}

func trimmed(seconds string) string {
	return strings.TrimSuffix(strings.TrimRight(seconds, "0"), ".") + " s"
}

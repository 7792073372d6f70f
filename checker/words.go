package checker

import (
	"html"
	"slices"

	"simulacrum/checker/history"
)

// Speak puts the words of a history into the texts of a verdict, where a check wrote the
// integers that stand for them.
func (v *Verdict) Speak(words *history.Words) {
	put := func(texts ...*string) {
		for _, t := range texts {
			*t = history.EscapeControls(words.In(*t, nil))
		}
	}
	put(&v.Summary, &v.Confirmed)
	for i := range v.Details {
		put(&v.Details[i])
	}
	v.Remarks = slices.Clone(v.Remarks)
	for i := range v.Remarks {
		put(&v.Remarks[i].Text)
	}
	for i := range v.Figures {
		f := &v.Figures[i]
		put(&f.Caption)
		f.SVG = words.In(f.SVG, html.EscapeString)
		for j := range f.Edges {
			put(&f.Edges[j].Text)
		}
	}
}

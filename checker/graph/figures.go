package graph

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// figures gives one example of each name that was found, what is easiest to follow
// first: a short cycle before a long one, and of two the one that was evident
// earlier. What needs no cycle has no picture and comes last. The second result is
// the whole text on the first figure, "" when there is none.
func (a *analysis) figures(times map[string]int) (out []checker.Figure, first string) {
	var of []*Anomaly
	for i := range a.found {
		if !a.found[i].Warning {
			of = append(of, &a.found[i])
		}
	}
	length := func(x *Anomaly) int {
		if x.Cycle == nil {
			return a.n + 1
		}
		return len(x.Cycle.Edges)
	}
	slices.SortStableFunc(of, func(x, y *Anomaly) int {
		return cmp.Or(cmp.Compare(length(x), length(y)), cmp.Compare(a.evident(x.Ops), a.evident(y.Ops)))
	})
	shown := map[string]bool{}
	for _, x := range of {
		if shown[x.Name] {
			continue
		}
		shown[x.Name] = true
		f := checker.Figure{Name: x.Name, Doc: Doc(x.Name), Ops: x.Ops, Times: int64(max(times[x.Name], a.times[x.Name]))}
		f.Caption, _, _ = strings.Cut(x.Text, "\n")
		if x.Cycle != nil {
			f.Caption = caption(x.Cycle)
			f.SVG = history.EscapeControls(SVG(a.h, x.Cycle))
			for _, e := range x.Cycle.Edges {
				f.Edges = append(f.Edges, checker.FigureEdge{From: e.From, To: e.To, Kind: e.Kind.String(), Key: e.Key, Via: e.Via, Text: e.Text})
			}
		}
		if len(out) == 0 {
			first = x.Text
		}
		out = append(out, f)
	}
	return out, first
}

// caption names the transactions of a cycle in their impossible order.
func caption(c *Cycle) string {
	var b strings.Builder
	for i, e := range c.Edges {
		if i > 0 {
			b.WriteString(" before ")
		}
		b.WriteString(tn(e.From))
	}
	return fmt.Sprintf("No serial order exists: it would need %s before %s again.", b.String(), tn(c.Edges[0].From))
}

// addAnomalies records the kinds of the anomalies, in the order of the figures.
func (a *analysis) addAnomalies(v *checker.Verdict, figures []checker.Figure) {
	for _, f := range figures {
		for i := range a.found {
			if x := &a.found[i]; x.Name == f.Name && !x.Warning {
				v.AddAnomaly(checker.AnomalyKind(x.provenName()), a.evident(x.Ops))
			}
		}
	}
}

// provenName returns the name that holds whatever the order of writes was. If the cases of an
// anomaly are different cycles, that is the mildest cycle with the edges of time that any needs.
func (x *Anomaly) provenName() string {
	someCase := func(is func(name string) bool) bool {
		return is(x.Name) || slices.ContainsFunc(x.Cases, func(c *Cycle) bool { return is(c.Name) })
	}
	if !someCase(func(name string) bool { return name != x.Name }) {
		return x.Name
	}
	for _, suffix := range []string{realTimeSuffix, sessionSuffix} {
		if someCase(func(name string) bool { return strings.HasSuffix(name, suffix) }) {
			return "G2-item" + suffix
		}
	}
	return "G2-item"
}

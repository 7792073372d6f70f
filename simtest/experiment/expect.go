package experiment

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/checker"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// quantity selects the mean of a measure in some variants, optionally divided by a reference.
type quantity struct {
	Doc     string            `toml:"doc"`
	Measure string            `toml:"measure"`
	Where   map[string]string `toml:"where"` // labels by axis; an omitted axis matches all
	// The reference is the variant that differs in the labels of RelativeTo, and its measure
	// RelativeToMeasure. Either may be omitted.
	RelativeTo        map[string]string `toml:"relative-to"`
	RelativeToMeasure string            `toml:"relative-to-measure"`
}

// expectation bounds a quantity in every selected variant, or requires a trend along an axis.
type expectation struct {
	quantity
	Min        *float64 `toml:"min"`
	Max        *float64 `toml:"max"`
	RisesAlong string   `toml:"rises-along"`
	FallsAlong string   `toml:"falls-along"`
}

// published is a figure from the literature. The quantity reproduces it if it lies between Min and
// Max. A miss is shown, but does not fail the experiment.
type published struct {
	quantity
	Min    *float64 `toml:"min"`
	Max    *float64 `toml:"max"`
	Figure string   `toml:"figure"`
	Source string   `toml:"source"`
}

// bounds returns the expectation that the figure is reproduced. ok is false if it has no bounds.
func (p published) bounds() (e expectation, ok bool) {
	return expectation{quantity: p.quantity, Min: p.Min, Max: p.Max}, p.Min != nil || p.Max != nil
}

// finding is an expectation or a published figure, with the values of the experiment.
type finding struct {
	Doc      string        `json:"doc"`
	Verdict  string        `json:"verdict,omitempty"`
	Expected string        `json:"expected"`         // the bounds, the trend or the published figure
	Bounds   string        `json:"bounds,omitempty"` // within which a published figure is reproduced
	Source   string        `json:"source,omitempty"`
	Unit     string        `json:"unit,omitempty"` // "×" for a ratio
	Values   []observation `json:"values"`
}

// observation is a quantity in one variant. Value is nil if there is no data or the reference is zero.
type observation struct {
	Variant string   `json:"variant"`
	Value   *float64 `json:"value"`
	cases   []string
}

// The verdicts of expectations and published figures.
const (
	verdictMet       = "met"
	verdictFailed    = "FAILED"
	verdictMissed    = "MISSED" // a published figure, or an objective
	verdictNoData    = "no data"
	verdictSkipped   = "skipped"    // the quick form lacks the variants
	verdictNotJudged = "not judged" // runs are missing, or a published figure has no bounds
)

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

func (d *definition) validateClaims() (toml.Key, error) {
	for i, e := range d.Expect {
		if err := cmp.Or(d.checkQuantity(e.quantity), d.checkExpectation(e)); err != nil {
			return toml.Key{"expect", spec.Element(i)}, err
		}
	}
	for i, p := range d.Published {
		err := d.checkQuantity(p.quantity)
		if err == nil && (p.Figure == "" || p.Source == "") {
			err = errors.New("[[published]] needs a figure and its source")
		}
		if e, ok := p.bounds(); ok && err == nil {
			err = d.checkExpectation(e)
		}
		if err != nil {
			return toml.Key{"published", spec.Element(i)}, err
		}
	}
	return nil, nil
}

func (d *definition) checkQuantity(q quantity) error {
	var names []string
	for _, m := range d.Measures {
		names = append(names, m.Name)
	}
	for _, name := range []string{q.Measure, cmp.Or(q.RelativeToMeasure, q.Measure)} {
		if !slices.Contains(names, name) {
			return fmt.Errorf("unknown measure %q: use one of %q", name, names)
		}
	}
	if err := cmp.Or(d.checkLabels(q.Where), d.checkLabels(q.RelativeTo)); err != nil {
		return err
	}
	if !slices.ContainsFunc(d.combinations(false), func(cases []string) bool { return d.selects(q, cases) }) {
		return errors.New("the measure would only be compared with itself: change where or relative-to")
	}
	return nil
}

func (d *definition) checkExpectation(e expectation) error {
	along := cmp.Or(e.RisesAlong, e.FallsAlong)
	bounded := e.Min != nil || e.Max != nil
	isNaN := func(bound *float64) bool { return bound != nil && math.IsNaN(*bound) }
	switch {
	case bounded == (along != ""), e.RisesAlong != "" && e.FallsAlong != "":
		return errors.New("[[expect]] needs either min and max (or one of them), or rises-along, or falls-along")
	case isNaN(e.Min) || isNaN(e.Max) || e.Min != nil && e.Max != nil && *e.Min > *e.Max:
		return errors.New("min and max must be numbers, and min must not be above max")
	case along == "":
		return nil
	case d.axisIndex(along) < 0:
		return fmt.Errorf("unknown axis %q: use one of %q", along, d.axisNames())
	}
	if _, steps := d.followsTrend(e, d.selected(e.quantity)); steps == 0 {
		return fmt.Errorf("a trend needs at least two values of %s: add values, or remove the axis from where", along)
	}
	return nil
}

// selected returns the variants of the full experiment that a quantity covers, without values.
func (d *definition) selected(q quantity) (all []observation) {
	for _, cases := range d.combinations(false) {
		if d.selects(q, cases) {
			all = append(all, observation{Value: new(0.0), cases: cases})
		}
	}
	return all
}

func (q quantity) isRatio() bool { return len(q.RelativeTo) > 0 || q.RelativeToMeasure != "" }

// selects reports whether a quantity covers a variant. It does not cover its own reference.
func (d *definition) selects(q quantity, cases []string) bool {
	isReference := q.isRatio() && cmp.Or(q.RelativeToMeasure, q.Measure) == q.Measure && slices.Equal(d.relabel(cases, q.RelativeTo), cases)
	return slices.Equal(d.relabel(cases, q.Where), cases) && !isReference
}

// relabel returns a variant's labels with those of some axes replaced.
func (d *definition) relabel(cases []string, labels map[string]string) []string {
	cases = slices.Clone(cases)
	for name, label := range labels {
		cases[d.axisIndex(name)] = label
	}
	return cases
}

// observe evaluates a quantity in the variants that were run.
func (d *definition) observe(q quantity, r *report) finding {
	measured := r.Rows[d.measureIndex(q.Measure)]
	f := finding{Doc: cmp.Or(q.Doc, q.Measure), Unit: measured.Unit, Values: []observation{}}
	if q.isRatio() {
		f.Unit = "×"
	}
	for i, v := range r.Variants {
		reference := slices.IndexFunc(r.Variants, func(other *variant) bool { return slices.Equal(other.Cases, d.relabel(v.Cases, q.RelativeTo)) })
		if !d.selects(q, v.Cases) || reference < 0 {
			continue
		}
		o, divisor := observation{Variant: v.Label, cases: v.Cases}, &estimate{Mean: 1}
		if q.isRatio() {
			divisor = r.Rows[d.measureIndex(cmp.Or(q.RelativeToMeasure, q.Measure))].Estimates[reference]
		}
		if e := measured.Estimates[i]; e != nil && divisor != nil {
			value, _ := e.shown()
			if by, _ := divisor.shown(); by != 0 {
				o.Value = new(value / by)
			}
		}
		f.Values = append(f.Values, o)
	}
	return f
}

// followsTrend reports whether each step along the expectation's axis goes in its direction, while
// the other axes are fixed. It also returns the number of steps.
func (d *definition) followsTrend(e expectation, values []observation) (ok bool, steps int) {
	along := d.axisIndex(cmp.Or(e.RisesAlong, e.FallsAlong))
	previous := map[string]float64{} // by the labels of the other axes
	ok = true
	for _, o := range values {
		line := fmt.Sprintf("%q", slices.Delete(slices.Clone(o.cases), along, along+1))
		if last, seen := previous[line]; seen {
			steps++
			ok = ok && (e.RisesAlong != "" && *o.Value > last || e.FallsAlong != "" && *o.Value < last)
		}
		previous[line] = *o.Value
	}
	return ok, steps
}

func (d *definition) verdict(e expectation, values []observation) string {
	if slices.ContainsFunc(values, func(o observation) bool { return o.Value == nil }) {
		return verdictNoData
	}
	outOfBounds := func(o observation) bool {
		return e.Min != nil && *o.Value < *e.Min || e.Max != nil && *o.Value > *e.Max
	}
	ok, judged := !slices.ContainsFunc(values, outOfBounds), len(values)
	if e.RisesAlong+e.FallsAlong != "" {
		ok, judged = d.followsTrend(e, values)
	}
	switch {
	case judged == 0:
		return verdictSkipped
	case ok:
		return verdictMet
	}
	return verdictFailed
}

// describe returns what an expectation requires of values with the given unit.
func (e expectation) describe(unit string) string {
	var parts []string
	if e.Min != nil {
		parts = append(parts, withUnit(fmt.Sprint("at least ", *e.Min), unit))
	}
	if e.Max != nil {
		parts = append(parts, withUnit(fmt.Sprint("at most ", *e.Max), unit))
	}
	if e.RisesAlong != "" {
		parts = append(parts, "rising with "+e.RisesAlong)
	}
	if e.FallsAlong != "" {
		parts = append(parts, "falling with "+e.FallsAlong)
	}
	return strings.Join(parts, " and ")
}

// judge adds the measures and findings to the report, and sets its exit code. An experiment that
// could not check all its expectations does not pass.
func (d *definition) judge(r *report) {
	vacuous, failed := false, false
	for _, m := range d.Measures {
		estimates := r.addMeasure(m).Estimates
		if len(r.Seeds) > 0 && !slices.ContainsFunc(estimates, func(e *estimate) bool { return e != nil }) {
			keys := r.measuredKeys()
			r.Warnings = append(r.Warnings, fmt.Sprintf("no run has a value for %q; the runs have the operations %q and the client regions %q",
				m.Name, distinct(keys, operationOf), distinct(keys, regionOf)))
			vacuous = true
		}
	}
	for _, e := range d.Expect {
		f := d.observe(e.quantity, r)
		if f.Expected, f.Verdict = e.describe(f.Unit), d.verdict(e, f.Values); r.NotRun > 0 || f.Verdict != verdictFailed && r.inconclusive > 0 {
			f.Verdict = verdictNotJudged
		}
		vacuous = vacuous || f.Verdict == verdictNoData || f.Verdict == verdictNotJudged
		failed = failed || f.Verdict == verdictFailed
		r.Expectations = append(r.Expectations, f)
	}
	d.judgePublished(r)
	switch {
	case r.Exit != run.ExitOK: // a failed check matters more
	case failed:
		r.setExit(ExitExpectation)
	case vacuous:
		r.setExit(run.ExitVacuous)
	}
}

// judgePublished adds the published figures to the report, and a caveat unless all that were
// measured are reproduced.
func (d *definition) judgePublished(r *report) {
	missed, unjudged := 0, 0
	for _, p := range d.Published {
		f := d.observe(p.quantity, r)
		f.Expected, f.Source, f.Verdict = p.Figure, p.Source, verdictNotJudged
		if e, ok := p.bounds(); ok && r.NotRun+r.inconclusive == 0 {
			f.Bounds, f.Verdict = e.describe(f.Unit), d.verdict(e, f.Values)
		}
		switch f.Verdict {
		case verdictFailed:
			f.Verdict = verdictMissed
			missed++
		case verdictNoData, verdictNotJudged:
			unjudged++
		}
		r.Published = append(r.Published, f)
	}
	if all := checker.Plural(len(d.Published), "published figure"); missed > 0 {
		r.Caveat = fmt.Sprintf("it misses %d of %s", missed, all)
	} else if unjudged > 0 {
		r.Caveat = fmt.Sprintf("%d of %s could not be judged", unjudged, all)
	}
}

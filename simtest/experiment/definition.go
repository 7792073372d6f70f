package experiment

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/simtest/measure"
	"simulacrum/simtest/spec"
)

// Limits of an experiment.
const (
	maxVariants     = 200
	maxNameLength   = 40 // of the experiment and of a label, which become parts of file names
	maxAxes         = 4
	maxPhases       = 16
	experimentSeeds = 3 // the default
)

// definition is an experiment's file. docs/reference/scenarios.md and the package comment
// describe the keys.
type definition struct {
	Name     string        `toml:"name"`
	Doc      string        `toml:"doc"`
	Notes    string        `toml:"notes"`
	Seeds    int           `toml:"seeds"`
	Warmup   spec.Duration `toml:"warmup"`
	Last     spec.Duration `toml:"last"`     // measure only this much before the end of each variant
	Base     string        `toml:"base"`     // name or file of a scenario
	Scenario table         `toml:"scenario"` // keys that replace those of the base

	Axes      []axis        `toml:"vary"`
	Phases    []phase       `toml:"phase"`
	Measures  []measureDef  `toml:"measure"`
	Timelines []string      `toml:"timelines"`
	Chart     []string      `toml:"chart"` // the measures and timelines of chart.svg
	Expect    []expectation `toml:"expect"`
	Published []published   `toml:"published"`
	Quick     quickForm     `toml:"quick"`
}

// axis is a dimension along which the scenario varies: either one key with its values, or cases
// that each set several keys.
type axis struct {
	Name   string     `toml:"name"`
	Key    string     `toml:"key"`
	Values []any      `toml:"values"`
	Labels []string   `toml:"labels"` // default: the values as text
	Cases  []axisCase `toml:"case"`
}

type axisCase struct {
	Label string `toml:"label"`
	Set   table  `toml:"set"`
	Real  bool   `toml:"real"` // run as with -real
}

type phase struct {
	Name string        `toml:"name"`
	From spec.Duration `toml:"from"`
	To   spec.Duration `toml:"to"`
}

type measureDef struct {
	Name      string `toml:"name"` // default: keyName
	Metric    string `toml:"metric"`
	Operation string `toml:"operation"`
	Region    string `toml:"region"`
	Phase     string `toml:"phase"`
	Max       bool   `toml:"max-of-seeds"` // show and judge the largest value instead of the mean
}

func (m measureDef) key() measure.Key {
	return measure.Key{Metric: m.Metric, Operation: m.Operation, Region: m.Region, Phase: m.Phase}
}

// quickForm is what -quick changes.
type quickForm struct {
	Seeds    int                 `toml:"seeds"`    // default: 1
	Only     map[string][]string `toml:"only"`     // the labels that are run, by axis
	Scenario table               `toml:"scenario"` // keys that replace those of the experiment's scenario
}

// parseDefinition reads and validates an experiment. The error is a *spec.Error.
func parseDefinition(text string) (*definition, error) {
	d := &definition{Seeds: experimentSeeds, Quick: quickForm{Seeds: 1}}
	if err := spec.Decode(text, d, d.validate); err != nil {
		return nil, err
	}
	return d, nil
}

// validate fills in defaults, and returns the first key that is wrong with an error.
func (d *definition) validate() (toml.Key, error) {
	switch {
	case d.Name == "" || slug(d.Name) != d.Name || len(d.Name) > maxNameLength:
		return toml.Key{"name"}, fmt.Errorf("name = %q: use 1 to %d lower-case letters, digits and dashes", d.Name, maxNameLength)
	case d.Seeds < 1:
		return toml.Key{"seeds"}, errors.New("seeds must be at least 1")
	case d.Quick.Seeds < 1:
		return toml.Key{"quick", "seeds"}, errors.New("seeds must be at least 1")
	case d.Warmup < 0:
		return toml.Key{"warmup"}, errors.New("warmup must not be negative")
	case d.Last < 0:
		return toml.Key{"last"}, errors.New("last must not be negative")
	case d.Base == "" && len(d.Scenario) == 0:
		return nil, errors.New(`there is no scenario: set base = "NAME" or "FILE.toml", or add [scenario]`)
	case len(d.Axes) == 0 || len(d.Axes) > maxAxes:
		return toml.Key{"vary"}, fmt.Errorf("there are %d [[vary]] tables: use 1 to %d", len(d.Axes), maxAxes)
	case len(d.Measures) == 0:
		return nil, errors.New(`nothing is measured: add [[measure]] with a metric, such as "throughput"`)
	case len(d.Phases) > maxPhases:
		return toml.Key{"phase"}, fmt.Errorf("there are %d phases: the limit is %d", len(d.Phases), maxPhases)
	}
	for _, check := range []func() (toml.Key, error){d.validateAxes, d.validatePhases, d.validateMeasures, d.validateChart, d.validateClaims} {
		if key, err := check(); err != nil {
			return key, err
		}
	}
	return nil, nil
}

func (d *definition) validateAxes() (toml.Key, error) {
	variants := 1
	for i := range d.Axes {
		a, at := &d.Axes[i], toml.Key{"vary", spec.Element(i)}
		if err := a.complete(); err != nil {
			return at, err
		}
		if d.axisIndex(a.Name) < i {
			return at, fmt.Errorf("two axes are named %q: rename one", a.Name)
		}
		if variants *= len(a.Labels); variants > maxVariants {
			return at, fmt.Errorf("the axes give more than %d variants: use fewer values", maxVariants)
		}
	}
	for _, name := range sortedKeys(d.Quick.Only) {
		at := toml.Key{"quick", "only", name}
		if len(d.Quick.Only[name]) == 0 {
			return at, fmt.Errorf("no value of %s is left: list at least one label", name)
		}
		for _, label := range d.Quick.Only[name] {
			if err := d.checkLabels(map[string]string{name: label}); err != nil {
				return at, err
			}
		}
	}
	return nil, nil
}

// complete validates an axis and fills in its name and labels.
func (a *axis) complete() error {
	a.Name = cmp.Or(a.Name, a.Key)
	switch {
	case len(a.Cases) > 0 && (a.Key != "" || len(a.Values)+len(a.Labels) > 0), len(a.Cases) == 0 && (a.Key == "" || len(a.Values) == 0):
		return errors.New("[[vary]] needs either key and values, or [[vary.case]] tables")
	case a.Name == "":
		return errors.New("[[vary]] with cases needs a name")
	case len(a.Labels) > 0 && len(a.Labels) != len(a.Values):
		return fmt.Errorf("%d labels for %d values: give one for each, or none", len(a.Labels), len(a.Values))
	}
	if len(a.Cases) == 0 {
		if _, err := parseKey(a.Key); err != nil {
			return err
		}
	}
	for _, v := range a.Values[len(a.Labels):] {
		a.Labels = append(a.Labels, formatValue(v))
	}
	for _, c := range a.Cases {
		a.Labels = append(a.Labels, c.Label)
	}
	for i, label := range a.Labels {
		if label == "" || len(label) > maxNameLength || slices.Contains(a.Labels[:i], label) {
			return fmt.Errorf("label %q: give each value a distinct label of 1 to %d bytes", label, maxNameLength)
		}
	}
	return nil
}

func (d *definition) axisIndex(name string) int {
	return slices.IndexFunc(d.Axes, func(a axis) bool { return a.Name == name })
}

// checkLabels returns an error unless the map has names of axes with labels of theirs.
func (d *definition) checkLabels(labels map[string]string) error {
	for _, name := range sortedKeys(labels) {
		i := d.axisIndex(name)
		if i < 0 {
			return fmt.Errorf("unknown axis %q: use one of %q", name, d.axisNames())
		}
		if !slices.Contains(d.Axes[i].Labels, labels[name]) {
			return fmt.Errorf("%s has no value %q: use one of %q", name, labels[name], d.Axes[i].Labels)
		}
	}
	return nil
}

func (d *definition) axisNames() (names []string) {
	for _, a := range d.Axes {
		names = append(names, a.Name)
	}
	return names
}

func (d *definition) validatePhases() (toml.Key, error) {
	for i, p := range d.Phases {
		switch at := (toml.Key{"phase", spec.Element(i)}); {
		case p.Name == "" || d.phaseIndex(p.Name) < i:
			return at, fmt.Errorf("name = %q: give each phase a distinct name", p.Name)
		case p.From < 0 || p.To <= p.From:
			return at, fmt.Errorf("the phase %q is from %s to %s: set from and a later to", p.Name, p.From, p.To)
		}
	}
	return nil, nil
}

func (d *definition) phaseIndex(name string) int {
	return slices.IndexFunc(d.Phases, func(p phase) bool { return p.Name == name })
}

func (d *definition) validateMeasures() (toml.Key, error) {
	for i := range d.Measures {
		m, at := &d.Measures[i], toml.Key{"measure", spec.Element(i)}
		m.Name = cmp.Or(m.Name, keyName(m.key()))
		switch metric, known := measure.Lookup(m.Metric); {
		case !known:
			return append(at, "metric"), fmt.Errorf("unknown metric %q: use one of %s", m.Metric, metricNames(func(measure.Metric) bool { return true }))
		case m.Operation != "" && !metric.ByOperation:
			return append(at, "operation"), fmt.Errorf("%s is not measured by operation: remove the key", m.Metric)
		case m.Region+m.Phase != "" && !metric.ByClient:
			return at, fmt.Errorf("%s is not measured by region or phase: remove the key", m.Metric)
		case m.Phase != "" && d.phaseIndex(m.Phase) < 0:
			return append(at, "phase"), fmt.Errorf("unknown phase %q: define it with [[phase]]", m.Phase)
		case d.measureIndex(m.Name) < i:
			return at, fmt.Errorf("two measures are named %q: rename one", m.Name)
		}
	}
	for _, name := range d.Timelines {
		if m, _ := measure.Lookup(name); m.SeriesUnit == "" {
			return toml.Key{"timelines"}, fmt.Errorf("%q has no timeline: use some of %s", name, metricNames(func(m measure.Metric) bool { return m.SeriesUnit != "" }))
		}
	}
	return nil, nil
}

func (d *definition) measureIndex(name string) int {
	return slices.IndexFunc(d.Measures, func(m measureDef) bool { return m.Name == name })
}

func metricNames(include func(measure.Metric) bool) string {
	var names []string
	for _, m := range measure.Metrics() {
		if include(m) {
			names = append(names, m.Name)
		}
	}
	return strings.Join(names, ", ")
}

func (d *definition) measureOptions() *measure.Options {
	o := &measure.Options{Warmup: time.Duration(d.Warmup), Last: time.Duration(d.Last)}
	for _, p := range d.Phases {
		o.Phases = append(o.Phases, measure.Period{Name: p.Name, From: time.Duration(p.From), To: time.Duration(p.To)})
	}
	return o
}

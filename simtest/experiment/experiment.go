package experiment

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

const experimentHelp = `usage: simulate experiment NAME|FILE [flags]
       simulate experiment -list

Runs every variant of an experiment's scenario with the same seeds, prints the measures with 95 %
confidence intervals, and checks the expectations. Writes the results as CSV, JSON, a page
and a picture.

Every run is checked, and the exit code is that of a sweep. If all runs pass, it is 8 when an
expectation fails and 7 when one cannot be judged. The first line also counts the published figures
that were missed; they do not change the exit code.
`

// Experiment runs the subcommand experiment and returns its exit code.
func (c *Commands) Experiment(args []string) int {
	a := newArguments("experiment", "as in the experiment")
	a.warmupFlag("as in the experiment")
	list := a.set.Bool("list", false, "list the built-in experiments and the metrics")
	quick := a.set.Bool("quick", false, "run the experiment's short form")
	return c.execute(a, args, experimentHelp, func() (int, error) {
		switch {
		case *list && len(a.names) == 0:
			return run.NoVerdict().Exit(), c.list(a)
		case *list || len(a.names) != 1:
			return 0, a.usageError("experiment takes either one name or file, or -list")
		}
		return c.experiment(a, *quick)
	})
}

func (c *Commands) builtInNames() []string {
	files, _ := fs.Glob(c.BuiltIn, "*.toml") // the pattern is valid
	for i, file := range files {
		files[i] = run.Stem(file)
	}
	return files
}

func (c *Commands) list(a *arguments) error {
	o, err := a.options(c.Console, 1)
	if err != nil {
		return err
	}
	experiments, metrics := run.Section{Title: "experiments"}, run.Section{Title: "metrics"}
	for _, name := range c.builtInNames() {
		d, err := c.load(name)
		if err != nil {
			return err
		}
		experiments.Entries = append(experiments.Entries, run.Entry{Name: name, Doc: oneLine(d.Doc)})
	}
	for _, m := range measure.Metrics() {
		metrics.Entries = append(metrics.Entries, run.Entry{Name: m.Name, Doc: m.Doc})
	}
	return c.Console.Catalog([]run.Section{experiments, metrics}, o.JSON)
}

func isFile(nameOrFile string) bool {
	return strings.HasSuffix(nameOrFile, ".toml") || strings.Contains(filepath.ToSlash(nameOrFile), "/")
}

// load reads a built-in experiment or a file. The error is a *run.UsageError.
func (c *Commands) load(nameOrFile string) (*definition, error) {
	var text string
	if isFile(nameOrFile) {
		var err error
		if text, err = nemesis.ReadText(nameOrFile); err != nil {
			return nil, &run.UsageError{What: err.Error(), Remedy: "simulate experiment -list shows the experiments that need no file"}
		}
	} else {
		data, err := fs.ReadFile(c.BuiltIn, nameOrFile+".toml")
		if err != nil {
			return nil, &run.UsageError{What: fmt.Sprintf("unknown experiment %q", nameOrFile),
				Remedy: "use one of " + strings.Join(c.builtInNames(), ", ") + ", or a file that ends in .toml"}
		}
		text = string(data)
	}
	d, err := parseDefinition(text)
	if err != nil {
		return nil, harness.UsageError(spec.InFile(nameOrFile, err))
	}
	if strings.HasSuffix(d.Base, ".toml") && !filepath.IsAbs(d.Base) {
		d.Base = filepath.Join(filepath.Dir(nameOrFile), d.Base)
	}
	return d, nil
}

func (c *Commands) experiment(a *arguments, quick bool) (int, error) {
	d, err := c.load(a.names[0])
	if err != nil {
		return 0, err
	}
	r := &report{Name: d.Name, Doc: oneLine(d.Doc), Notes: strings.TrimSpace(d.Notes), Command: a.commandLine(c.Console), Axes: d.axisNames(), timelines: d.Timelines, chart: d.Chart}
	seeds := d.Seeds
	if quick {
		r.Name, seeds, d.Scenario = d.Name+" (quick)", d.Quick.Seeds, merge(d.Scenario, d.Quick.Scenario)
		r.Quick = d.describeQuick()
	}
	o, err := a.options(c.Console, seeds)
	if err != nil {
		return 0, err
	}
	if o.Measure = d.measureOptions(); a.warmup != nil {
		o.Measure.Warmup = *a.warmup
	}
	folder := filepath.Join(o.Out, "experiment-"+slug(r.Name))
	if err := run.CheckFolder(folder); err != nil {
		return 0, err
	}
	if o.Jobs > 0 && slices.ContainsFunc(d.combinations(quick), d.isReal) {
		if err := d.adoptHost(r, o); err != nil {
			return 0, err
		}
	}
	if err := c.writeVariants(d, r, o, quick, folder); err != nil {
		if _, ok := errors.AsType[*run.UsageError](err); ok {
			err = &run.UsageError{File: a.names[0], What: err.Error()}
		}
		return 0, err
	}
	if err := c.collect(r, o); err != nil {
		return 0, err
	}
	if r.Shard == "" {
		d.judge(r)
	}
	return r.Exit, c.publish(r, folder, o.JSON)
}

// describeQuick returns a sentence on the variants that -quick runs, or "" if it runs all.
func (d *definition) describeQuick() string {
	some, all := len(d.combinations(true)), len(d.combinations(false))
	if some == all {
		return ""
	}
	var limits []string
	for _, name := range sortedKeys(d.Quick.Only) {
		limits = append(limits, name+" = "+strings.Join(d.Quick.Only[name], ", "))
	}
	return fmt.Sprintf("-quick runs %d of %d variants (%s). The description and the notes are about all of them.", some, all, strings.Join(limits, "; "))
}

// combinations returns the labels of each variant. The last axis varies fastest.
func (d *definition) combinations(quick bool) [][]string {
	all := [][]string{nil}
	for _, a := range d.Axes {
		only, limited := d.Quick.Only[a.Name]
		var longer [][]string
		for _, cases := range all {
			for _, label := range a.Labels {
				if !quick || !limited || slices.Contains(only, label) {
					longer = append(longer, append(slices.Clip(cases), label))
				}
			}
		}
		all = longer
	}
	return all
}

// writeVariants writes each variant as an ordinary scenario file, so that a failed run can be
// repeated, shrunk and edited like any other. It adds the variants to the report and to the sweep.
func (c *Commands) writeVariants(d *definition, r *report, o *flags.Options, quick bool, folder string) error {
	base := table{}
	if d.Base != "" {
		described, err := run.Describe(c.Runner, run.Request{Scenario: d.Base, Seed: o.First})
		if err != nil {
			return err
		}
		if _, err := toml.Decode(described.Scenario, &base); err != nil {
			return fmt.Errorf("decoding %s: %w", d.Base, err)
		}
	}
	base = merge(base, d.Scenario)
	for _, cases := range d.combinations(quick) {
		v := &variant{Label: strings.Join(cases, ", "), Cases: cases, Real: d.isReal(cases)}
		name := slug(r.Name + " " + v.Label)
		for slices.Contains(o.Scenarios, filepath.Join(folder, name+".toml")) { // labels may differ only in punctuation
			name += fmt.Sprint("-", len(o.Scenarios)+1)
		}
		v.Scenario = filepath.Join(folder, name+".toml")
		text, err := d.variantText(merge(base, table{"name": name, "doc": d.Name + ": " + v.Label}), cases)
		if err != nil {
			return &run.UsageError{What: err.Error()}
		}
		if err := writeFile(v.Scenario, text); err != nil {
			return err
		}
		s, err := c.describe(run.Request{Scenario: v.Scenario, Seed: o.First})
		if err != nil {
			return fmt.Errorf("variant %q: %w", v.Label, err)
		}
		if err := s.checkWindow(o.Measure); err != nil {
			return &run.UsageError{What: fmt.Sprintf("variant %q: %v", v.Label, err)}
		}
		r.Variants, o.Scenarios = append(r.Variants, v), append(o.Scenarios, v.Scenario)
	}
	return nil
}

// variantText returns the scenario with the given label of each axis applied, as TOML.
func (d *definition) variantText(scenario table, cases []string) ([]byte, error) {
	for i, a := range d.Axes {
		at := slices.Index(a.Labels, cases[i])
		if len(a.Cases) > 0 {
			scenario = merge(scenario, a.Cases[at].Set)
			continue
		}
		key, err := parseKey(a.Key)
		if err == nil {
			scenario, err = withKey(scenario, key, a.Values[at])
		}
		if err != nil {
			return nil, err
		}
	}
	return encode(scenario)
}

func encode(scenario table) ([]byte, error) {
	var text bytes.Buffer
	e := toml.NewEncoder(&text)
	e.Indent = ""
	err := e.Encode(scenario)
	return text.Bytes(), err
}

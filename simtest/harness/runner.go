package harness

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// Library finds scenarios and the systems that they test.
type Library interface {
	// Scenarios and Catalog are those of run.Runner.
	Scenarios() []string
	Catalog() []run.Section
	// Load returns a valid scenario, which the caller may change, by its name or its file. An error
	// is a mistake in the user's input.
	Load(nameOrFile string) (*spec.Scenario, System, error)
}

// Preparer is a run.Runner whose runs can be executed on the harness directly.
type Preparer interface {
	// Prepare returns the request's run, ready to be executed, and its system. The error is a
	// *run.UsageError.
	Prepare(q run.Request) (*Setup, System, error)
}

// Runner is the run.Runner of the scenarios in a library.
type Runner struct{ Library }

var (
	_ run.Runner      = Runner{}
	_ run.InputLister = Runner{}
	_ Preparer        = Runner{}
	_ run.Describer   = Runner{}
)

// Recorded implements run.Runner. A scenario that does not load is named after its file; Check
// reports the error.
func (r Runner) Recorded(scenario string) (name string, seed uint64) {
	if s, _, err := r.Load(scenario); err == nil {
		return s.Name, s.Seed
	}
	return run.Stem(scenario), 0
}

// Check implements run.Runner.
func (r Runner) Check(q run.Request) error {
	_, _, err := r.Prepare(q)
	return err
}

// Inputs implements run.InputLister.
func (r Runner) Inputs(q run.Request) ([]string, error) {
	setup, _, err := r.Prepare(q)
	if err != nil {
		return nil, err
	}
	var files []string
	if isFile(q.Scenario) && !slices.Contains(r.Scenarios(), q.Scenario) {
		files = append(files, q.Scenario)
	}
	if q.Plan != "" {
		files = append(files, q.Plan)
	}
	return append(files, setup.Inputs...), nil
}

// Describe implements run.Describer.
func (r Runner) Describe(q run.Request) (run.Description, error) {
	dropsChoices := !q.Varies()
	q.AsWritten = true
	setup, _, err := r.Prepare(q)
	if err != nil {
		return run.Description{}, err
	}
	file, _, err := r.Load(q.Scenario)
	if err != nil {
		return run.Description{}, err
	}
	if names := file.ChoiceNames(); dropsChoices && len(names) > 0 {
		setup.Scenario.Warn("not tested: the options of %s in [vary.choices], since this command runs the scenario as written", strings.Join(names, ", "))
	}
	commit := setup.guestCommit()
	return run.Description{Commit: commit.Hash, Modified: commit.Modified, Scenario: setup.Scenario.String(), Pinned: setup.Pinned().String(), Varies: file.String() != file.AsWritten().String(),
		Warnings: setup.warnings(), UnusedKeys: setup.Scenario.Warnings, GuestBuild: setup.guestBuild(), Known: setup.Known(q)}, nil
}

// Run implements run.Runner.
func (r Runner) Run(q run.Request) (*run.Result, error) {
	setup, _, err := r.Prepare(q)
	if err != nil {
		return nil, err
	}
	start := time.Now() //determinism:ok wall time is only reported
	o, err := Execute(setup, OptionsOf(q))
	if err != nil {
		return nil, err
	}
	return Conclude(q, o, time.Since(start)), nil //determinism:ok wall time is only reported
}

// OptionsOf returns the options that a request asks for.
func OptionsOf(q run.Request) Options {
	opt := Options{Until: sim.Time(q.Until), Watchdog: q.Watchdog, Inspect: q.Inspect, Stacks: q.Stacks, BreakAt: q.Break, Measure: q.Measure, Features: q.Features}
	opt.Copy, opt.CopyTo, opt.Spans = q.Copy, q.Out, q.Spans
	if q.Fork != nil {
		opt.ForkAt, opt.ForkSeed = q.Fork.Event, q.Fork.Seed
	}
	if q.Record != nil {
		opt.Record, opt.RecordFrom, opt.RecordTo = true, q.Record.From, q.Record.To
	}
	if q.Log != nil {
		opt.OnLog = func(at sim.Time, who, line string) { fmt.Fprintf(q.Log, "%s %s: %s\n", at, who, line) }
	}
	return opt
}

// Prepare loads the request's scenario, applies -duration and -plan to it, and makes the draws of
// the seed. It moves the file's origin into the setup, and records the original test. The
// error is a *run.UsageError.
func (r Runner) Prepare(q run.Request) (*Setup, System, error) {
	s, system, notes, err := r.Requested(q)
	if err != nil {
		return nil, nil, UsageError(err)
	}
	origin := s.Origin
	s.Origin = nil // it describes the file, and no run that is derived from it
	requested := s.Clone()
	setup, err := PrepareLineage(system, s, q)
	if err == nil {
		err = setup.checkRequired()
	}
	if err == nil && q.Real && !setup.Real {
		err = &run.UsageError{What: "-real is for scenarios of the database", Remedy: "drop -real"}
	}
	if err == nil && q.From != "" && !setup.TwoBuilds {
		err = &run.UsageError{What: "-from is for scenarios of the database, and for files with [program]", Remedy: "drop it"}
	}
	if err != nil {
		return nil, nil, UsageError(locate(err, q))
	}
	setup.Notes = append(notes, setup.Notes...)
	setup.origin = origin
	setup.isEdited = q.Duration > 0 || q.Plan != ""
	setup.Requested = requested
	setup.Original = r.originalOf(q, requested, origin)
	setup.Scripts = setup.scriptsFolder(q.Scenario)
	if s.Seed == q.Seed && q.Lineage == nil && (origin != nil || len(s.Clocks.Offsets) > 0) {
		setup.storedFile = q.Scenario
	}
	if q.Sample {
		setup.conditional = setup.conditions(s)
	}
	return setup, system, nil
}

// Requested returns the request's scenario with its flags applied, before the draws of the seed.
func (r Runner) Requested(q run.Request) (s *spec.Scenario, system System, notes []string, err error) {
	if s, system, err = r.Load(q.Scenario); err != nil {
		return nil, nil, nil, err
	}
	if !q.Varies() {
		s = s.AsWritten()
	}
	s.Waive = s.Waive.With(q.Waive)
	notes, err = applyFlags(s, system, q)
	return s, system, notes, err
}

// applyFlags applies -duration and -plan, and returns notes on what they changed besides. Written
// faults that -plan drops get a warning, since comparisons show no notes.
func applyFlags(s *spec.Scenario, system System, q run.Request) (notes []string, err error) {
	if q.Duration == 0 && q.Plan == "" {
		return nil, nil
	}
	if err := checkChoicesKeepFlags(s, q); err != nil {
		return nil, err
	}
	original, expected := s.Clone(), s.Faults.Expect
	if q.Plan != "" {
		s.Faults.Plan = nil // it is about to be replaced, so it must not affect the window
	}
	if q.Duration > 0 && s.SetDuration(q.Duration) {
		notes = append(notes, fmt.Sprintf("the start times of the scenario's faults were scaled to fit -duration %v", q.Duration))
	}
	if q.Plan != "" {
		text, err := spec.ReadPlan(q.Plan)
		if err != nil {
			return nil, &run.UsageError{What: err.Error(), Remedy: "each run writes its plan.txt into its folder below simulate-out"}
		}
		end := s.Faults.To
		adoptSeedsPlan(s, original, system, q, text)
		if err := s.SetPlan(text); err != nil {
			return nil, spec.InFile(q.Plan, err)
		}
		if n := countMissing(original.Plan(), s.Plan()); n > 0 {
			s.Warn("-plan replaces the scenario's plan, and leaves out %d of its written faults", n)
		}
		if s.Faults.To > end {
			notes = append(notes, fmt.Sprintf("the fault window was extended to T+%s to cover the plan", s.Faults.To))
		}
	}
	if s.Faults.Expect != expected {
		notes = append(notes, fmt.Sprintf("expect = %q does not apply to the changed plan", expected))
	}
	if _, err := s.Validate(); err != nil {
		return nil, fmt.Errorf("%s with -duration or -plan: %w", q.Scenario, err)
	}
	return notes, nil
}

// checkChoicesKeepFlags returns an error if an option of [vary.choices] would undo -duration or -plan.
// A seed draws its options after the flags are applied.
func checkChoicesKeepFlags(s *spec.Scenario, q run.Request) error {
	for _, flag := range []struct {
		name  string
		given bool
		keys  string // that the flag sets
	}{
		{"-duration", q.Duration > 0, "duration faults.from faults.to faults.plan"},
		{"-plan", q.Plan != "", "duration faults.to faults.plan faults.families faults.races faults.storm"},
	} {
		for key := range strings.FieldsSeq(flag.keys) {
			if choice := s.ChoiceOf(strings.Split(key, ".")...); choice != "" && flag.given {
				return &run.UsageError{What: fmt.Sprintf("the choice %s of [vary.choices] would replace %s in some seeds, since it sets %s", choice, flag.name, key),
					Remedy: "add -as-written, or use the scenario.toml in the folder of a run, which has that run's options"}
			}
		}
	}
	return nil
}

// countMissing returns the number of written faults of the original plan that its replacement lacks.
func countMissing(original, replacement *nemesis.Plan) (n int) {
	for _, f := range original.Faults {
		hasWildcards := (&nemesis.Plan{Faults: []nemesis.Fault{f}}).HasWildcards()
		matches := func(other nemesis.Fault) bool {
			if hasWildcards { // a stored plan names the probes that they chose
				return other.Kind == f.Kind && (other.At.Probe == "") == (f.At.Probe == "")
			}
			return other.String() == f.String()
		}
		if !f.Drawn && !slices.ContainsFunc(replacement.Faults, matches) {
			n++
		}
	}
	return n
}

// adoptSeedsPlan sets the plan of s to that of the request's run without -plan, so that the replay of a
// plan.txt cuts the same faults short. If text has faults that the seed drew, it copies all draws of that
// run, since those faults need its window, nodes and ranges.
func adoptSeedsPlan(s, original *spec.Scenario, system System, q run.Request, text string) {
	if q.Duration > 0 {
		original.SetDuration(q.Duration)
	}
	s.Faults.Plan = original.Faults.Plan
	if len(original.Faults.Families) == 0 {
		return
	}
	q.Plan, q.Real = "", false
	setup, err := system.Prepare(original, q)
	if err != nil { // if it matters with -plan, the run reports it
		return
	}
	s.Faults.Plan = spec.PlanLines(setup.Plan)
	isInText := func(f nemesis.Fault) bool { return f.Drawn && strings.Contains(text, f.String()) }
	if slices.ContainsFunc(setup.Plan.Faults, isInText) {
		*s = *setup.Pinned()
		s.Seed = original.Seed
	}
}

// locate adds the file and the line to an error about the name of a knob or a probe.
func locate(err error, q run.Request) error {
	if key := (*spec.KeyError)(nil); errors.As(err, &key) {
		text, _ := nemesis.ReadText(q.Scenario) // it may be a name and not a file
		return &spec.Error{File: q.Scenario, Line: key.Line(text), Err: err}
	}
	var wrong *spec.NameError
	if !errors.As(err, &wrong) {
		return err
	}
	for _, file := range []string{q.Plan, q.Scenario} {
		text, _ := nemesis.ReadText(file) // it may be a name and not a file
		for i, line := range strings.Split(text, "\n") {
			// In a scenario a fault is a string, and its quotes are escaped.
			if strings.Contains(strings.ReplaceAll(line, `\"`, `"`), strconv.Quote(wrong.Name)) {
				return &spec.Error{File: file, Line: i + 1, Err: err}
			}
		}
	}
	return &spec.Error{File: q.Scenario, Err: err}
}

// UsageError converts a mistake in the user's input to a *run.UsageError, with its file and line.
func UsageError(err error) error {
	var usage *run.UsageError
	var at *spec.Error
	switch {
	case errors.As(err, &usage):
		return usage
	case errors.As(err, &at):
		return &run.UsageError{File: at.File, Line: at.Line, What: at.Err.Error()}
	case errors.Is(err, os.ErrNotExist):
		return &run.UsageError{What: err.Error(), Remedy: "-list shows the scenarios that need no file"}
	}
	return &run.UsageError{What: err.Error()}
}

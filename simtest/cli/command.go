package cli

import (
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"

	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/internal/explain"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
	"simulacrum/simtest/sweep"
)

// Runs makes one run, a sweep of many, or a failing run smaller, as the flags say.
type Runs struct {
	Console *output.Console
	Runner  run.Runner
	Build   func() (string, error)             // hash of the binary
	Help    func(c *output.Console) (exit int) // prints what the command takes
}

// Main follows the arguments and returns the exit code.
func (s *Runs) Main(args []string) int {
	o, err := flags.Parse(args)
	if errors.Is(err, flag.ErrHelp) {
		return s.Help(s.Console)
	}
	if err != nil {
		return s.Console.Done(err)
	}
	return s.Console.End(s.follow(o))
}

// follow does what the flags ask for, and warns of those without an effect.
func (s *Runs) follow(o *flags.Options) (int, error) {
	s.Console.Warn(o.Warnings...)
	if o.List {
		sections, err := sectionsAbout(s.Runner.Catalog(), o.Topic)
		if err != nil {
			return 0, err
		}
		return run.NoVerdict().Exit(), s.Console.Catalog(sections, o.JSON)
	}
	o.Program = s.Console.Name()
	s.Console.Details = o.Details
	if err := o.Resolve(s.Runner); err != nil {
		return 0, err
	}
	if o.AsWritten && !s.anyVaries(o) {
		s.Console.Warn("-as-written has no effect without [vary]")
	}
	switch {
	case o.Sweep:
		build, err := s.Build()
		if err != nil {
			return 0, err
		}
		if o.Shrink {
			return sweep.Shrink(s.Console, s.Runner, o, build)
		}
		return sweep.Run(s.Console, s.Runner, o, build)
	case o.Explain:
		return explain.Run(s.Console, s.Runner, o)
	case o.Shrink:
		return shrink.Run(s.Console, s.Runner, o)
	}
	return s.single(o)
}

// anyVaries reports whether one of the scenarios may have a [vary].
func (s *Runs) anyVaries(o *flags.Options) bool {
	return slices.ContainsFunc(o.Scenarios, func(scenario string) bool {
		d, err := run.Describe(s.Runner, run.Request{Scenario: scenario, Seed: o.First})
		return err != nil || d.Varies
	})
}

// sectionsAbout returns the sections of a catalog whose titles contain the topic.
func sectionsAbout(catalog []run.Section, topic string) (sections []run.Section, err error) {
	var titles []string
	for _, s := range catalog {
		if titles = append(titles, s.Title); strings.Contains(strings.ToLower(s.Title), strings.ToLower(topic)) {
			sections = append(sections, s)
		}
	}
	if len(sections) == 0 && topic != "" {
		return nil, &run.UsageError{What: fmt.Sprintf("-list has no topic %q", topic), Remedy: "use a word of one of these: " + strings.Join(titles, ", ")}
	}
	return sections, nil
}

// single makes one run and reports it in full.
func (s *Runs) single(o *flags.Options) (int, error) {
	if o.Break > 0 {
		if err := requireDebugger(); err != nil {
			return 0, err
		}
	}
	q := o.OneRun(s.Runner)
	if err := run.CheckFolder(q.Out); err != nil {
		return 0, err
	}
	q.Sample = true
	if o.Verbose {
		q.Log, q.Record = s.Console.Err, &run.Window{} // the whole trace
	} else if q.Why > 0 {
		q.Record = &run.Window{To: q.Why + 1}
	}
	r, err := run.Once(s.Runner, q, o.Twice)
	if err != nil {
		return 0, err
	}
	return s.Console.Tell(q, r, o.Twice, o.JSON)
}

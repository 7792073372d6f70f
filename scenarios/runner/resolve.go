package runner

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"simulacrum/db/server"
	"simulacrum/nemesis"
	"simulacrum/scenarios"
	"simulacrum/simtest/run"
)

// Resolve is the scenario of a request, with every draw made. What is wrong with
// scenario or plan is a *usageError.
func Resolve(q run.Request) (*scenarios.Resolved, error) {
	s, err := scenarios.Load(q.Scenario)
	if err != nil {
		u := &run.UsageError{What: err.Error()}
		if errors.Is(err, os.ErrNotExist) {
			u.Remedy = "simulate -list names the scenarios that need no file"
		}
		return nil, u
	}
	if q.Duration > 0 {
		shorten(s, q.Duration)
	}
	if q.Plan != "" {
		if err := replay(s, q.Plan); err != nil {
			return nil, err
		}
	}
	if q.Duration > 0 || q.Plan != "" {
		whole := s
		if s, err = scenarios.Parse(whole.String()); err != nil { // the rules of files hold for flags
			if q.Plan != "" {
				if u := misfit(whole, q.Plan); u != nil {
					return nil, u
				}
			}
			_, what, _ := strings.Cut(err.Error(), ": ") // its line is not in any file
			return nil, &run.UsageError{What: fmt.Sprintf("%s with -duration or -plan: %s", q.Scenario, what)}
		}
	}
	r, err := s.Resolve(q.Seed, server.Knobs(), server.Probes())
	if err != nil {
		u := &run.UsageError{File: q.Scenario, What: err.Error()}
		var wrong *scenarios.NameError
		for _, file := range []string{q.Plan, q.Scenario} {
			if errors.As(err, &wrong) && u.Line == 0 {
				u.File, u.Line = file, lineWith(file, fmt.Sprintf("%q", wrong.Name))
			}
		}
		return nil, u
	}
	return r, nil
}

// lineWith is the number of the first line of a file that holds the text, or 0. In a
// scenario a fault is a string, and quotes in it have a backslash before them.
func lineWith(file, text string) int {
	content, err := scenarios.ReadText(file)
	if err != nil {
		return 0
	}
	for i, l := range strings.Split(content, "\n") {
		if strings.Contains(strings.ReplaceAll(l, `\"`, `"`), text) {
			return i + 1
		}
	}
	return 0
}

// misfit finds the line of a plan's file that does not fit its scenario, nil if
// all do: each is tried alone.
func misfit(s *scenarios.Scenario, file string) *run.UsageError {
	text, err := scenarios.ReadText(file)
	if err != nil {
		return nil
	}
	alone := *s
	for i, line := range strings.Split(text, "\n") {
		p, err := nemesis.ParsePlan(line)
		if err != nil || len(p.Faults) == 0 {
			continue
		}
		alone.Faults.Plan = []string{p.Faults[0].String()}
		if _, err := scenarios.Parse(alone.String()); err != nil {
			_, what, _ := strings.Cut(err.Error(), ": ")
			return &run.UsageError{File: file, Line: i + 1, What: what}
		}
	}
	return nil
}

// shorten gives the scenario another duration. The fault window keeps its place in
// proportion.
func shorten(s *scenarios.Scenario, d time.Duration) {
	scale := func(t scenarios.Duration) scenarios.Duration {
		ratio := float64(d) / float64(s.Duration)
		return scenarios.Duration(time.Duration(float64(t) * ratio).Round(time.Millisecond))
	}
	s.Faults.From, s.Faults.To = scale(s.Faults.From), scale(s.Faults.To)
	s.Duration = scenarios.Duration(d)
}

// replay has the scenario do exactly the faults of a recorded plan.
func replay(s *scenarios.Scenario, file string) error {
	text, err := scenarios.ReadText(file)
	if err != nil {
		return &run.UsageError{What: err.Error(), Remedy: "a run writes its plan into its folder below simulate-out"}
	}
	plan, err := nemesis.ParsePlan(strings.ReplaceAll(text, "\u00a0", " ")) // from a web page
	var at *nemesis.LineError
	switch {
	case errors.As(err, &at):
		return &run.UsageError{File: file, Line: at.Line, What: at.Err.Error()}
	case err != nil:
		return &run.UsageError{File: file, What: err.Error()}
	}
	s.Faults.Families, s.Faults.Plan = []string{}, []string{}
	for _, f := range plan.Faults {
		s.Faults.Plan = append(s.Faults.Plan, f.String())
	}
	return nil
}

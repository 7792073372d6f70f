package sweep

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// maxExplainedNames limits the consequences that are printed for a finding.
const maxExplainedNames = 3

// printFindings prints each group of failures once, with its count, its smallest run and its other names.
func (s *sweeping) printFindings(w io.Writer, sum *summary) {
	findings := slices.DeleteFunc(sum.findings(), func(f *finding) bool { return f.isTriaged })
	for i, f := range findings[:min(len(findings), maxPageGroups)] {
		example := *sum.resultOf(f.Smallest)
		example.Exit = f.Exit
		outcome := s.console.Paint(f.Exit, f.Outcome)
		if f.Known {
			outcome = "known " + f.Outcome
		}
		fmt.Fprintf(w, "\n%s, seed %d: %s\n", f.Smallest.Scenario, f.Smallest.Seed, outcome)
		if f.group.Name != "" {
			fmt.Fprintf(w, "  finding: %s\n", cmp.Or(f.Headline, f.Name))
		}
		if f.Headline != "" && f.Headline != f.Name {
			fmt.Fprintf(w, "  its name for -known: %s\n", run.Quote(f.Name))
		}
		fmt.Fprintf(w, "  in %d of %s%s\n", f.Failed, checker.Plural(f.Runs, "run"), f.seeds())
		if split := f.Split(); split != "" {
			fmt.Fprintf(w, "  %s\n", split)
		}
		if !f.Known {
			s.printExample(w, f, &example, i < maxExplained)
		}
		fmt.Fprintf(w, "  %s\n", s.reproduce(&example))
		for _, j := range f.joined {
			fmt.Fprintf(w, "  also as: %s\n    in %d of %s%s\n    %s\n", j.Name, j.Failed, checker.Plural(j.Runs, "run"), j.seeds(), s.commandOfFinding(sum, j))
		}
	}
	if more := len(findings) - maxPageGroups; more > 0 {
		fmt.Fprintf(w, "\n... and %d more: -json lists them\n", more)
	}
}

// printExample prints what a finding's smallest run has shown.
func (s *sweeping) printExample(w io.Writer, f *finding, example *run.Result, explained bool) {
	if _, all := reasons(example); f.group.Name == "" && all != "" {
		fmt.Fprintln(w, output.Indent(all))
	} else if check, message, _ := strings.Cut(f.Reason, ": "); f.group.Name != "" {
		if !strings.HasSuffix(f.Headline, message) {
			fmt.Fprintf(w, "  %s: %s: %s\n", check, run.WordViolation, message)
		}
	} else {
		fmt.Fprintln(w, output.Indent(f.Reason))
	}
	names := f.group.Consequences
	for _, name := range names[:min(len(names), maxExplainedNames)] {
		if s.known(f.Smallest.Scenario).Has(name) {
			name += " (known)"
		}
		fmt.Fprintf(w, "  it can explain: %s\n", name)
	}
	if more := len(names) - maxExplainedNames; more > 0 {
		fmt.Fprintf(w, "  ... and %d more, which -json lists\n", more)
	}
	if text := s.explanation(example); text != "" && explained {
		fmt.Fprintf(w, "\n%s\n", output.Indent(text))
	}
}

// seeds returns the first seeds of a finding for display, or its scenarios if it has several.
func (f *finding) seeds() string {
	if len(f.Scenarios) > 1 {
		return ", of " + strings.Join(f.Scenarios, ", ")
	}
	if f.Failed == 1 {
		return ""
	}
	text := ": seeds " + strings.ReplaceAll(strings.Trim(fmt.Sprint(f.group.Seeds), "[]"), " ", ",")
	if f.Failed > len(f.group.Seeds) {
		text += ",..."
	}
	return text
}

// printClassified prints the first failure of each group that a LiveRunner has classified.
func (s *sweeping) printClassified(w io.Writer, sum *summary) {
	groups := triageGroups(sum.failures)
	for i, g := range groups[:min(len(groups), maxFailures)] {
		r := g.Runs[0]
		fmt.Fprintf(w, "\n%s, seed %d: %s\n", r.Scenario, r.Seed, s.console.Paint(r.Exit, outcomeOf(r)))
		if _, all := reasons(r); all != "" {
			fmt.Fprintln(w, output.Indent(all))
		}
		isNoise := g.Class == run.ClassError
		if text := s.explanation(r); text != "" && i < maxExplained && (i == 0 || !isNoise) {
			fmt.Fprintf(w, "\n%s\n", output.Indent(text))
		}
		fmt.Fprintf(w, "  %s\n", s.reproduce(r))
	}
	if more := len(groups) - maxFailures; more > 0 {
		fmt.Fprintf(w, "\n... and %d more: see sweep-*.jsonl in %s\n", more, s.opts.Out)
	}
}

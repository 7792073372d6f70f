package main

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
)

// bug is a row of the list. Its versions are as written there, and fixed may be "open".
type bug struct{ system, issue, buggy, fixed string }

func readList(file string) (bugs []bug, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var columns []int
	for i, line := range strings.Split(string(text), "\n") {
		fields := strings.Split(strings.TrimSuffix(line, "\r"), "\t")
		switch {
		case strings.TrimSpace(line) == "" || line[0] == '#':
		case columns == nil:
			for _, name := range []string{"system", "issue", "buggy", "fixed"} {
				columns = append(columns, slices.Index(fields, name))
			}
			if slices.Contains(columns, -1) {
				return nil, fmt.Errorf("%s:%d: start with the column names system, issue, buggy and fixed, separated by tabs", file, i+1)
			}
		case len(fields) <= slices.Max(columns):
			return nil, fmt.Errorf("%s:%d: too few columns; separate them by tabs", file, i+1)
		default:
			bugs = append(bugs, bug{fields[columns[0]], fields[columns[1]], fields[columns[2]], fields[columns[3]]})
		}
	}
	if len(bugs) == 0 {
		return nil, fmt.Errorf("%s lists no bug", file)
	}
	return bugs, nil
}

// selectBugs returns the bugs whose system or issue is in a comma-separated list, or all if it is empty.
func selectBugs(bugs []bug, only string) ([]bug, error) {
	if only == "" {
		return bugs, nil
	}
	names := strings.Split(only, ",")
	for _, name := range names {
		if !slices.ContainsFunc(bugs, func(b bug) bool { return b.system == name || b.issue == name }) {
			return nil, fmt.Errorf("-only: the list has no system or issue %q", name)
		}
	}
	return slices.DeleteFunc(bugs, func(b bug) bool { return !slices.Contains(names, b.system) && !slices.Contains(names, b.issue) }), nil
}

// system is a table of systems.toml.
type system struct {
	Scenario string
	Bugs     map[string]*evidence // by issue

	module, newest string // from the scenario
}

// evidence distinguishes the failures that one bug causes from all others.
type evidence struct {
	// Report must all match the failure's report (see describe), and Unless must not.
	Report []*regexp.Regexp
	Unless *regexp.Regexp
	// Log must match the output of some machine, and UnlessLog that of none. They cost a replay.
	Log       *regexp.Regexp
	UnlessLog *regexp.Regexp `toml:"unless-log"`
	// Sequence, if not nil, must occur in that output.
	Sequence *sequence
}

func (e *evidence) matchesReport(report string) bool {
	missing := slices.ContainsFunc(e.Report, func(r *regexp.Regexp) bool { return !r.MatchString(report) })
	return !missing && (e.Unless == nil || !e.Unless.MatchString(report))
}

// matchesLogs reports whether the output of a run, by machine, has the evidence.
func (e *evidence) matchesLogs(output map[string]string) bool {
	logs := slices.Collect(maps.Values(output))
	present := e.Log == nil || slices.ContainsFunc(logs, e.Log.MatchString)
	excluded := e.UnlessLog != nil && slices.ContainsFunc(logs, e.UnlessLog.MatchString)
	return present && !excluded && (e.Sequence == nil || e.Sequence.occursIn(output))
}

func readSystems(file string) (systems map[string]*system, err error) {
	meta, err := toml.DecodeFile(file, &systems)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if unknown := meta.Undecoded(); len(unknown) > 0 {
		return nil, fmt.Errorf("%s: unknown key %s; use scenario, and report, unless, log, unless-log and sequence below bugs", file, unknown[0])
	}
	for name, s := range systems {
		var scenario struct {
			Program struct{ Package, Library string }
		}
		if _, err := toml.DecodeFile(s.Scenario, &scenario); err != nil {
			return nil, fmt.Errorf("%s: the scenario of %s: %w", file, name, err)
		}
		s.module, s.newest, _ = strings.Cut(cmp.Or(scenario.Program.Library, scenario.Program.Package), "@")
		if s.newest == "" {
			return nil, fmt.Errorf("%s: give package or library in [program] a version", s.Scenario)
		}
		for issue, e := range s.Bugs {
			if len(e.Report) == 0 {
				return nil, fmt.Errorf("%s: every failure would count for %s %s; set report", file, name, issue)
			}
			if q := e.Sequence; q != nil && (len(q.Lines) < 2 || q.Within <= 0) {
				return nil, fmt.Errorf("%s: the sequence of %s %s is incomplete; set within, and at least two lines", file, name, issue)
			}
		}
	}
	return systems, nil
}

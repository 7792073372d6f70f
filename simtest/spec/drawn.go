package spec

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
)

// isUnmarkedRun reports whether a file is a run that an earlier release stored. Such a file has a seed,
// draws nothing, and still lists every key that steers the draws.
func isUnmarkedRun(seed uint64, f *Faults, given Given) bool {
	missing := func(key string) bool { return !given("faults", key) }
	return seed != 0 && !f.MarksDrawn && len(f.Families) == 0 &&
		!slices.ContainsFunc([]string{"families", "strength", "max-down", "max-active", "min-available", "beyond-max-offset", "probes"}, missing)
}

// recognizeStoredRun marks the faults of a run that an earlier release stored as drawn, since that
// release treated all faults so.
func (s *Scenario) recognizeStoredRun(given Given) {
	f := &s.Faults
	if !isUnmarkedRun(s.Seed, f, given) {
		f.MarksDrawn = f.MarksDrawn || s.Seed != 0 // String lists every key, and must not look like such a run
		return
	}
	f.Plan = markDrawn(f.Plan)
	if f.Original != nil {
		f.Original = new(markDrawn(*f.Original))
	}
}

// markDrawn returns the lines with a mark on those that a seed can have drawn. A line that is not
// spelled as plans are printed was added by a user.
func markDrawn(lines []string) []string {
	lines = slices.Clone(lines)
	for i, line := range lines {
		if f, err := nemesis.Parse(line); err == nil && f.CanBeDrawn() && f.String() == line {
			f.Drawn = true
			lines[i] = f.String()
		}
	}
	return lines
}

// ReadPlan returns the text of a plan file. If an earlier release stored it beside its scenario.toml,
// the faults get the marks that they have in that scenario.
func ReadPlan(file string) (string, error) {
	text, err := nemesis.ReadText(file)
	if err != nil {
		return "", err
	}
	stored := unmarkedRunPlan(filepath.Join(filepath.Dir(file), "scenario.toml"))
	lines, marked := strings.Split(text, "\n"), markDrawn(stored)
	for i, line := range lines {
		if at := slices.Index(stored, line); at >= 0 {
			lines[i] = marked[at]
		}
	}
	return strings.Join(lines, "\n"), nil
}

// unmarkedRunPlan returns the plan of a file if it is a run that an earlier release stored, or nil.
func unmarkedRunPlan(file string) []string {
	text, err := nemesis.ReadText(file)
	if err != nil || checkNesting(text) != nil {
		return nil
	}
	var stored struct {
		Seed   uint64
		Faults Faults
	}
	meta, err := toml.Decode(text, &stored)
	if err != nil || !isUnmarkedRun(stored.Seed, &stored.Faults, meta.IsDefined) {
		return nil
	}
	return stored.Faults.Plan
}

// hasMarks reports whether the text of a plan marks some fault as drawn.
func hasMarks(text string) bool {
	p, err := nemesis.ParsePlan(text)
	return err == nil && slices.ContainsFunc(p.Faults, func(f nemesis.Fault) bool { return f.Drawn })
}

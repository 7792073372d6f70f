package sweep

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"simulacrum/sim/env"
	"simulacrum/simtest/internal/analysis"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// The files of the analysis.
const (
	pageName     = "index.html"
	markdownName = "summary.md"
)

// pageFile returns the path of the sweep's analysis, or "" for a shard, which sees only some results.
func (s *sweeping) pageFile() string {
	if s.trials.sharded {
		return ""
	}
	return filepath.Join(s.opts.Out, pageName)
}

// writePage writes both forms of the analysis, unless the sweep is a shard.
func (s *sweeping) writePage(sum *summary) error {
	if s.pageFile() == "" {
		return nil
	}
	mode := os.FileMode(0o666)
	if _, live := s.runner.(LiveRunner); live && len(sum.failures) > 0 {
		mode = 0o600 // like its reports, the page quotes an application's statements with their values
	}
	return writeDocument(s.opts.Out, s.document(sum), mode)
}

// writeDocument replaces the files atomically, since sweeps may share a folder.
func writeDocument(dir string, d *analysis.Document, mode os.FileMode) error {
	page, err := d.HTML()
	if err == nil {
		err = cmp.Or(replaceFile(filepath.Join(dir, pageName), page, mode), replaceFile(filepath.Join(dir, markdownName), []byte(d.Markdown()), mode))
	}
	if err != nil {
		return fmt.Errorf("writing the analysis: %w", err)
	}
	return nil
}

// document returns the analysis of a judged summary, which it makes only once.
func (s *sweeping) document(sum *summary) *analysis.Document {
	if sum.document != nil {
		return sum.document
	}
	_, live := s.runner.(LiveRunner)
	c := sum.campaign()
	c.Command, c.Build, c.Traces = s.command(), s.currentBuild().String(), sum.Traces
	c.Real = s.opts.Real || slices.ContainsFunc(sum.runs, func(r *run.Result) bool { return r.Trace == run.NoTrace })
	c.Live, c.Guided = live, live || s.search != nil
	c.Date, c.Commentary = s.console.Now().UTC().Format(time.DateOnly), s.commentary
	c.Notes = s.notes(sum)
	c.Findings = s.findings(sum)
	for _, f := range c.Findings {
		if f.Known { // it fails no sweep, but the analysis must not begin with "ok"
			c.Exit = run.Gravest(c.Exit, f.Exit)
		}
	}
	c.Unreached = unreachedSections(s.coverageCatalog(sum), sum)
	c.Locate = func(r analysis.Run) analysis.Location {
		// Other runs have reports only if the sweep was not divided, so nothing links to those.
		if i := slices.IndexFunc(c.Findings, func(f analysis.Finding) bool { return f.Smallest == r && !f.Shrunk }); i >= 0 {
			return c.Findings[i].Location
		}
		return analysis.Location{Command: s.commandOf(sum.resultOf(r))}
	}
	for i := range c.Scenarios {
		c.Scenarios[i].GuestBuild = s.describe(c.Scenarios[i].Name).GuestBuild
		c.Scenarios[i].Commit = s.commitOf(&c.Scenarios[i])
	}
	groups := triageGroups(sum.runs)
	for _, g := range groups[:min(len(groups), maxPageGroups)] {
		c.Triage = append(c.Triage, analysis.TriageGroup{Class: g.Title(), Seeds: g.Seeds(), Failure: g.Group, Runs: len(g.Runs)})
	}
	sum.document = analysis.New(c)
	return sum.document
}

// currentBuild returns the build that has made the sweep's runs.
func (s *sweeping) currentBuild() *spec.Build {
	_, live := s.runner.(LiveRunner) // its results are never reused, so its name for the build is arbitrary
	if build := run.CurrentBuild(""); live || build.Executable == s.build {
		return &build
	}
	return &spec.Build{Executable: s.build} // the caller names its builds in another way
}

// campaign returns the part of the analysis's input that depends on the results alone.
func (sum *summary) campaign() analysis.Campaign {
	c := analysis.Campaign{Exit: sum.Exit, NotRun: sum.NotRun}
	for _, t := range sum.Scenarios {
		c.Scenarios = append(c.Scenarios, analysis.Scenario{
			Name: t.Scenario, Runs: t.Runs, Passed: t.Outcomes[run.Outcomes[run.ExitOK]], Simulated: time.Duration(t.Virtual),
			Warnings: slices.Concat(t.Obligations.Warnings(), t.Caveats, t.Remarks), Evidence: t.Evidence,
		})
	}
	faults := sum.faultTotals().Faults
	for _, kind := range slices.Sorted(maps.Keys(faults)) {
		c.Faults = append(c.Faults, analysis.FaultKind{Kind: kind, Planned: faults[kind].Planned, Effective: faults[kind].Effective})
	}
	return c
}

// notes returns what concerns the sweep as a whole, and no single run.
func (s *sweeping) notes(sum *summary) (notes []string) {
	if s.trials.sharded {
		notes = append(notes, "This is one shard. The command without -shard gives the verdict.")
	}
	groups := triageGroups(sum.runs)
	if len(groups) > 0 {
		notes = append(notes, "By class: "+triageTotals(groups)+".")
	}
	if more := len(groups) - maxPageGroups; more > 0 {
		notes = append(notes, fmt.Sprintf("The table of classes omits %d groups; -json lists them.", more))
	}
	for _, difference := range slices.Sorted(slices.Values(sum.Differing)) {
		notes = append(notes, "Not deterministic: "+difference+".")
	}
	for _, t := range sum.Scenarios {
		if len(t.Missing) > 0 {
			notes = append(notes, fmt.Sprintf("%s requires events that none of its runs had, so the sweep is at best vacuous: %s.", t.Scenario, strings.Join(t.Missing, ", ")))
		}
	}
	for _, sentence := range sum.absentKnown() {
		notes = append(notes, "T"+sentence[1:]+".")
	}
	for _, ob := range s.missingRuns(sum) {
		notes = append(notes, "Not tested: "+ob.String()+".")
	}
	return notes
}

// resultOf returns the result of a run. If a block did not keep it, only its name is known.
func (sum *summary) resultOf(name analysis.Run) *run.Result {
	for _, results := range [][]*run.Result{sum.failures, sum.runs} {
		if i := slices.IndexFunc(results, func(r *run.Result) bool { return r.Seed == name.Seed && r.Scenario == name.Scenario }); i >= 0 {
			return results[i]
		}
	}
	return &run.Result{Scenario: name.Scenario, Seed: name.Seed}
}

// commandOf returns the command that repeats a run. A search and an outside program need the run's
// files for that, which only failures have, so their passing runs are repeated with the whole sweep.
func (s *sweeping) commandOf(r *run.Result) string {
	_, live := s.runner.(LiveRunner)
	if r.Exit == run.ExitOK && (live || r.Lineage != nil) {
		return s.command()
	}
	return s.reproduce(r)
}

// linkTo returns the relative URL of the report in a run's folder, or "" if there is none.
func linkTo(folder string) string {
	if _, err := os.Stat(filepath.Join(folder, pageName)); err != nil {
		return ""
	}
	return "./" + url.PathEscape(filepath.Base(folder)) + "/" + pageName
}

// unreachedSections divides the probes that no run reached into the catalog's coverage sections,
// such as optimizer rules, and the rest.
func unreachedSections(catalog []run.Section, sum *summary) []analysis.Unreached {
	rest := analysis.Unreached{Title: "probes", Total: sum.Probes, Names: slices.Clone(sum.Unreached)}
	var sections []analysis.Unreached
	covered := map[string]bool{}
	for _, c := range catalog {
		if !c.Coverage {
			continue
		}
		sections = append(sections, analysis.Unreached{Title: c.Title, Total: len(c.Entries), Names: unusedIn(c, sum.Unreached).labels()})
		for _, e := range c.Entries {
			covered[e.Name] = true
		}
	}
	// The probe of a message fires when a fault intercepts it, and not when the code sends it.
	for i, name := range rest.Names {
		if strings.HasPrefix(name, env.MessagePrefix) {
			rest.Names[i] = name + " (held or dropped by a fault)"
		}
	}
	rest.Total -= len(covered)
	rest.Names = slices.DeleteFunc(rest.Names, func(name string) bool { return covered[name] })
	return slices.DeleteFunc(append([]analysis.Unreached{rest}, sections...), func(s analysis.Unreached) bool { return len(s.Names) == 0 })
}

package sweep

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/report"
	"simulacrum/simtest/internal/fisher"
	"simulacrum/simtest/run"
)

//go:embed page.html
var pageHTML string

const (
	// maxPageGroups limits the groups of failures on the page.
	maxPageGroups = 100
	// maxReportedGroups limits the groups whose smallest example is run again for its report.
	maxReportedGroups = 20
)

// page is the data of a sweep's index.html. Its size does not depend on the number of runs.
type page struct {
	Policy template.HTMLAttr
	Style  template.CSS

	Outcome, Class, Glyph, Reason string
	Command                       string
	Simulated                     time.Duration
	Sum                           *summary

	Triage     []*triageGroup
	MoreTriage int
	Groups     []*pageGroup
	MoreGroups int
	Columns    []string // the outcomes that occurred
	Faults     []pageFault
	Unreached  []pageSection
}

// pageGroup is the failures of all scenarios that have one signature.
type pageGroup struct {
	example                 // the smallest
	Scenario, Again  string // of the example
	Outcome          string
	Failed, Runs     int // Runs counts the scenarios with such a failure
	Scenarios        []string
	View             string // the command that opens the run of the report
	Report, ReportOf string // link to the report of a run in the group, if one was written

	rank int // of its run.Class
}

// Rate returns the share of runs that failed.
func (g *pageGroup) Rate() string {
	return fmt.Sprintf("%.3g %%", 100*float64(g.Failed)/float64(g.Runs))
}

// Class returns the CSS class of the group's outcome. An injected error is not shown as a violation.
func (g *pageGroup) Class() string {
	if g.rank == slices.Index(classes, run.ClassError) {
		return "vacuous"
	}
	class, _ := appearance(g.Exit)
	return class
}

// CleanRuns returns how many passing runs show that the failure is gone.
func (g *pageGroup) CleanRuns() int { return fisher.PassesNeeded(g.Failed, g.Runs) }

// ConfidencePercent returns the confidence with which they show it.
func (*pageGroup) ConfidencePercent() int { return 100 * fisher.Confidence }

type pageFault struct {
	Kind string
	kindCount
}

type pageSection struct {
	Title string
	Total int
	Names []string
}

// pageFile returns the path of the sweep's page, or "" for a shard, which sees only some results.
func (s *sweeping) pageFile() string {
	if s.trials.sharded {
		return ""
	}
	return filepath.Join(s.opts.Out, "index.html")
}

// writePage replaces the sweep's page atomically, since sweeps may share a folder.
func (s *sweeping) writePage(sum *summary) error {
	name := s.pageFile()
	if name == "" {
		return nil
	}
	t, err := template.New("sweep").Parse(pageHTML)
	if err != nil {
		return err
	}
	var text bytes.Buffer
	if err := t.Execute(&text, s.pageOf(sum)); err != nil {
		return err
	}
	if err := replaceFile(name, text.Bytes()); err != nil {
		return fmt.Errorf("writing the sweep's page: %w", err)
	}
	return nil
}

func (s *sweeping) pageOf(sum *summary) *page {
	p := &page{Outcome: sum.Outcome, Command: s.command(), Sum: sum, Groups: s.pageGroups(sum)}
	p.Style, p.Policy = report.Stylesheet()
	p.Class, p.Glyph = appearance(sum.Exit)
	failed, faults := 0, sum.faultTotals().Faults
	for _, t := range sum.Scenarios {
		failed += t.Runs - t.Outcomes[run.Outcomes[run.ExitOK]]
		p.Simulated += time.Duration(t.Virtual).Round(time.Second)
	}
	p.Reason = fmt.Sprintf("%d of %s passed", sum.Runs-failed, checker.Plural(sum.Runs, "run"))
	if groups := triageGroups(sum.runs); len(groups) > 0 {
		p.Reason += "; " + triageTotals(groups)
		p.Triage, p.MoreTriage = groups[:min(len(groups), maxPageGroups)], max(len(groups)-maxPageGroups, 0)
	} else if failed > 0 {
		p.Reason += "; the others have " + checker.Plural(len(p.Groups), "signature")
	}
	if len(p.Groups) > maxPageGroups {
		p.Groups, p.MoreGroups = p.Groups[:maxPageGroups], len(p.Groups)-maxPageGroups
	}
	for _, code := range columns {
		if slices.ContainsFunc(sum.Scenarios, func(t tally) bool { return t.Outcomes[run.Outcomes[code]] > 0 }) {
			p.Columns = append(p.Columns, run.Outcomes[code])
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(faults)) {
		p.Faults = append(p.Faults, pageFault{kind, faults[kind]})
	}
	p.Unreached = unreachedSections(s.coverageCatalog(sum), sum)
	return p
}

// appearance returns the CSS class and the symbol of an exit code.
func appearance(exit int) (class, glyph string) {
	switch exit {
	case run.ExitOK:
		return "ok", "✓"
	case run.ExitUnknown:
		return "unknown", "?"
	case run.ExitVacuous:
		return "vacuous", "∅"
	}
	return "violation", "✕"
}

// pageGroups merges the scenarios' groups, and orders them by class, gravity and frequency.
func (s *sweeping) pageGroups(sum *summary) []*pageGroup {
	bySignature := map[string]*pageGroup{}
	for _, t := range sum.Scenarios {
		for signature, g := range t.Groups {
			merged := bySignature[signature]
			if merged == nil {
				merged = &pageGroup{Outcome: run.Outcomes[g.Smallest.Exit], rank: len(classes)}
				bySignature[signature] = merged
			}
			if merged.Failed == 0 || g.Smallest.compare(merged.example) < 0 {
				merged.example, merged.Scenario = g.Smallest, t.Scenario
			}
			merged.Failed, merged.Runs = merged.Failed+g.Runs, merged.Runs+t.Runs
			merged.Scenarios = append(merged.Scenarios, t.Scenario)
		}
	}
	for _, r := range sum.failures {
		signature, _ := groupOf(r)
		if g := bySignature[signature]; g != nil && g.Report == "" {
			s.linkReport(g, r)
			if g.rank = rank(r); r.Triage != nil {
				g.Outcome = classTitle(r.Triage.Class)
			}
		}
	}
	var groups []*pageGroup
	for _, signature := range slices.Sorted(maps.Keys(bySignature)) {
		g := bySignature[signature]
		smallest := &run.Result{Scenario: g.Scenario, Seed: g.Seed, Exit: g.Exit}
		g.Again = s.reproduce(smallest)
		// Only the full result says whether the run has a recording to view.
		if i := slices.IndexFunc(sum.failures, func(r *run.Result) bool { return r.Scenario == g.Scenario && r.Seed == g.Seed }); i >= 0 {
			smallest.Trace = sum.failures[i].Trace
		}
		s.linkReport(g, smallest)
		groups = append(groups, g)
	}
	slices.SortStableFunc(groups, func(a, b *pageGroup) int {
		switch {
		case a.rank != b.rank:
			return a.rank - b.rank
		case a.Exit == b.Exit:
			return b.Failed - a.Failed
		case run.Gravest(a.Exit, b.Exit) == a.Exit:
			return -1
		}
		return 1
	})
	return groups
}

// pageExamples returns the smallest examples of the first groups. Of an example that a block did
// not keep, only the scenario and the seed are known.
func (s *sweeping) pageExamples(sum *summary) []*run.Result {
	groups := s.pageGroups(sum)
	var examples []*run.Result
	for _, g := range groups[:min(len(groups), maxReportedGroups)] {
		example := &run.Result{Scenario: g.Scenario, Seed: g.Seed}
		if i := slices.IndexFunc(sum.failures, func(r *run.Result) bool { return r.Scenario == g.Scenario && r.Seed == g.Seed }); i >= 0 {
			example = sum.failures[i]
		}
		examples = append(examples, example)
	}
	return examples
}

// linkReport links the group to the report of r, if r has written one.
func (s *sweeping) linkReport(g *pageGroup, r *run.Result) {
	if !s.results.reported(s.trialOf(r)) {
		return
	}
	q := s.request(s.trialOf(r), r.Lineage)
	folder := q.Out
	if _, err := os.Stat(filepath.Join(folder, "index.html")); err == nil {
		if r.Trace != run.NoTrace {
			g.View = q.View()
		}
		g.Report, g.ReportOf = "./"+url.PathEscape(filepath.Base(folder))+"/index.html", fmt.Sprintf("%s, seed %d", r.Scenario, r.Seed)
	}
}

// unreachedSections divides the probes that no run reached into the catalog's coverage sections,
// such as optimizer rules, and the rest.
func unreachedSections(catalog []run.Section, sum *summary) []pageSection {
	rest := pageSection{Title: "probes", Total: sum.Probes, Names: slices.Clone(sum.Unreached)}
	var sections []pageSection
	covered := map[string]bool{}
	for _, c := range catalog {
		if !c.Coverage {
			continue
		}
		sections = append(sections, pageSection{c.Title, len(c.Entries), unusedIn(c, sum.Unreached).labels()})
		for _, e := range c.Entries {
			covered[e.Name] = true
		}
	}
	rest.Total -= len(covered)
	rest.Names = slices.DeleteFunc(rest.Names, func(name string) bool { return covered[name] })
	return slices.DeleteFunc(append([]pageSection{rest}, sections...), func(s pageSection) bool { return len(s.Names) == 0 })
}

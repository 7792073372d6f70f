package analysis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/verdict/guarantee"
	"simulacrum/internal/verdict/report"
	"simulacrum/simtest/run"
)

// Campaign is the input of a document: a sweep, or a check of several histories.
type Campaign struct {
	Exit                   int
	Command, Build, Traces string
	// Date is the day of the sweep, such as "2026-03-01".
	Date       string
	Commentary Commentary
	// NotRun counts the planned runs without a result.
	NotRun int
	// Recorded is set if each scenario is one history that another test has recorded.
	Recorded bool
	// Real is set if the runs were not simulated, and Guided if they were no independent samples.
	Real, Guided bool
	// Live is set if an outside program took part in them.
	Live bool
	// Notes are further sentences of the summary.
	Notes []string

	Scenarios []Scenario
	Findings  []Finding // the most important first
	Triage    []TriageGroup
	Faults    []FaultKind
	Unreached []Unreached
	// Locate describes how to see a run.
	Locate func(Run) Location
}

// Scenario is the runs of one scenario.
type Scenario struct {
	Name         string
	Runs, Passed int
	Simulated    time.Duration
	// GuestBuild is set if the scenario has guest programs.
	GuestBuild string
	// Commit is that of the code that it tests, or "".
	Commit string
	// Warnings say what its runs did not test.
	Warnings []string
	Evidence
}

// Location has the command that repeats a run. Report is a relative URL, and View the command that
// opens the viewer; both are empty if the run has stored no files.
type Location struct{ Command, Report, View string }

// TriageGroup is the runs of an outside program that failed in one way.
type TriageGroup struct {
	Class, Seeds, Failure string
	Runs                  int
}

// FaultKind counts the faults of one kind.
type FaultKind struct {
	Kind               string
	Planned, Effective int
}

// Doc describes what the faults do.
func (f FaultKind) Doc() string {
	doc, _, _ := strings.Cut(describeKind(f.Kind), ";") // the rest is about writing plans
	return doc
}

// Unreached lists the probes of one kind that no run has reached.
type Unreached struct {
	Title string
	Total int
	Names []string
}

// Finding is the runs that failed in one way.
type Finding struct {
	Exit            int
	Outcome, Reason string
	// Anomaly is the title of what the runs have in common, if they ended with a violation.
	Anomaly string
	// Headline is that of the example's run.Finding, or "".
	Headline string
	// Name is that of the run.Finding, or "". Known is set if the user has named it as known.
	Name  string
	Known bool
	// Injected is set if the failure is only an injected error or delay that reached its caller.
	Injected bool
	// Runs counts all runs of the Scenarios that had this failure.
	Failed, Runs int
	Scenarios    []string
	// CommonFaults are the kinds of faults that may have caused the failure in each of the failed runs.
	CommonFaults []string
	// After or Without is the kind of fault by which the runs with this Name were split.
	After, Without string
	// Aliases are the findings that probably have the same cause. Failed does not count their runs.
	Aliases []Alias

	// Smallest is the failed run with the fewest faults.
	Smallest Run
	Faults   int
	Location
	Example *Example
	// Shrunk is set if the example is the result of shrinking Smallest, and ShrinkCommand if it could be.
	Shrunk        bool
	ShrinkCommand string
}

// Alias is another name under which the cause of a finding has shown.
type Alias struct {
	Name    string
	Failed  int
	Command string // repeats its smallest run
}

// Example is the part of a failed run's result that a finding shows.
type Example struct {
	// Meaning explains the finding's anomaly, and At is when the first anomaly of its check became evident, or 0.
	Meaning string `json:"meaning,omitempty"`
	At      int64  `json:"at_ns,omitempty"`
	// Anomalies has the titles of all anomalies of the run, and Violated the guarantees that they refute.
	Anomalies   []string             `json:"anomalies,omitempty"`
	Violated    []string             `json:"violated,omitempty"`
	Explanation string               `json:"explanation,omitempty"`
	Faults      []string             `json:"faults,omitempty"` // the first of those that may have caused it
	Sketch      *report.Sketch       `json:"sketch,omitempty"`
	Chart       *report.LatencyChart `json:"latency_chart,omitempty"`
}

// Limits that keep the document below 5 MB, whatever the runs contain. Each cut is stated.
const (
	maxFindings  = 100
	maxScenarios = 500
	maxWarnings  = 200
	maxRows      = 200
	maxTextRunes = 2000
	maxPlanLines = 12
)

// Document is the analysis of a campaign. Its methods supply the templates.
type Document struct {
	Campaign
	Runs, Passed int
	Simulated    time.Duration
	Matrix       []Row
	Linked       []Run
	// OmittedFindings and OmittedRows count what is beyond the limits.
	OmittedFindings, OmittedRows int

	total Evidence
}

// New returns the analysis of a campaign.
func New(c Campaign) *Document {
	d := &Document{Campaign: c}
	for i := range c.Scenarios {
		s := &c.Scenarios[i]
		d.Runs += s.Runs
		d.Passed += s.Passed
		d.Simulated += s.Simulated
		d.total.Merge(&s.Evidence)
	}
	d.Findings, d.OmittedFindings = limit(d.Findings, maxFindings)
	d.Matrix = d.matrix()
	if len(d.Matrix) > min(maxRows, maxMarkdownRows) { // a limit must not hide a violation
		slices.SortStableFunc(d.Matrix, func(a, b Row) int { return cmp.Compare(b.All.state(), a.All.state()) })
	}
	d.Matrix, d.OmittedRows = limit(d.Matrix, maxRows)
	d.Linked = d.linkedRuns()
	return d
}

func limit[T any](list []T, most int) (kept []T, omitted int) {
	return list[:min(len(list), most)], max(len(list)-most, 0)
}

// Outcome returns the verdict on the whole campaign.
func (d *Document) Outcome() string { return run.Outcomes[d.Exit] }

// ListedScenarios returns the scenarios that have a row in the table.
func (d *Document) ListedScenarios() []Scenario {
	listed, _ := limit(d.Scenarios, maxScenarios)
	return listed
}

// Nodes returns the sizes of the scenario's clusters.
func (s Scenario) Nodes() string { return s.nodeRange() }

func (e *Evidence) nodeRange() string {
	if e.Design == nil {
		return ""
	}
	most := countNodes(e.Design.Regions)
	if e.FewestNodes == most {
		return fmt.Sprint(most)
	}
	return fmt.Sprintf("%d to %d", e.FewestNodes, most)
}

// topology is a layout of nodes, with the scenarios whose largest run had it.
type topology struct {
	Regions   []run.Region
	Scenarios []string
}

// Topologies returns the distinct layouts, the most common first.
func (d *Document) Topologies() (all []topology) {
	sameNodes := func(a, b run.Region) bool { return a.Name == b.Name && slices.Equal(a.Zones, b.Zones) }
	for _, s := range d.ListedScenarios() {
		if s.Design == nil || len(s.Design.Regions) == 0 {
			continue
		}
		i := slices.IndexFunc(all, func(t topology) bool { return slices.EqualFunc(t.Regions, s.Design.Regions, sameNodes) })
		if i < 0 {
			i = len(all)
			all = append(all, topology{Regions: slices.Clone(s.Design.Regions)})
		}
		all[i].Scenarios = append(all[i].Scenarios, s.Name)
		for j, r := range s.Design.Regions {
			all[i].Regions[j].Clients = max(all[i].Regions[j].Clients, int(s.MostClients[r.Name]))
		}
	}
	slices.SortStableFunc(all, func(a, b topology) int { return cmp.Compare(len(b.Scenarios), len(a.Scenarios)) })
	return all
}

type permittedAnomaly struct {
	guarantee.PermittedAnomaly
	occurrences
}

// Permitted returns the permitted anomalies that some run has looked for.
func (d *Document) Permitted() (all []permittedAnomaly) {
	for _, anomaly := range guarantee.PermittedAnomalies() {
		if o := d.total.Permitted[anomaly.Name]; o.Searched > 0 {
			all = append(all, permittedAnomaly{anomaly, o})
		}
	}
	return all
}

// Checks returns the sensitivity of each check of histories.
func (d *Document) Checks() map[string]sensitivity { return d.total.Checks }

// Warnings returns what the scenarios' runs did not test.
func (d *Document) Warnings() (all []string) {
	for _, s := range d.Scenarios {
		for _, warning := range s.Warnings {
			all = append(all, s.Name+": "+shorten(warning))
		}
	}
	all, omitted := limit(all, maxWarnings)
	if omitted > 0 {
		all = append(all, fmt.Sprintf("%s more; -json lists them", number(omitted)))
	}
	return all
}

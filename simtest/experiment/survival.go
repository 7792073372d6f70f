package experiment

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/run"
	"simulacrum/simtest/sweep"
)

// survival is the result of survive. Its JSON form is the output of -json.
type survival struct {
	Exit    int    `json:"exit"`
	Command string `json:"command"`
	Runs    int    `json:"runs"`
	Reused  int    `json:"reused"`
	NotRun  int    `json:"not_run"`
	Twice   bool   `json:"run_twice,omitempty"`
	Seeds   int    `json:"seeds"`
	Shard   string `json:"shard,omitempty"` // a shard reports no rows

	Schedule schedule       `json:"schedule"`
	Layouts  []*layout      `json:"layouts"`
	Rows     []*survivalRow `json:"failures"` // the first is without a failure
	Warnings []string       `json:"warnings,omitempty"`
	Files    []string       `json:"files,omitempty"`

	folder    string
	undecided bool // the sweep failed for a reason that no single run has, such as an unreached goal
}

// survivalRow is one failure, with a cell for each layout. A cell is nil if the layout lacks the place.
type survivalRow struct {
	Name string `json:"name"`
	failure
	Cells []*survivalCell `json:"layouts"`
}

// What the checks say of a layout's data, from the best to the worst.
const (
	dataKept      = "kept"
	dataUnknown   = "unknown"   // some check could not decide
	dataViolation = "VIOLATION" // a write was lost, or another safety check failed
	dataLost      = "LOST"      // the failure destroyed the disks that it was on
)

// survivalCell is one layout under one failure. Its figures are the worst of all seeds.
type survivalCell struct {
	Scenario   string      `json:"scenario"` // the file that was run
	Nodes      []string    `json:"nodes,omitempty"`
	Runs       int         `json:"runs"`
	Exit       int         `json:"exit"`
	Objectives *objectives `json:"objectives"`
	Data       string      `json:"data,omitempty"`
	// Lost names the tables and other data that any seed lost with the disks.
	Lost []string `json:"lost_data,omitempty"`
	// Outage is the longest that the clients of any region saw, in seconds.
	Outage  *float64         `json:"longest_outage_s"`
	Regions []*regionFigures `json:"client_regions"` // in the order of layout.Regions

	// Problem, Command and Report describe the first of the runs with the gravest exit code.
	Problem string `json:"problem,omitempty"`
	Command string `json:"command,omitempty"`
	Report  string `json:"report,omitempty"`
}

// regionFigures are what the clients of one region saw. A nil value was not measured.
type regionFigures struct {
	Region string   `json:"region"`
	Outage *float64 `json:"longest_outage_s"`
	Errors *float64 `json:"errors"` // requests that began during the failure and got no answer
	// The quantiles cover the answered requests that began in the failure's last steadyTime.
	P50 *float64 `json:"p50_ms"`
	P90 *float64 `json:"p90_ms"`
	P99 *float64 `json:"p99_ms"`
}

// addResults fills in the cells, and sets the exit code. Missing runs make the result vacuous,
// also that of a shard.
func (s *survival) addResults(c *sweep.Collection, o *flags.Options) {
	s.Exit, s.Runs, s.Reused, s.NotRun, s.Seeds = c.Exit, len(c.Results), c.Reused, c.NotRun, int(o.Last-o.First+1)
	s.Twice = o.Twice
	s.Warnings = c.Warnings
	if s.NotRun > 0 {
		s.Exit = run.Gravest(s.Exit, run.ExitVacuous)
	}
	if o.Shards > 0 {
		s.Shard, s.Rows = fmt.Sprintf("%d/%d", o.Shard, o.Shards), []*survivalRow{}
		return
	}
	s.undecided = c.Exit != run.ExitOK && !slices.ContainsFunc(c.Results, func(r *run.Result) bool { return r.Exit == c.Exit })
	results := map[string][]*run.Result{}
	for _, r := range c.Results {
		results[r.Scenario] = append(results[r.Scenario], r)
	}
	for i, l := range s.Layouts {
		var latestAnswer time.Duration
		for _, row := range s.Rows {
			cell := row.Cells[i]
			if cell == nil {
				continue
			}
			for _, region := range l.Regions {
				cell.Regions = append(cell.Regions, &regionFigures{Region: region})
			}
			for _, r := range results[cell.Scenario] {
				cell.add(requireFailure(r, cell), o.Request)
				s.Exit = run.Gravest(s.Exit, cell.Exit)
				latestAnswer = max(latestAnswer, time.Duration(r.FirstAnswer))
			}
		}
		if latestAnswer > s.Schedule.Warmup {
			l.warnings = append(l.warnings, fmt.Sprintf("one run had its first answer at T+%v, so its set-up is part of the figures; raise -warmup", latestAnswer.Round(100*time.Millisecond)))
		}
		for _, warning := range l.warnings {
			s.Warnings = append(s.Warnings, l.Label+": "+warning)
		}
		s.summarize(i)
	}
}

// requireFailure returns the result, or a vacuous copy if it passed without testing all that it should.
// In a sweep another seed may make up for that, but a cell speaks for each of its seeds.
func requireFailure(r *run.Result, c *survivalCell) *run.Result {
	why := untested(r)
	if len(c.Nodes) > 0 && !slices.ContainsFunc(r.Obligations, isFault) {
		why = "the run has no evidence of the failure"
	}
	if why == "" || r.Exit != run.ExitOK {
		return r
	}
	vacuous := *r
	vacuous.Verdicts = append(slices.Clip(r.Verdicts), run.Verdict{Check: "failure", Verdict: run.WordVacuous, Summary: why})
	vacuous.Judge()
	return &vacuous
}

// add adds a run to the cell. q has the flags of the sweep.
func (c *survivalCell) add(r *run.Result, q run.Request) {
	c.Runs, c.Objectives = c.Runs+1, c.Objectives.with(r)
	order := []string{"", dataKept, dataUnknown, dataViolation, dataLost}
	c.Data = order[max(slices.Index(order, c.Data), slices.Index(order, dataVerdict(r)))]
	c.Lost = slices.Compact(slices.Sorted(slices.Values(append(c.Lost, r.LostData...))))
	if run.Gravest(c.Exit, r.Exit) != c.Exit {
		q.Scenario, q.Seed = r.Scenario, r.Seed
		c.Exit, c.Problem, c.Command, c.Report = r.Exit, problemOf(r), q.Again(), ""
		if len(r.Files) > 0 {
			c.Report = r.Files[0]
		}
	}
	if r.Measurements == nil {
		return
	}
	raise := func(worst **float64, key measure.Key) {
		i := slices.IndexFunc(r.Measurements.Values, func(v measure.Value) bool { return v.Key == key })
		if i >= 0 && (*worst == nil || r.Measurements.Values[i].Value > **worst) {
			*worst = &r.Measurements.Values[i].Value
		}
	}
	for _, f := range c.Regions {
		raise(&c.Outage, measure.Key{Metric: measure.LongestOutage, Region: f.Region})
		raise(&f.Outage, measure.Key{Metric: measure.LongestOutage, Region: f.Region})
		raise(&f.Errors, measure.Key{Metric: measure.Errors, Region: f.Region, Phase: phaseFailure})
		raise(&f.P50, measure.Key{Metric: measure.P50, Region: f.Region, Phase: phaseSteady})
		raise(&f.P90, measure.Key{Metric: measure.P90, Region: f.Region, Phase: phaseSteady})
		raise(&f.P99, measure.Key{Metric: measure.P99, Region: f.Region, Phase: phaseSteady})
	}
}

// dataVerdict returns what the safety checks of a run say.
func dataVerdict(r *run.Result) string {
	if len(r.LostData) > 0 {
		return dataLost
	}
	verdict := dataKept
	if !isConclusive(r) {
		verdict = dataUnknown
	}
	for _, v := range r.Verdicts {
		if v.Exit() == run.ExitSafety {
			return dataViolation
		} else if v.Exit() != run.ExitOK && !v.Liveness {
			verdict = dataUnknown
		}
	}
	return verdict
}

// problemOf returns why a run did not pass, on one line.
func problemOf(r *run.Result) string {
	var reasons []string
	for _, v := range r.Verdicts {
		if v.Exit() != r.Exit {
			continue
		}
		if v.Check == harness.SLOCheck {
			reasons = slices.Insert(reasons, 0, v.Summary)
		} else {
			reasons = append(reasons, fmt.Sprintf("%s: %s: %s", r.Outcome, v.Check, v.Summary))
		}
	}
	firstLine, _, _ := strings.Cut(cmp.Or(r.Internal, r.Unwritten, r.Difference), "\n")
	return oneLine(cmp.Or(strings.Join(reasons, "; "), r.Outcome+": "+firstLine))
}

// maxNamedFailures is how many failures the summary of a layout names.
const maxNamedFailures = 4

// summarize sets the verdict of the layout with the given index.
func (s *survival) summarize(index int) {
	l, failures, undecided := s.Layouts[index], 0, 0
	var failed []string
	for _, row := range s.Rows {
		cell := row.Cells[index]
		if cell == nil {
			continue
		}
		violation := cell.Exit == run.ExitSafety || cell.Exit == run.ExitLiveness
		if row.failure != (failure{}) {
			failures++
		} else if violation {
			l.Summary = "fails even without a failure"
			if l.Rate > 0 && cell.Exit == run.ExitLiveness {
				l.Summary += ": if its clients cannot keep up, lower -rate"
			}
		}
		if violation {
			failed = append(failed, row.Name)
		} else if cell.Exit != run.ExitOK || cell.Runs < s.Seeds {
			undecided++
		}
	}
	switch all := checker.Plural(failures, "failure"); {
	case l.Summary != "":
	case len(failed) > maxNamedFailures:
		l.Summary = fmt.Sprintf("does not survive %d of %s", len(failed), all)
	case len(failed) > 0:
		l.Summary = fmt.Sprintf("does not survive %d of %s: %s", len(failed), all, strings.Join(failed, ", "))
	case undecided > 0, s.undecided:
		l.Summary = "has no verdict"
	default:
		l.Survives, l.Summary = true, "survives all "+all
	}
	if undecided > 0 {
		l.Summary += fmt.Sprintf(" (%s missing or undecided)", checker.Plural(undecided, "row"))
	}
}

package spec

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"simulacrum/nemesis"
)

// openEndedLength is how much of the window is left to a fault that has no length of its own, when
// the window grows to cover it.
const openEndedLength = 5 * time.Second

// Plan returns the faults that happen for every seed. The scenario must be valid.
func (s *Scenario) Plan() *nemesis.Plan {
	p, err := s.parsePlan()
	if err != nil {
		panic("spec: a validated plan does not parse: " + err.Error())
	}
	return p
}

func (s *Scenario) parsePlan() (*nemesis.Plan, error) {
	return nemesis.ParsePlan(strings.Join(s.Faults.Plan, "\n"))
}

// PlanLines returns a plan in the form of Faults.Plan.
func PlanLines(p *nemesis.Plan) []string {
	lines := []string{}
	for _, f := range p.Faults {
		lines = append(lines, f.String())
	}
	return lines
}

// startsLate reports whether a fault is due when the window has already ended.
func (s *Scenario) startsLate(f nemesis.Fault) bool {
	return f.At.Probe == "" && f.At.T >= time.Duration(s.Faults.To)
}

// DefaultWindow sets the ends of the fault window that the file omits. It keeps them in order with
// an end that the file gives.
func (s *Scenario) DefaultWindow(from, to Duration, given Given) {
	hasFrom, hasTo := given("faults", "from"), given("faults", "to")
	if !hasTo {
		s.Faults.To = to
		if hasFrom {
			s.Faults.To = max(to, min(s.Faults.From, s.Duration))
		}
	}
	if !hasFrom && (!hasTo || s.Faults.From > s.Faults.To) {
		s.Faults.From = min(from, s.Faults.To)
	}
}

// CoverPlan extends the fault window if it would cut a fault of the plan short, or end before one
// starts. The window then lasts until all faults have ended, and clients work until the liveness
// bound has passed. An invalid plan or topology is left to Validate.
func (s *Scenario) CoverPlan() { s.coverPlanExcept(nil) }

// coverWrittenPlan is CoverPlan for a file. It keeps a written duration that the plan fits into,
// since objectives are shares of that time, and warns if it must extend one.
func (s *Scenario) coverWrittenPlan(given Given) {
	written := s.Duration
	switch s.CoverPlan(); {
	case !given("duration") || s.Duration == written:
	case s.Faults.To <= written:
		s.Duration = written
	default:
		s.Warn("duration = %q was extended to %s, to cover the plan and the recovery after it", written, s.Duration)
	}
}

// coverPlanExcept is like CoverPlan, but lets the window cut the faults with the given lines short.
func (s *Scenario) coverPlanExcept(mayBeCut []string) {
	p, err := s.parsePlan()
	if _, invalid := s.validateTopology(); err != nil || invalid != nil || s.Duration <= 0 {
		return
	}
	places, end := s.Places(), time.Duration(s.Faults.To)
	if !slices.ContainsFunc(p.Faults, func(f nemesis.Fault) bool {
		return s.startsLate(f) || f.Cut(places, f.EarliestStart(), end) != "" && !slices.Contains(mayBeCut, f.String())
	}) {
		return
	}
	for _, f := range p.Faults {
		last := f.LastStart(places, f.EarliestStart())
		s.Faults.To = max(s.Faults.To, Duration(last+cmp.Or(f.For, openEndedLength)))
	}
	s.Duration = max(s.Duration, s.Faults.To+s.Checks.Liveness)
}

// SetDuration changes the duration, and scales the fault window with it. If the
// plan exceeds that window, the start times of its faults are scaled too, which SetDuration reports.
// The new window may cut faults short: see WaiveCutFaults.
func (s *Scenario) SetDuration(d time.Duration) (movedFaults bool) {
	if Duration(d) < s.Duration && s.SLO == nil { // objectives would pass because the faults are shorter
		defer s.WaiveCutFaults()
	}
	s.Vary.Window = false // the caller has chosen the length
	ratio := float64(d) / float64(s.Duration)
	scale := func(t Duration) Duration {
		return Duration(min(time.Duration(float64(t)*ratio).Round(time.Millisecond), d))
	}
	s.Faults.From, s.Faults.To, s.Duration = scale(s.Faults.From), scale(s.Faults.To), Duration(d)
	p, err := s.parsePlan()
	if err != nil || !slices.ContainsFunc(p.Faults, s.startsLate) {
		return false
	}
	for i := range p.Faults {
		p.Faults[i].At.T = time.Duration(scale(Duration(p.Faults[i].At.T)))
	}
	s.replacePlan(p, PlanLines(p))
	return true
}

// OpenWindowAt moves the fault window to another start, and the end of the run with it. A window with
// written faults does not end earlier than before.
func (s *Scenario) OpenWindowAt(from time.Duration) {
	shift := Duration(from) - s.Faults.From
	s.Faults.From += shift
	if len(s.Faults.Plan) > 0 {
		shift = max(0, shift)
	}
	s.Faults.To += shift
	s.Duration += shift
}

// WaiveCutFaults marks the faults that the window cuts short as drawn. It is for callers that shorten
// a run on request: a run still warns of such a fault, but is not vacuous for it.
func (s *Scenario) WaiveCutFaults() {
	if _, invalid := s.validateTopology(); invalid != nil {
		return
	}
	s.Faults.Plan = slices.Clone(s.Faults.Plan)
	for i, line := range s.Faults.Plan {
		f, err := nemesis.Parse(line)
		// A drawn loss of data may be spared, which would change the run.
		if err == nil && !f.Kind.LosesData() && f.Cut(s.Places(), f.EarliestStart(), time.Duration(s.Faults.To)) != "" {
			f.Drawn = true
			s.Faults.Plan[i] = f.String()
		}
	}
}

// SetPlan makes the text of a plan file the scenario's only faults, and extends the fault window to
// cover them. So that the plan.txt of a run replays it, the window does not grow for the length of
// a fault that the scenario had before, or that waits for a probe. The error is an *Error with the
// line.
func (s *Scenario) SetPlan(text string) error {
	own, err := s.parsePlan()
	if err != nil {
		own = &nemesis.Plan{}
	}
	marked := hasMarks(text)
	plan, places, n := &nemesis.Plan{}, s.Places(), 0
	for line := range strings.Lines(strings.ReplaceAll(text, "\u00a0", " ")) { // pasted from a web page
		n++
		p, err := parsePlanLine(line, places)
		if err != nil {
			return &Error{Line: n, Err: err}
		}
		if !marked && strings.TrimSpace(line) == strings.TrimSpace(p.String()) {
			p.InheritMarks(own) // the plan.txt of an earlier release has none
		}
		plan.Faults = append(plan.Faults, p.Faults...)
	}
	plan.Sort()
	atProbe := slices.ContainsFunc(plan.Faults, func(f nemesis.Fault) bool { return f.At.Probe != "" })
	if s.Faults.To == 0 && atProbe { // a probe can trigger a fault only inside the window
		s.Faults.To = s.Duration / 2
	}
	s.Faults.Families, s.Faults.Kinds, s.Faults.Always, s.Faults.Races, s.Faults.Storm = []string{}, nil, nil, 0, false
	s.Faults.Shape = ""
	var mayBeCut []string
	for _, f := range own.Faults {
		mayBeCut = append(mayBeCut, f.String(), f.Unmarked().String())
	}
	for _, f := range plan.Faults {
		if f.At.Probe != "" {
			mayBeCut = append(mayBeCut, f.String())
		}
	}
	s.replacePlan(plan, mayBeCut)
	return nil
}

// replacePlan sets a plan that the scenario's author has not seen, so the author's claim that the
// plan keeps a quorum is dropped. Drawn faults still keep one. mayBeCut is as for coverPlanExcept.
func (s *Scenario) replacePlan(p *nemesis.Plan, mayBeCut []string) {
	s.Faults.Plan = PlanLines(p)
	s.Faults.MarksDrawn = s.Faults.MarksDrawn || s.Seed != 0
	if s.Faults.Expect == ExpectAvailable {
		s.Faults.Expect, s.Faults.MinAvailable, s.Faults.Probes = ExpectSafe, Whole, false
	}
	s.coverPlanExcept(mayBeCut)
}

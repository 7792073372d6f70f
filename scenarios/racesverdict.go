package scenarios

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster/always"
	"simulacrum/scenarios/internal/race"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
)

// CheckRaces is the name of the verdict on an application's races.
const CheckRaces = "races"

// analyzeRaces finds the races so far, and ends the search.
func (x *run) analyzeRaces() {
	s := x.races
	if !s.active() {
		return
	}
	patterns, skipped := s.tracker.Find(func(questions []*race.Question) {
		all := make([]*always.WhatIf, len(questions))
		for i, q := range questions {
			all[i] = &always.WhatIf{Query: q.Query, Settings: q.Session.Settings(), Snapshot: clockTS(q.Snapshot), Commit: clockTS(q.Commit)}
			all[i].Args, all[i].Types = q.Statement.Args()
		}
		if err := x.record.Answer(all); err != nil {
			s.gaps = append(s.gaps, "some queries were not evaluated, so write skews may be missing: "+err.Error())
		}
		for i, q := range questions {
			q.Changed, q.Answered = all[i].Changed, all[i].Answered
		}
	})
	if skipped {
		s.gaps = append(s.gaps, fmt.Sprintf("only the first %d overlaps of the same statements were examined", race.MaxCandidates))
	}
	s.tracker.Close()
	s.patterns, s.tracker, s.scheduler = patterns, nil, nil
}

// endRaceSearchEarly analyzes the history of a long session before it is truncated.
func (x *run) endRaceSearchEarly() {
	if !x.races.active() {
		return
	}
	x.analyzeRaces()
	x.races.gaps = append(x.races.gaps, fmt.Sprintf("the search ended at %s, when the history reached its limit", x.sim.Now()))
	if len(x.invariants()) == 0 {
		x.record.Discard()
	}
}

// fails reports whether a pattern is a violation. A write skew between statements that merely follow
// each other is not, because they may belong to different requests.
func (r *Races) fails(p *race.Pattern) bool {
	strict := r.Strict || r.Search
	return p.Kind == race.LostUpdate && (strict || p.Scope == race.Transaction) || p.Kind == race.WriteSkew && strict && p.Scope != race.Consecutive
}

func (r *Races) accepts(p *race.Pattern) bool {
	return slices.ContainsFunc(r.Accept, func(re string) bool { return regexp.MustCompile(re).MatchString(p.Name) })
}

// judgeRaces returns the verdict on the patterns, and adds those that do not fail to the caveats.
func (x *run) judgeRaces(r *Result) checker.Verdict {
	x.analyzeRaces()
	r.races = x.races
	config, v := x.Scenario.races(), checker.Verdict{Check: CheckRaces, Valid: checker.OK}
	var accepted, unjudged, tolerated int
	for _, p := range x.races.patterns {
		switch {
		case config.accepts(p):
			accepted++
		case config.fails(p):
			if v.Valid == checker.OK {
				v.Valid, v.Summary, v.Since = checker.Violation, p.Name, int64(p.First())
			}
			v.Details = append(v.Details, fmt.Sprintf("%sIf this is harmless, accept it with -accept, or in [races]: %s\n", p.Example(), runs.Quote(p.Expression())))
		case p.Kind == race.Unjudged:
			unjudged++
			r.caveats = append(r.caveats, p.Name+" (a statement could not be evaluated again, so only your own checks judge it)")
		default:
			if tolerated++; p.Kind != race.StaleRead {
				r.caveats = append(r.caveats, "possible "+p.Name)
			}
		}
	}
	var holds, contended, overtaken int
	for _, p := range x.races.places() {
		holds, contended, overtaken = holds+p.Holds, contended+p.Contended, overtaken+p.Overtaken
		if p.Contended == 0 && !config.Search {
			r.caveats = append(r.caveats, "untested, since no other connection was active: a race "+p.String())
		}
	}
	if len(x.races.schedulers) > 0 {
		r.goals = append(r.goals, runs.EventCount{Check: CheckRaces, Kind: "a second connection at work while one was held", Count: int64(min(contended, 1)), Always: true})
	}
	for _, gap := range x.races.gaps {
		r.caveats = append(r.caveats, CheckRaces+": "+gap)
	}
	v.Counts = []checker.Count{{Name: "holds", N: int64(holds)}, {Name: "contended holds", N: int64(contended)}, {Name: "overtaken holds", N: int64(overtaken)}}
	if v.Valid == checker.OK {
		v.Summary = fmt.Sprintf("no failing pattern, %d accepted, %d not judged and %d others; %s, of which %d met another connection; "+
			"exempt are columns like updated_at, and races inside one function call", accepted, unjudged, tolerated, checker.Plural(holds, "hold"), contended)
		if v.Unjudged = len(x.races.schedulers) > 0 && contended == 0; v.Unjudged && config.Search && !r.Cut {
			v.Valid, v.Unjudged = checker.Vacuous, false
			v.Summary = fmt.Sprintf("none of %s met another connection: the search needs concurrent requests of several statements, before \"to\" in [faults]", checker.Plural(holds, "hold"))
		}
	}
	return v
}

func (s *raceSearch) places() (all []*race.PlaceResult) {
	for _, scheduler := range s.schedulers {
		all = append(all, scheduler.Results()...)
	}
	return all
}

// raceAt returns the lines that describe the race which a commit completed, if there is one, and
// records that race as the cause of the failure.
func (x *run) raceAt(commit history.Timestamp) []string {
	if x.races == nil {
		return nil
	}
	x.analyzeRaces()
	for _, p := range x.races.patterns {
		if text := p.ExampleAt(commit); text != "" {
			x.races.cause = cmp.Or(x.races.cause, p)
			return []string{"Its race: " + strings.TrimSpace(text)}
		}
	}
	return nil
}

// maxSuspects limits the races that Suspects describes.
const maxSuspects = 3

// Suspects describes the races that may have made the application fail, with the statements of both
// sides. It returns "" if there are none, or if the verdict CheckRaces already shows one.
func (r *Result) Suspects() string {
	if r.races == nil || r.violates(CheckRaces) {
		return ""
	}
	var all []string
	for _, p := range r.races.patterns {
		all = append(all, p.Example())
	}
	if len(all) == 0 { // the held transaction may have failed, or only read
		for _, p := range r.races.places() {
			if p.Holds > 0 {
				all = append(all, p.Example())
			}
		}
	}
	if more := len(all) - maxSuspects; more > 0 {
		all = append(all[:maxSuspects], fmt.Sprintf("... and %d more\n", more))
	}
	return strings.Join(all, "")
}

func (r *Result) violates(check string) bool {
	return slices.ContainsFunc(r.Verdicts, func(v checker.Verdict) bool { return v.Check == check && v.Valid == checker.Violation })
}

// Caveats returns what a passing run has not tested, and the races that did not fail it.
func (r *Result) Caveats() []string { return r.caveats }

// NeedsSerializableRerun reports whether the run has a violation that a weak level may have caused.
// No level prevents a race that spans transactions: a rerun could miss it, but not refute it.
func (r *Result) NeedsSerializableRerun() bool {
	inTransaction := func(p *race.Pattern) bool { return p.Scope == race.Transaction }
	config := r.Scenario.races()
	switch {
	case r.violates(CheckRaces):
		return slices.ContainsFunc(r.races.patterns, func(p *race.Pattern) bool { return inTransaction(p) && config.fails(p) && !config.accepts(p) })
	case !r.weak || checker.Worst(r.Verdicts...) != checker.Violation || r.Suspects() == "":
		return false
	case r.races.cause != nil:
		return inTransaction(r.races.cause)
	}
	return len(r.races.patterns) == 0 || slices.ContainsFunc(r.races.patterns, inTransaction)
}

// DescribeSerializableRerun returns a sentence on the rerun r of a failed run, in which every
// transaction was upgraded.
func (r *Result) DescribeSerializableRerun() string {
	var failed []string
	for _, v := range r.Verdicts {
		if v.Valid == checker.Violation {
			failed = append(failed, v.Check)
		}
	}
	switch checks := strings.Join(failed, ", "); {
	case len(failed) == 0 && checker.Worst(r.Verdicts...) != checker.OK:
		return "Under SERIALIZABLE a rerun was inconclusive."
	case len(failed) == 0:
		return "Under SERIALIZABLE the failure disappears: a rerun passed."
	case len(r.races.patterns) == 0 && r.restarts > 0:
		return fmt.Sprintf("Under SERIALIZABLE the race disappears, but a rerun still failed (%s). %s ended with 40001, which the application must retry.",
			checks, checker.Plural(r.restarts, "transaction"))
	default:
		return fmt.Sprintf("Under SERIALIZABLE the failure remains: a rerun failed too (%s).", checks)
	}
}

var _ harness.Annotator = reporter{}

// annotateRaces adds the suspected races to the first violation, and the
// result of a rerun under SERIALIZABLE. A recording is not rerun, since it cannot react to 40001.
func (r reporter) annotateRaces(o *harness.Outcome) {
	if r.races == nil || r.Scenario.Outside != "" || r.Cut || checker.Worst(o.Verdicts...) != checker.Violation {
		return
	}
	r.Verdicts = o.Verdicts
	v := &o.Verdicts[slices.IndexFunc(o.Verdicts, func(v checker.Verdict) bool { return v.Valid == checker.Violation })]
	if len(v.Details) == 0 {
		v.Details = []string{v.Summary}
	}
	if suspects := r.Suspects(); suspects != "" && !strings.Contains(v.Details[0], "Its race: ") {
		v.Details[0] = strings.TrimSpace(v.Details[0]) + "\nPossible causes:\n" + suspects
	}
	if v.InputError == nil && r.NeedsSerializableRerun() {
		v.Details[0] = r.rerunSerializable() + "\n" + v.Details[0]
	}
}

func (r *Result) rerunSerializable() string {
	s := r.Pin()
	s.Isolation, s.Races = "", s.races()
	again, err := rerun(s, r.Seed)
	if err != nil {
		return "The rerun under SERIALIZABLE could not be made: " + err.Error()
	}
	return again.DescribeSerializableRerun()
}

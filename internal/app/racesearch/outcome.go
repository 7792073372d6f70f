package racesearch

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/internal/app/race"
)

// Outcome explains the failure of an application by the races of its run.
type Outcome struct {
	Search   *Search // judged; nil if the run had none
	Weak     bool    // some transaction ran below SERIALIZABLE
	Restarts int     // transactions that ended with a serialization failure
}

func violatesRaces(verdicts []checker.Verdict) bool {
	return slices.ContainsFunc(verdicts, func(v checker.Verdict) bool { return v.Check == Check && v.Valid == checker.Violation })
}

// maxSuspects limits the races that Suspects describes.
const maxSuspects = 3

// Suspects describes the deadlocks and races, or else the holds, that may have made the application
// fail. It returns "" if the verdict on races shows one already.
func (o Outcome) Suspects(verdicts []checker.Verdict) string {
	s := o.Search
	if s == nil || violatesRaces(verdicts) {
		return ""
	}
	var all []string
	for _, d := range s.deadlocks {
		all = append(all, d.Example)
	}
	for _, p := range s.patterns {
		all = append(all, p.Example())
	}
	// The held transaction may have failed, or only read. A pair of holds has a third party.
	if len(all) == 0 || slices.ContainsFunc(s.schedulers, (*race.Scheduler).HoldsPairs) {
		var holds []string
		for _, p := range s.places() {
			if p.Holds > 0 {
				holds = append(holds, p.Example())
			}
		}
		all = append(holds, all...)
	}
	if more := len(all) - maxSuspects; more > 0 {
		all = append(all[:maxSuspects], fmt.Sprintf("... and %d more\n", more))
	}
	return strings.Join(all, "")
}

// Places returns what happened at each place that a hold covered.
func (o Outcome) Places() []*race.PlaceResult {
	if o.Search == nil {
		return nil
	}
	return o.Search.places()
}

// Causes returns the names of the deadlocks and races in which a held request took part, the most
// specific first.
func (o Outcome) Causes() (names []string) {
	if o.Search == nil {
		return nil
	}
	for _, d := range o.Search.deadlocks {
		if d.Held {
			names = append(names, d.Name)
		}
	}
	for _, p := range o.Search.patterns {
		if p.Held() && p.Kind != race.Unjudged {
			names = append(names, p.Name)
		}
	}
	return names
}

// NeedsSerializableRerun reports whether the run has a violation that a weak level may have caused.
// No level prevents a deadlock or a race that spans transactions: a rerun could miss it, but not
// refute it.
func (o Outcome) NeedsSerializableRerun(verdicts []checker.Verdict) bool {
	s := o.Search
	inTransaction := func(p *race.Pattern) bool { return p.Scope == race.Transaction }
	switch {
	case s == nil:
		return false
	case violatesRaces(verdicts):
		return slices.ContainsFunc(s.patterns, func(p *race.Pattern) bool { return inTransaction(p) && s.config.fails(p) && !s.config.accepts(p) })
	case !o.Weak || checker.Worst(verdicts...) != checker.Violation || o.Suspects(verdicts) == "":
		return false
	case s.cause != nil:
		return inTransaction(s.cause)
	}
	return len(s.patterns)+len(s.deadlocks) == 0 || slices.ContainsFunc(s.patterns, inTransaction)
}

// DescribeSerializableRerun returns a sentence on the rerun of a failed run, in which every
// transaction was upgraded.
func (o Outcome) DescribeSerializableRerun(verdicts []checker.Verdict) string {
	var failed []string
	for _, v := range verdicts {
		if v.Valid == checker.Violation {
			failed = append(failed, v.Check)
		}
	}
	switch checks := strings.Join(failed, ", "); {
	case len(failed) == 0 && checker.Worst(checker.Unsettle(verdicts)...) != checker.OK:
		return "Under SERIALIZABLE a rerun was inconclusive."
	case len(failed) == 0:
		return "Under SERIALIZABLE the failure disappears: a rerun passed."
	case len(o.Search.patterns) == 0 && o.Restarts > 0:
		return fmt.Sprintf("Under SERIALIZABLE the race disappears, but a rerun still failed (%s). %s ended with 40001, which the application must retry.",
			checks, checker.Plural(o.Restarts, "transaction"))
	default:
		return fmt.Sprintf("Under SERIALIZABLE the failure remains: a rerun failed too (%s).", checks)
	}
}

package recheck

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/simtest/internal/fisher"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// gatherEvidence runs the stored form and then the original, until it has an answer or the budget ends.
func (s *search) gatherEvidence(b Budget) error {
	if !s.continues(nil) {
		return nil
	}
	s.followPace()
	if s.Origin != nil {
		s.reduced = newEvidence(s.Origin, s.Origin.Rate, s.isWaived)
	}
	defer s.noteWaived()
	if s.Original == nil {
		return s.runNear(b, maxRuns)
	}
	rate := s.originalRate()
	canMeasure := rate == nil && s.former != nil
	canBeGone := canMeasure || rate != nil && rate.Failed > 0
	near, limit := b.share(60), maxRuns
	if canBeGone && !s.needsReduced() {
		// The stored form then only has to find the failure quickly, and the sweep needs the time.
		near, limit = b.share(25), minRuns
		if s.reduced != nil {
			limit = max(minRuns, 2*s.reduced.neededRuns)
		}
	}
	if err := s.runNear(near, limit); err != nil || !s.continues(nil) {
		return err
	}
	if canMeasure { // a bug in the stored scripts needs no old build
		m, err := measure(s.Original.(*original).withScriptsOf(s.former), s.Origin, "sweeping the stored scripts", b.share(25))
		if err != nil {
			return err
		}
		rate = m.rate
		s.notes = append(s.notes, "The former rate was measured now, with the stored scripts.")
	}
	s.swept = newEvidence(s.Origin, rate, s.isWaived)
	if s.swept != nil {
		s.swept.aimBelow(rate, halfFixRarerBy)
	}
	return s.sweepOriginal(b)
}

// needsReduced reports whether "gone" needs evidence from the reduced form too. That holds for a narrowed
// workload, because a changed generator may no longer produce the failing case in the original.
func (s *search) needsReduced() bool {
	stored, isScenario := s.Subject.(*scenario)
	return isScenario && stored.isNarrowed() && s.reduced != nil
}

// isWaived reports whether the user has waived a circumstance in either rate, or its code has been replaced.
func (s *search) isWaived(name string) bool {
	for _, rate := range []*spec.Rate{s.Origin.Rate, s.originalRate()} {
		if rate != nil && slices.Contains(rate.Waived, name) {
			return true
		}
	}
	stored, isScenario := s.Subject.(*scenario)
	return isScenario && stored.isObsolete(name)
}

// noteWaived names the circumstances that the deciding runs did not have to reach.
func (s *search) noteWaived() {
	stored, isScenario := s.Subject.(*scenario)
	switch e := cmp.Or(s.swept, s.reduced); {
	case e == nil || len(e.waived) == 0:
	case isScenario && stored.scriptsChanged:
		s.notes = append(s.notes, "The scripts or their settings have changed, so runs need not reach the same probes of the database.")
	default:
		s.notes = append(s.notes, "Waived, or no longer in this build: "+strings.Join(e.waived, "; "))
	}
}

// conclude fills in the answer of a search without a violation. It states what the original and the
// stored form have each shown.
func (s *search) conclude(r *Report, program string) {
	r.ReducedPasses = s.reduced.refutesRate() && len(s.tolerances) == 0
	r.sweepCannotDecide = s.sweepCannotDecide()
	if e := cmp.Or(s.swept, s.reduced); e != nil {
		r.Reached, r.FormerFailed, r.FormerRuns = e.counted, e.failed, e.among
		if e.isStale() {
			r.Unreached = e.unreached()
		}
	}
	reducedObjects := s.needsReduced() && !r.ReducedPasses || s.reduced != nil && s.reduced.mayHideFailures()
	lines := []string{s.describeSweep(program)}
	switch {
	case s.reduced == nil, s.swept != nil && !reducedObjects:
		lines = append(lines, fmt.Sprintf("The stored form did not fail in %s.", checker.Plural(s.runs-s.sweptRuns, "run")))
	default:
		lines = append(lines, "The reduced form: "+s.reduced.describe())
	}
	switch {
	case !s.swept.refutesRate() || reducedObjects:
		if r.ReducedPasses {
			lines = append(lines, "So only the reduced form is shown to pass. It has pinned times and settings, and the bug can remain with others.")
		}
	case len(s.tolerances) > 0:
		lines = append(lines, fmt.Sprintf("But the original has changed %s, so its check may merely accept the failure. Undo that edit to test a fix.", strings.Join(s.tolerances, ", ")))
	case s.swept.judged() < minRuns:
		lines = append(lines, fmt.Sprintf("The failure has become rarer. To be gone, it needs %d passing seeds of the original, and so a larger -budget.", minRuns))
	default:
		r.Answer, r.Exit, r.Confidence = Gone, run.ExitOK, fisher.Confidence
		highest := 1 - math.Pow(1-fisher.Confidence, 1/float64(s.swept.judged()))
		lines = append(lines, fmt.Sprintf("The confidence is %.0f%%. A failure in less than %.2g%% of the seeds could remain.", 100*r.Confidence, 100*highest))
	}
	r.Reason = strings.Join(lines, "\n")
	if s.swept != nil {
		for _, gap := range s.swept.gaps {
			r.Notes = append(r.Notes, "No run of the original fully tested "+gap.String())
		}
	}
}

// sweepCannotDecide reports whether the file names no original, or the sweep lacks nothing but the many
// runs that a rare failure needs.
func (s *search) sweepCannotDecide() bool {
	if s.Original == nil {
		return s.originalErr == nil
	}
	rate := s.originalRate()
	isRare := rate != nil && rate.Failed < enoughFailures
	if !isRare || s.sweptRuns < minRuns {
		return false
	}
	e := s.swept
	if e == nil {
		return true
	}
	return e.counted > 0 && e.runs < e.neededRuns && !e.mayHideFailures()
}

// describeSweep states what the runs of the original have shown, or why there were none.
func (s *search) describeSweep(program string) string {
	if s.Original == nil {
		return s.whyNoOriginal()
	}
	title := fmt.Sprintf("The original, %s: ", s.originalName())
	if s.swept != nil {
		return title + s.swept.describe()
	}
	title += fmt.Sprintf("none of %s failed, but ", checker.Plural(s.sweptRuns, "fresh seed"))
	command := fmt.Sprintf("\n%s keep %s", program, run.Quote(s.Source))
	if rate := s.originalRate(); rate != nil {
		return title + fmt.Sprintf("neither did any of %d before. Measure more seeds with the failing build and a larger -budget:", rate.Runs) + command
	}
	return title + "the former rate of the failure is unknown. Measure it with the failing build:" + command
}

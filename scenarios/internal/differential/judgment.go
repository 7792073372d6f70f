package differential

import (
	"fmt"
	"slices"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/wire"
	"simulacrum/internal/verdict/excuse"
)

// judgment is the outcome of one episode on all references.
type judgment struct {
	// judgeOf has the most independent reference that agrees with each response. It is only looked up.
	judgeOf map[*wire.Response]*Reference
	// first and last are the reports of the references that have replayed the episode as it is.
	first, last *Report
	// mismatch is the first difference without an excuse, if any, and refutedBy is its reference.
	mismatch  *Difference
	refutedBy *Reference
}

// judgeEpisode replays an episode on one reference after another, until one agrees with all of it.
// PostgreSQL must come first. It gets a translation of an episode that it cannot follow to the end.
func judgeEpisode(e *Episode, excuses *excuse.Ledger, references []*Reference) (*judgment, error) {
	j := &judgment{judgeOf: map[*wire.Response]*Reference{}, last: &Report{}}
	for _, ref := range references {
		if ref.isPostgres && !e.Postgres {
			continue
		}
		r, err := ref.Replay(e, excuses)
		if err != nil {
			return nil, fmt.Errorf("the reference (%s) failed: %w", ref.Name, err)
		}
		if j.first == nil {
			j.first = r
		}
		j.last = r
		j.add(ref, r)
		if j.mismatch != nil || len(r.Excused)+r.Skipped == 0 {
			break
		}
	}
	pg := lists.Find(references, func(ref *Reference) bool { return ref.isPostgres })
	builtIn := lists.Find(references, func(ref *Reference) bool { return !ref.isPostgres })
	canTranslate := pg != nil && builtIn != nil
	if j.mismatch != nil || !canTranslate || j.postgresFollowed(e) {
		return j, nil
	}
	r, err := replayTranslated(e, pg, builtIn)
	if err != nil {
		return nil, fmt.Errorf("a reference failed: %w", err)
	}
	j.add(pg, r)
	return j, nil
}

// postgresFollowed reports whether PostgreSQL, as the first reference, has skipped only inspections.
func (j *judgment) postgresFollowed(e *Episode) bool {
	inspections := lists.Filter(e.Steps, func(s Step) bool { return s.Inspects })
	return e.Postgres && j.first.Skipped <= len(inspections)
}

// postgresJudgedEnd reports whether PostgreSQL has judged the last step of the episode.
func (j *judgment) postgresJudgedEnd(e *Episode) bool {
	steps := e.comparedSteps()
	if len(steps) == 0 || j.postgresFollowed(e) {
		return true
	}
	ref := j.judgeOf[steps[len(steps)-1].Got]
	return ref != nil && ref.isPostgres
}

// add records the report of a reference.
func (j *judgment) add(ref *Reference, r *Report) {
	for _, got := range r.confirmed {
		if ref.isPostgres || j.judgeOf[got] == nil {
			j.judgeOf[got] = ref
		}
	}
	if len(r.Mismatches) > 0 {
		j.mismatch, j.refutedBy = r.Mismatches[0], ref
	}
}

// comparedSteps returns the steps whose results a reference could judge.
func (e *Episode) comparedSteps() []Step {
	return lists.Filter(slices.Concat(e.Steps, e.laterSteps()), func(s Step) bool { return !s.IsPhysical() })
}

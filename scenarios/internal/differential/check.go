package differential

import (
	"errors"
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/internal/verdict/plant"
	"simulacrum/workloads/driver"
)

// Check implements driver.Workload. The references start only now, so they cannot affect the trace.
func (w *workload) Check(_ *history.History, ctx driver.Context) []checker.Verdict {
	v := checker.Verdict{Check: name, Valid: checker.Unknown}
	switch {
	case len(w.internal) > 0:
		step := w.internal[0]
		v.Valid, v.Ops, w.failure = checker.Violation, []int{step.Op}, &failure{op: step.Op}
		v.Summary, v.Details = "a statement returned "+outcome(step.Got), []string{"Statement: " + step.SQL}
	case ctx.Skewed:
		v.Valid, v.Unjudged, v.Summary = checker.OK, true, "clocks were further apart than the database allows, so reads may be stale"
	case w.builtIn == nil:
		v.Summary = "no reference is attached: run the workload alone, on simulated nodes"
	default:
		v = w.compare(ctx.Excuses)
	}
	if w.corpus != nil {
		v.Summary += " (" + w.corpus.String() + ")" // in parentheses, it is no part of a failure's signature
	}
	return []checker.Verdict{v}
}

// compare judges the run by PostgreSQL 15 and the built-in reference, or by the latter alone if that
// version is not installed.
func (w *workload) compare(excuses *excuse.Ledger) checker.Verdict {
	pg, stop, err := StartPostgres()
	switch {
	case errors.Is(err, postgres.ErrUnavailable):
		return withoutPostgres(w.judge(excuses, w.builtIn), err)
	case err != nil:
		return checker.Verdict{Check: name, Valid: checker.Unknown, Summary: "PostgreSQL did not start: " + err.Error()}
	}
	defer stop()
	return w.judge(excuses, pg, w.builtIn)
}

// withoutPostgres adds to a verdict why only the built-in reference has judged. That shares code with
// the database, so a pass also gets a warning, which a sweep prints too.
func withoutPostgres(v checker.Verdict, reason error) checker.Verdict {
	note := "only the built-in reference has judged, because " + reason.Error()
	v.Summary += " (" + note + ")" // in parentheses, it is no part of a failure's signature
	if v.Valid == checker.OK {
		v.Remarks.Add(checker.NotReached, note)
	}
	return v
}

// judge replays the episodes of the run, and notes the statement that differs.
func (w *workload) judge(excuses *excuse.Ledger, references ...*Reference) checker.Verdict {
	var r replayed
	if w.recording != nil {
		r = w.recording.judge(w.episodes, excuses, references)
	} else {
		r = judgeGenerated(w.episodes, excuses, references)
	}
	w.failure = r.failure
	return r.Verdict
}

// replayed is the verdict of some episodes. skipped counts the statements that no reference has run.
type replayed struct {
	checker.Verdict
	failure *failure
	skipped int
	// postgresStopped is set if PostgreSQL has not judged the end of some episode.
	postgresStopped bool
}

// judgeGenerated replays the episodes, and then shows with a planted anomaly that they could have failed.
func judgeGenerated(episodes []*Episode, excuses *excuse.Ledger, references []*Reference) replayed {
	r := replayAll(episodes, excuses, references, minSucceeded)
	verdicts := []checker.Verdict{r.Verdict}
	if !plant.Passed(verdicts) {
		return r
	}
	plant.Conclude(verdicts, func(yield func(plant.Trial) bool) {
		for _, e := range episodes {
			planted := e.withLostRow()
			replay := func() []checker.Verdict {
				return []checker.Verdict{replayAll([]*Episode{planted}, nil, references, minSucceeded).Verdict}
			}
			if planted != nil && !yield(plant.Trial{Anomaly: "a lost row", Planted: replay}) {
				return
			}
		}
	}, "let the run last longer")
	return replayed{Verdict: verdicts[0]}
}

// withLostRow returns a copy that ends with the first query with rows, and lacks one of them. It
// returns nil if there is no such query.
func (e *Episode) withLostRow() *Episode {
	i := slices.IndexFunc(e.Steps, func(s Step) bool { return s.IsQuery() && s.Got.Code == "" && len(s.Got.Rows) > 0 })
	if i < 0 {
		return nil
	}
	steps, got := slices.Clone(e.Steps[:i+1]), *e.Steps[i].Got
	got.Rows = got.Rows[1:]
	steps[i].Got = &got
	return &Episode{Generator: e.Generator, Database: e.Database, Steps: steps}
}

// replayAll judges each episode, and counts each statement for its most independent judge. The
// verdict is vacuous if fewer than needed statements succeed on both databases.
func replayAll(episodes []*Episode, excuses *excuse.Ledger, references []*Reference, needed int) replayed {
	v := replayed{Verdict: checker.Verdict{Check: name, Valid: checker.OK}}
	agreed := map[*Reference]int{} // nil counts the statements without a judge
	var succeeded, concurrent int
	for _, e := range episodes {
		j, err := judgeEpisode(e, excuses, references)
		if err != nil {
			v.Valid, v.Summary = checker.Unknown, err.Error()
			return v
		}
		if d := j.mismatch; d != nil {
			return replayed{Verdict: violation(e, j.refutedBy, d), failure: &failure{d.Op, j.refutedBy, d.Want.Code}}
		}
		for _, step := range e.comparedSteps() {
			agreed[j.judgeOf[step.Got]]++
		}
		succeeded += j.last.Succeeded
		v.skipped += j.last.Skipped
		v.postgresStopped = v.postgresStopped || !j.postgresJudgedEnd(e)
		if j.last.Skipped == 0 && e.laterSteps() != nil {
			concurrent += len(e.txns)
		}
	}
	count := func(name string, n int) { v.Counts = append(v.Counts, checker.Count{Name: name, N: int64(n)}) }
	var judged, selfJudged int
	for _, ref := range references {
		v.Summary += fmt.Sprintf("%d statements agree with %s, ", agreed[ref], ref.Name)
		count("agree with "+ref.Name, agreed[ref])
		judged += agreed[ref]
		if !ref.isPostgres {
			selfJudged += agreed[ref]
		}
	}
	v.Summary += fmt.Sprintf("and %d could not be judged; the database was its own only judge for %.1f %% of the judged statements",
		agreed[nil], 100*float64(selfJudged)/float64(max(judged, 1)))
	count("episodes", len(episodes))
	count("succeeded", succeeded)
	count("concurrent transactions", concurrent)
	count("not judged", agreed[nil])
	if succeeded < needed {
		v.Valid, v.Summary = checker.Vacuous, fmt.Sprintf("only %d statements succeeded on both databases", succeeded)
	}
	return v
}

// violation returns the verdict for a mismatch, with a script that reproduces it.
func violation(e *Episode, ref *Reference, d *Difference) checker.Verdict {
	script := d.Script()
	if e.Postgres || ref.isPostgres {
		script = "SET dialect = postgresql;\n" + script
	}
	return checker.Verdict{Check: name, Valid: checker.Violation, Ops: []int{d.Op},
		Summary: fmt.Sprintf("op %d differs from %s in its %s", d.Op, ref.Name, d.Part),
		Details: []string{"Statement: " + d.SQL + "\n" + d.Results(), "The statements that lead to it, derived from " + e.Source + ":\n" + script}}
}

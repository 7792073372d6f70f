package differential

import (
	"fmt"
	"slices"

	"simulacrum/internal/sqlgen/wire"
	"simulacrum/scenarios/internal/corpus"
)

// PostgreSQL cannot replay an episode of the other dialect, nor the rest of one after a known
// difference has changed the state. The built-in reference can, but it shares the database's bugs.
//
// A translation is a variant of such an episode that PostgreSQL can follow. It runs on both
// references in PostgreSQL's dialect, without the effects of the statements on which they differ.
// Wherever the built-in reference still gives the response that the cluster gave, neither the dialect
// nor the omissions matter, and PostgreSQL judges that response. For example:
//
//	statement                 cluster  built-in  PostgreSQL
//	UPSERT INTO t VALUES (1)  ok       undone    refused
//	SELECT count(*) FROM t    1        0         0           not judged
//	SELECT count(*) FROM u    5        5         6           a violation

// maxTranslations bounds the attempts for one episode. Each costs a database on both references.
const maxTranslations = 4

// translatedStep has a portable statement, and the cluster's response to the original.
type translatedStep struct {
	Step
	want    *wire.Response // from PostgreSQL
	omitted bool
}

// translation holds the steps of each session of an episode.
type translation struct {
	pg, builtIn *Reference
	episode     *Episode // has only the database and the dialect
	sessions    [][]*translatedStep
}

// replayTranslated returns the responses of an episode that PostgreSQL confirms or refutes in a
// translation. An error means that a reference has failed.
func replayTranslated(e *Episode, pg, builtIn *Reference) (*Report, error) {
	x := &translation{pg: pg, builtIn: builtIn, episode: &Episode{Generator: &corpus.Generator{Postgres: true}, Database: e.Database}}
	for _, steps := range [][]Step{e.Steps, e.laterSteps()} {
		var translated []*translatedStep
		for _, step := range steps {
			if !step.IsPhysical() && !step.Inspects {
				step.Statement = step.Portable()
				translated = append(translated, &translatedStep{Step: step})
			}
		}
		x.sessions = append(x.sessions, translated)
	}
	report := &Report{}
	for range maxTranslations {
		if err := x.run(pg, askPostgres); err != nil {
			return nil, err
		}
		diverged, err := x.compare(report)
		if err != nil || !diverged || len(report.Mismatches) > 0 {
			return report, err
		}
	}
	return report, nil
}

// run calls exec for each step that is not omitted, in a new database of a reference.
func (x *translation) run(ref *Reference, exec func(session, *translatedStep) *wire.Response) error {
	return ref.withDatabase(x.episode, func(open func() (session, error)) error {
		for _, steps := range x.sessions {
			if err := runSession(open, steps, exec); err != nil {
				return fmt.Errorf("the translation on %s: %w", ref.Name, err)
			}
		}
		return nil
	})
}

func runSession(open func() (session, error), steps []*translatedStep, exec func(session, *translatedStep) *wire.Response) error {
	if len(steps) == 0 {
		return nil
	}
	s, err := open()
	if err != nil {
		return err
	}
	defer s.Close()
	for _, step := range steps {
		if step.omitted {
			continue
		}
		if r := exec(s, step); r.Fatal {
			return fmt.Errorf("%s: %w", step.SQL, errorOf(r))
		}
	}
	return nil
}

// askPostgres runs a step, and stores the response in it.
func askPostgres(s session, step *translatedStep) *wire.Response {
	step.want = s.execOrTry(step.Statement, step.isUndone())
	return step.want
}

// compare runs the steps on the built-in reference, and adds PostgreSQL's judgments to report until
// the states of the references may differ. It reports whether that happened, and omits the steps that
// cause it from the next attempt.
func (x *translation) compare(report *Report) (diverged bool, err error) {
	r := &replayer{ref: x.pg}
	err = x.run(x.builtIn, func(s session, step *translatedStep) *wire.Response {
		undo := step.isUndone() || Step{Statement: step.Statement, Got: step.want}.isUndone()
		local := Step{Statement: step.Statement, Got: s.execOrTry(step.Statement, undo), Op: step.Op}
		r.Report = Report{}
		r.compare(local, step.want, undo)
		if !diverged && dialectsAgree(step, local.Got) {
			report.Mismatches = slices.Concat(report.Mismatches, r.Mismatches)
			if r.Agreed > 0 {
				report.confirmed = append(report.confirmed, step.Got)
			}
		}
		// Later steps may differ only because of the first one. Omitting them too saves attempts.
		step.omitted = r.diverged
		diverged = diverged || r.diverged
		return local.Got
	})
	return diverged, err
}

// dialectsAgree reports whether a translated step has given the cluster's response. The dialects
// name columns differently, which matters only if that is where PostgreSQL differs.
func dialectsAgree(step *translatedStep, local *wire.Response) bool {
	part := differingPart(step.Statement, step.Got, local)
	return part == "" || part == "names" && differingPart(step.Statement, local, step.want) != "names"
}

package differential

import (
	"fmt"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/scenarios/internal/corpus"
)

// Record creates the episode's database, and records the statements that run sends to it. It returns
// an error with a script if a statement gets no result.
func (e *Episode) Record(dial Dial, run func(corpus.Session)) error {
	s, err := e.create(dial)
	if err != nil {
		return err
	}
	defer s.Close()
	var last Step
	run(&recorder{session: s, episode: e, stopped: func() bool { return false },
		send: func(s session, statement *corpus.Statement) Step {
			last = Step{Statement: statement, Got: s.exec(statement)}
			return last
		}})
	if e.lost == nil {
		return nil
	}
	var applied []*corpus.Statement
	for _, step := range e.Steps {
		if step.Got.Code == "" {
			applied = append(applied, step.Statement)
		}
	}
	d := Difference{Step: last, Related: related(applied, last.Statement)}
	return fmt.Errorf("%s, after:\n%s", outcome(last.Got), d.Script())
}

// LoseResponse makes step i the last of the first session, with an unknown outcome. The steps after
// it become the final reads.
func (e *Episode) LoseResponse(i int) {
	e.Steps, e.lost, e.audit = e.Steps[:i], e.Steps[i].Statement, e.Steps[i+1:]
}

// CommitAt makes the last steps concurrent transactions with the given timestamps.
func (e *Episode) CommitAt(times ...int64) {
	first := len(e.Steps) - len(times)
	for i, at := range times {
		e.txns = append(e.txns, &txn{steps: []Step{e.Steps[first+i]}, commit: history.Timestamp{Wall: at}})
	}
	e.Steps = e.Steps[:first]
}

// Judge returns the verdict of generated episodes.
func Judge(episodes []*Episode, excuses *excuse.Ledger, references ...*Reference) checker.Verdict {
	return judgeGenerated(episodes, excuses, references).Verdict
}

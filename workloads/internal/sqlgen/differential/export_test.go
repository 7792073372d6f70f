package differential

import "simulacrum/workloads/internal/sqlgen/corpus"

// Record creates the episode's database, and records the statements that run sends to it.
func (e *Episode) Record(dial Dial, run func(corpus.Session)) error {
	s, err := e.create(dial)
	if err != nil {
		return err
	}
	defer s.Close()
	run(&recorder{session: s, episode: e, stopped: func() bool { return false },
		send: func(s session, statement *corpus.Statement) Step {
			return Step{Statement: statement, Got: s.exec(statement)}
		}})
	return nil
}

// Lost returns the statement that got no response, or nil.
func (e *Episode) Lost() *corpus.Statement { return e.lost }

package differential

import (
	"slices"

	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/wire"
	"simulacrum/scenarios/internal/corpus"
)

// Step is a statement with the response of the database under test.
type Step struct {
	*corpus.Statement
	// Got is nil if the response was lost.
	Got *wire.Response
	// Op is the statement's operation in the history.
	Op int
}

// Episode records all that has happened in one database.
type Episode struct {
	*corpus.Generator
	Database string
	// Steps are those of the first session.
	Steps []Step

	// lost is the last statement of the first session, if its outcome is unknown.
	lost *corpus.Statement
	// txns ran concurrently after that session. They are in the order of their commit requests.
	txns []*txn
	// units has all of that phase, also what did not commit. If unordered is set, it cannot be replayed.
	units     []*unit
	unordered bool
	// sent has the statements of both phases, whatever their outcome.
	sent []*corpus.Statement
	// writers counts the open sessions of the first two phases.
	writers int
	// audit has the final reads of the tables.
	audit []Step
	// recordedLater replaces txns and audit in the episode of a recording.
	recordedLater []Step
}

// txn is a transaction that has requested its commit.
type txn struct {
	steps  []Step
	commit history.Timestamp // zero if the outcome is unknown
}

// NewEpisode returns an episode that has not run yet.
func NewEpisode(c *corpus.Corpus, seed uint64, database string) *Episode {
	return &Episode{Generator: c.Generator(seed, database), Database: database}
}

// connect opens a session on the episode's database, in a cluster or the built-in reference.
func (e *Episode) connect(dial Dial) (session, error) {
	settings := []string{"_pq_.report_commits", "on"}
	if e.Postgres {
		settings = append(settings, "dialect", "postgresql")
	}
	return connect(dial, e.Database, settings...)
}

// create creates the episode's database, and opens a session on it.
func (e *Episode) create(dial Dial) (session, error) {
	sql := "CREATE DATABASE " + e.Database
	if e.Postgres {
		sql = "SET dialect = postgresql; " + sql
	}
	if err := execOnce(dial, "defaultdb", sql); err != nil {
		return session{}, err
	}
	return e.connect(dial)
}

// laterSteps returns the steps after the first session in serial order, or none if they have no
// such order or a lost response has left the state unknown.
func (e *Episode) laterSteps() (steps []Step) {
	if e.unordered || slices.ContainsFunc(e.txns, func(x *txn) bool { return x.commit.IsZero() }) || e.lost != nil && mayCommitInParts(e.lost) {
		return nil
	}
	// With equal timestamps, a transaction that has read another's write requested its commit later.
	for _, x := range slices.SortedStableFunc(slices.Values(e.txns), func(a, b *txn) int { return a.commit.Compare(b.commit) }) {
		steps = append(steps, x.steps...)
	}
	return slices.Concat(steps, e.audit, e.recordedLater)
}

// mayCommitInParts reports whether a statement can have an effect although it fails.
func mayCommitInParts(s *corpus.Statement) bool {
	return s.Mentions("call", "concurrently") || s.Mentions("do") && s.Mentions("commit", "rollback")
}

// recorder is the first session of an episode. It implements corpus.Session.
type recorder struct {
	session
	episode *Episode
	// send runs a statement, and stopped reports whether the run is over.
	send    func(session, *corpus.Statement) Step
	stopped func() bool
}

// Exec implements corpus.Session.
func (r *recorder) Exec(s *corpus.Statement) *wire.Response {
	if r.stopped() {
		return nil
	}
	e, wasInTxn := r.episode, r.InTxn()
	e.lost = s // the client may die during the call
	step := r.send(r.session, s)
	switch {
	case !interrupted(step.Got):
		e.Steps = append(e.Steps, step)
	case !aborted(step.Got) || mayCommitInParts(s) || !wasInTxn && s.Mentions("fetch", "move"):
		return nil
	case wasInTxn:
		if r.Exec(corpus.Parse("ROLLBACK")) == nil {
			return nil
		}
	}
	e.lost = nil
	if r.Status == 'E' && r.Exec(corpus.Parse("ROLLBACK")) == nil {
		return nil
	}
	return step.Got
}

package differential

import (
	"cmp"
	"fmt"
	"sync" //determinism:ok the corpus is immutable, and the verdict has its digest
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/host/suites"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/scenarios/internal/corpus"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/sessions"
)

// name is that of the workload and of its check.
const name = "corpus"

// LoadCorpus returns the corpus, with the public scripts if suites.Variable names their folder.
var LoadCorpus = sync.OnceValues(func() (*corpus.Corpus, error) {
	public, err := suites.SQLScripts()
	if err != nil {
		return nil, err
	}
	return corpus.Load(public)
})

// Definition returns the workload's entry in the registry.
func Definition() driver.Definition {
	return driver.Definition{Name: name, Reads: "think recording", SQL: true, ChangesSchema: true, Inputs: suites.SQLScripts,
		Doc: "SQL: mutated and spliced statements of the SQL tests, replayed on PostgreSQL or the built-in reference",
		New: func(b *driver.Base) (driver.Workload, error) {
			w := &workload{Opaque: driver.Opaque{Base: b, Key: name}}
			var err error
			if w.recording, err = parseRecording(b.Recording); w.recording == nil {
				w.corpus, err = LoadCorpus()
			}
			return w, err
		}}
}

type workload struct {
	driver.Opaque
	// Either corpus or recording is set.
	corpus    *corpus.Corpus
	recording *recording
	builtIn   *Reference
	// honorsLevels is set unless the cluster runs all transactions as SERIALIZABLE.
	honorsLevels bool

	databases int
	episodes  []*Episode
	// contended is the last episode whose first session has ended, and pending are the units
	// that all clients still have to run on its tables.
	contended *Episode
	pending   [][]*corpus.Statement
	auditor   string
	// internal has the internal errors, also those of statements that are not replayed.
	internal []Step
	failure  *failure
}

var _ driver.Recordable = (*workload)(nil)

// SetBuiltIn must be called before Check, with the arguments of BuiltIn.
func (w *workload) SetBuiltIn(ref *serial.Reference, withServer func(use func(Dial)) error) {
	w.builtIn = BuiltIn(ref, withServer)
}

// SetHonorsLevels records whether the cluster has weak isolation levels.
func (w *workload) SetHonorsLevels(honors bool) { w.honorsLevels = honors }

// Setup implements driver.Workload.
func (w *workload) Setup(t env.Task, c *driver.Client) error { return driver.AwaitNodes(t, c) }

// client is one incarnation of a client.
type client struct {
	*workload
	*driver.Client
	task env.Task
	dial Dial
}

func (w *workload) newClient(t env.Task, c *driver.Client) *client {
	return &client{workload: w, Client: c, task: t, dial: sessions.Simulated(t, c).Dial}
}

// Run implements driver.Workload.
func (w *workload) Run(t env.Task, dc *driver.Client) {
	c := w.newClient(t, dc)
	if w.recording != nil {
		c.playRecording()
		return
	}
	for !c.Done() && t.Sleep(w.Backoff(dc)) == nil {
		c.runEpisode()
	}
}

// newEpisode returns the next episode of the run. The first is on the tour of the corpus, so a range
// of seeds runs all examples.
func (c *client) newEpisode() *Episode {
	c.databases++
	database := fmt.Sprint("e", c.databases)
	if c.databases == 1 {
		return &Episode{Generator: c.corpus.TourGenerator(c.Seed, c.Rand.Uint64(), database), Database: database}
	}
	return NewEpisode(c.corpus, c.Rand.Uint64(), database)
}

// runEpisode runs the first session of a new episode, and leaves its second phase to all clients.
func (c *client) runEpisode() {
	e := c.newEpisode()
	if c.runFirstSession(e, e.Run) && e.lost == nil && !c.Done() {
		contention := e.Contention()
		e.unordered = !contention.Serializable
		c.contended, c.pending = e, contention.Units
	}
}

// runFirstSession creates the database of an episode and calls run, and reports whether it could.
func (c *client) runFirstSession(e *Episode, run func(corpus.Session)) bool {
	op := c.BeginOpaque(name)
	s, err := e.create(c.dial)
	c.Tolerate(op, err)
	c.FinishOpaque(op, err)
	if err != nil {
		return false
	}
	defer s.Close()
	e.writers++
	defer func() { e.writers-- }()
	c.episodes = append(c.episodes, e)
	var began int64 // of the open transaction
	run(&recorder{session: s, episode: e, stopped: c.Done, send: func(s session, statement *corpus.Statement) Step {
		if !s.InTxn() {
			c.contend()
			began = c.Now()
		}
		_ = c.task.Sleep(c.Pause(c.Think)) // the request fails if the task has ended
		e.sent = append(e.sent, statement)
		return c.sendClaiming(s, statement, func() excuse.Claim {
			return excuse.Claim{From: began, ReadCommitted: c.honorsLevels && e.ReadCommitted}
		})
	}})
	return true
}

// send runs a statement as an operation of the history.
func (c *client) send(s session, statement *corpus.Statement) Step {
	return c.sendClaiming(s, statement, func() excuse.Claim { return excuse.Claim{} })
}

// sendClaiming is like send. If the statement is interrupted, it calls known for the evidence of
// the cause.
func (c *client) sendClaiming(s session, statement *corpus.Statement, known func() excuse.Claim) Step {
	op := c.BeginOpaque(name)
	op.Text = statement.SQL
	driver.MarkSchemaChange(op, statement.SQL)
	step := Step{Statement: statement, Got: s.exec(statement), Op: op.ID}
	var err error
	if interrupted(step.Got) {
		err = errorOf(step.Got)
		claim := known()
		claim.From, claim.NoWait = cmp.Or(claim.From, op.Call), statement.Mentions("nowait")
		if statement.Mentions("statistics") && statement.Mentions("system") { // docs/sql.md limits this wait of AS OF SYSTEM TIME
			claim.LockTimeout = time.Second
		}
		c.TolerateClaim(op, err, claim)
	}
	if step.Got.Code == serial.CodeInternal {
		c.internal = append(c.internal, step)
	}
	c.FinishOpaque(op, err)
	return step
}

// Final implements driver.Workload. The first client reads the tables of all episodes.
func (w *workload) Final(t env.Task, dc *driver.Client) driver.Final {
	c := w.newClient(t, dc)
	var unread []*Episode
	if w.auditor == "" {
		w.auditor, unread = dc.Name(), w.episodes
	}
	return driver.RetryFinal(t, "the tables", func() error {
		for ; len(unread) > 0; unread = unread[1:] {
			if err := c.audit(unread[0]); err != nil {
				return err
			}
			if c.Progress != nil {
				c.Progress()
			}
		}
		return execOnce(c.dial, "defaultdb", "SHOW TABLES")
	})
}

// audit reads the tables of an episode, unless a client is still writing: the replay puts these
// reads last.
func (c *client) audit(e *Episode) error {
	if e.writers > 0 {
		return nil
	}
	s, err := e.connect(c.dial)
	if err != nil {
		return err
	}
	defer s.Close()
	for _, read := range e.TableReads()[len(e.audit):] {
		step := c.send(s, read)
		if interrupted(step.Got) {
			return errorOf(step.Got)
		}
		e.audit = append(e.audit, step)
	}
	return nil
}

// A run continues until it has minStatements. It is vacuous unless minSucceeded of them succeed on
// both databases.
const minStatements, minSucceeded = 500, 100

// BelowQuota implements driver.Quota.
func (w *workload) BelowQuota(*history.History) bool {
	if r := w.recording; r != nil {
		return r.ended < len(r.episodes)
	}
	n := 0
	for _, e := range w.episodes {
		n += len(e.Steps)
	}
	return n < minStatements
}

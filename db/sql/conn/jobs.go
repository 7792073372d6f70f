package conn

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// working is a job that this node works on.
type working struct {
	id   int64
	over env.Promise[struct{}] // this node does nothing more for it
}

func (s *Server) working(id int64) *working {
	if i := slices.IndexFunc(s.jobs, func(w *working) bool { return w.id == id }); i >= 0 {
		return s.jobs[i]
	}
	return nil
}

// watch looks for jobs whose holders are silent, for as long as there are jobs. A node does so from its first lease on, and whenever it
// hears of a change.
func (s *Server) watch() {
	if s.watcher != nil {
		s.watcher.Wake()
		return
	}
	s.watcher = s.cfg.Env.Go("sql: watch jobs", func(t env.Task) {
		defer func() { s.watcher = nil }()
		for {
			silent, next, err := schema.Unfinished(t, s.cfg.DB, s.cfg.Clock)
			if err == nil && len(silent) == 0 && next == 0 {
				return
			}
			for _, id := range silent {
				if s.working(id) != nil {
					continue
				}
				err := s.cfg.DB.Txn(t, func(tx *kv.TxnHandle) error { return schema.Take(t, tx, id, s.cfg.Name) })
				if err == nil {
					s.cfg.Env.Probe(ProbeJobTaken)
					s.work(id)
				}
			}
			if len(silent) > 0 || err != nil {
				next = 0
			}
			if t.Sleep(schema.BeatEvery) != nil {
				return
			}
			if next -= schema.BeatEvery; next > 0 {
				t.Park("sql: watch jobs", next)
			}
			if t.Err() != nil {
				return
			}
		}
	})
}

// work goes on with a job that this node holds, in a task of its own.
func (s *Server) work(id int64) {
	if s.working(id) != nil {
		return
	}
	s.prepare()
	w := &working{id: id}
	s.jobs = append(s.jobs, w)
	s.cfg.Env.Go("sql: schema change", func(t env.Task) {
		beats := s.cfg.Env.Go("sql: schema change is alive", func(t env.Task) {
			for t.Sleep(schema.BeatEvery) == nil {
				schema.Beat(t, s.cfg.DB, s.cfg.Clock, id, s.cfg.Name)
			}
		})
		c := newConn(s, 0, Options{})
		c.fills = true // the first attempt most likely finds that it has to wait for leases, and needs no turn for that
		for s.step(t, c, id) {
		}
		beats.Cancel(env.ErrCanceled)
		s.jobs = slices.DeleteFunc(s.jobs, func(o *working) bool { return o == w })
		w.over.Resolve(struct{}{}, nil)
	})
}

// stepPause is how long a job waits after an error that has nothing to do with the data.
const stepPause = 500 * time.Millisecond

// step makes the next step of a job, and reports whether another may follow.
func (s *Server) step(t env.Task, c *Conn, id int64) (more bool) {
	c.start(nil)
	var j *schema.Job
	var made *schema.Editor
	err := c.inJob(t, func(e *schema.Editor) (err error) {
		made = e
		j, err = e.Continue(id, s.cfg.Name)
		c.fills = !e.Publishes() // for the next attempt, if this one fails
		return err
	})
	if err == nil {
		c.fills = j.Fills()
	}
	var busy *schema.InUse
	switch {
	case t.Err() != nil, errors.Is(err, schema.ErrNotHeld):
		return false
	case err == nil && (j.Status.Ended() || made.Published() == 0):
		return !j.Status.Ended()
	case err == nil:
		return s.catalogs.Await(t, made.Published(), c.announce) == nil || t.Sleep(stepPause) == nil
	case errors.As(err, &busy):
		return s.catalogs.Await(t, busy.Version, c.announce) == nil || t.Sleep(stepPause) == nil
	case ofData(err) && j != nil && !j.Back:
		cause := err
		err = c.inJob(t, func(e *schema.Editor) error { return e.Fail(id, s.cfg.Name, cause) })
	}
	if err != nil {
		s.cfg.Env.Log("sql: job %d: %v", id, err)
		return t.Sleep(stepPause) == nil
	}
	return true
}

// ofData reports that a job cannot succeed as the rows are.
func ofData(err error) bool {
	var own *sqlstate.Error
	return errors.As(err, &own) && own.Code != sqlstate.QueryCanceled
}

// inJob runs a step in a transaction.
func (c *Conn) inJob(t env.Task, fn func(e *schema.Editor) error) error {
	for {
		if err := c.begin(t, false); err != nil {
			return err
		}
		err := c.edit(t, fn)
		if err == nil {
			c.s.cfg.Env.Probe(ProbeJobStep)
			err = c.commit(t)
		}
		if err == nil {
			return nil
		}
		if !c.again(t, err) {
			if c.txn != nil {
				c.rollback(t)
			}
			return err
		}
	}
}

// edit runs a change of the schema in the transaction that is open, which reads the newest descriptors.
func (c *Conn) edit(t env.Task, fn func(e *schema.Editor) error) error {
	x := c.txn
	online := c.s.catalogs.Online()
	turn := (c.tries > 0 || online) && !c.fills && x.ran == 0 && x.cat == nil
	if x.claim != nil && !x.alone { // before it has read anything
		if err := c.alone(t); err != nil {
			return err
		}
	}
	if turn {
		if err := schema.InTurn(t, x.tx); err != nil {
			return err
		}
	}
	cat, err := c.forChange(t)
	if err != nil {
		return err
	}
	x.ran++
	x.edits = true
	if err := x.tx.Step(); err != nil {
		return err
	}
	run := &internal{c: c, t: t, cat: cat}
	e := cat.Edit(t, run)
	if turn {
		e.HasTurn()
	}
	if x.alone {
		e.Alone()
	}
	e.Places, e.Retried = c.s.regions(), c.tries > 0
	if err := fn(e); err != nil {
		return err
	}
	if online && x.explicit && x.claim == nil && !run.shared {
		x.splits = append(x.splits, e.Splits...)
		return e.Keep()
	}
	return c.write(t, e)
}

// publish writes what an explicit transaction has changed of the schema, and kept until its commit.
func (c *Conn) publish(t env.Task) error {
	cat := c.txn.cat
	if cat == nil {
		return nil
	}
	e := cat.Publish(t, &internal{c: c, t: t, cat: cat})
	if e == nil {
		return nil
	}
	return c.write(t, e)
}

// write writes a change of the schema: from then on others wait for the end of the transaction.
func (c *Conn) write(t env.Task, e *schema.Editor) error {
	err := e.Finish()
	if errors.Is(err, schema.ErrAlone) {
		if err = c.alone(t); err == nil {
			e.Alone()
			err = e.Finish()
		}
	}
	if err != nil {
		return err
	}
	x := c.txn
	if c.s.cfg.Schema != nil {
		x.made = append(x.made, e.Made()...)
	}
	x.garbage, x.splits, x.jobs = append(x.garbage, e.Garbage...), append(x.splits, e.Splits...), append(x.jobs, e.Jobs...)
	return nil
}

// forChange is the catalog for a change of the schema: whatever the transaction has done by now must hold for the newest descriptors.
func (c *Conn) forChange(t env.Task) (*schema.Catalog, error) {
	x := c.txn
	if x.lease == nil {
		if x.cat == nil {
			c.stale = true // no lease
		}
		defer func() { c.stale = false }()
		return c.catalog(t)
	}
	cat, err := c.newest(t)
	if err != nil {
		return nil, err
	}
	if x.ran > 0 && cat.Version() != x.cat.Version() {
		return nil, sqlstate.New(sqlstate.SerializationFailure, "restart transaction: the schema has changed").
			WithHint("Run the transaction again from its beginning.")
	}
	x.footing.end()
	x.cat = cat
	return cat, nil
}

// jobStatement runs CANCEL, PAUSE and RESUME JOB.
func (c *Conn) jobStatement(t env.Task, s *tree.Cancel) error {
	if s.What != "JOB" {
		return sqlstate.New(sqlstate.FeatureNotSupported, "%s %s is not supported yet", s.Verb, s.What).At(s.Position())
	}
	if err := c.begin(t, false); err != nil {
		return err
	}
	cat, err := c.catalog(t)
	if err != nil {
		return err
	}
	sql := "SELECT (" + tree.String(s.X) + ")::INT8"
	if q, ok := s.X.(*tree.Subquery); ok {
		sql = tree.String(q.Query)
	}
	var ids []int64
	err = (&internal{c: c, t: t, cat: cat, user: true}).Run(sql, func(b *types.Batch) error {
		for i := range b.N {
			id, ok := b.Cols[0].Get(i).(types.Int)
			if !ok {
				return sqlstate.New(sqlstate.InvalidParameterValue, "%s JOB needs the number of a job", s.Verb)
			}
			ids = append(ids, int64(id))
		}
		return nil
	})
	if err != nil {
		return err
	}
	may := func(owner string) bool { return owner == c.session.User || cat.IsAdmin(c.session.User) }
	for _, id := range ids {
		works, err := schema.Ask(t, c.txn.tx, id, s.Verb, c.s.cfg.Name, may)
		if err != nil {
			return err
		}
		if works {
			c.txn.jobs = append(c.txn.jobs, id)
		}
	}
	return c.out.add(event{done: true, tag: s.Verb + " JOBS " + strconv.Itoa(len(ids)), data: true})
}

// otherwise prepares another way to change the schema, if err asks for one.
func (c *Conn) otherwise(t env.Task, err error) (again, ok bool) {
	var busy *schema.InUse
	switch {
	case c.txn == nil || c.txn.explicit || c.txn.told || c.out.sent:
		return false, false
	case errors.Is(err, schema.ErrWhole):
		c.rollback(t)
		c.whole = true
	case errors.As(err, &busy) && c.id != 0:
		c.rollback(t)
		c.s.catalogs.Await(t, busy.Version, c.announce) // after an error the next attempt looks again
		return t.Err() == nil, true
	case c.txn.edits && retryable(err) && !c.left():
		claim := c.txn.claim
		c.txn.claim = nil
		c.rollback(t) // which removes its locks: others are in the same case
		c.spare = claim
		return c.s.standBack(t, &c.tries) == nil, true
	default:
		return false, false
	}
	return true, true
}

// mostBack is the longest that a change of the schema stands back for others.
const mostBack = 5 * time.Second

// standBack waits before a change of the schema is tried again. All of them write the version: if each went on at once, with its locks, they could
// keep each other from it for ever.
func (s *Server) standBack(t env.Task, tries *int) error {
	if *tries++; *tries < 4 {
		return nil // it waits for its turn
	}
	return t.Sleep(time.Duration(s.rand.Int64N(int64(min(100*time.Millisecond<<min(*tries, 10), mostBack)))))
}

// finishJob waits for the job of a statement that has committed its first step, and until all nodes use what it has made. The error is
// that of the job. A client that does not wait any longer does not end the job.
func (c *Conn) finishJob(t env.Task, id int64) error {
	if c.deadline != 0 { // the wait is a part of the statement
		defer t.SetDeadline(t.SetDeadline(env.DeadlineBy(t, c.deadline)))
	}
	for {
		if w := c.s.working(id); w != nil {
			if _, err := w.over.Wait(t, "sql: schema change", time.Second); err != nil && !errors.Is(err, env.ErrTimeout) {
				return err
			}
		}
		if c.left() || c.canceled {
			return errCanceled
		}
		var j *schema.Job
		err := c.s.cfg.DB.Txn(t, func(tx *kv.TxnHandle) (err error) {
			j, err = schema.ReadJob(t, tx, id)
			return err
		})
		switch {
		case err != nil && t.Err() != nil:
			return err
		case err != nil:
		case j == nil:
			return sqlstate.New(sqlstate.Internal, "job %d has no record", id)
		case j.Status == schema.JobPaused:
			return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "job %d was paused before it completed", id).WithHint("RESUME JOB goes on with it.")
		case j.Status.Ended():
			err := c.adopted(t) // after a failure, too: writers obey a constraint until they know that it is gone
			if j.Err() != nil {
				return j.Err()
			}
			return err
		}
		if err := t.Sleep(stepPause); err != nil {
			return err
		}
	}
}

// adopted waits until all nodes use the newest descriptors.
func (c *Conn) adopted(t env.Task) error {
	var version int64
	err := c.s.cfg.DB.Txn(t, func(tx *kv.TxnHandle) error {
		cat, err := c.s.catalogs.Open(t, tx, &c.session, nil)
		if err == nil {
			version = cat.Version()
		}
		return err
	})
	if err == nil {
		err = c.s.catalogs.Await(t, version, c.announce)
	}
	return err
}

// ProbeJobStep marks that a node is about to commit a step of a job.
const ProbeJobStep env.Probe = "sql: step of a schema change, before its commit"

// ProbeJobTaken marks that a node is about to go on with a job of another.
const ProbeJobTaken env.Probe = "sql: job of a silent node taken over"

package jobs

import (
	"errors"
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// ProbeAdopted marks that a node is about to continue the job of another node.
const ProbeAdopted env.Probe = "sql: job of a silent node taken over"

// Probes lists the probes of the package.
func Probes() []env.Probe { return []env.Probe{ProbeAdopted} }

// pollInterval is the pause after a transient error, and between two reads of a job's status.
const pollInterval = 500 * time.Millisecond

// Session runs the steps of one job.
type Session interface {
	// RunStep calls fn in a transaction and commits it, with automatic retries.
	RunStep(t env.Task, fn func(*schema.Editor) error) error
	// SetBackfill declares whether the next attempt only writes rows. Such a step does not queue
	// behind other schema changes.
	SetBackfill(bool)
}

// Config is what a Registry needs from its node.
type Config struct {
	Env      env.Env
	DB       *kv.DB
	Clock    *hlc.Clock
	Holder   string // name of this incarnation of the node
	Catalogs *schema.Cache
	// Announce asks all nodes to look for new descriptors.
	Announce   func()
	NewSession func() Session
	Stepper    Stepper // may be nil
	Members    Members // is needed only below the newest cluster version
}

// Registry tracks the jobs that run on one node.
type Registry struct {
	cfg     Config
	running []*worker
	adopter env.Task // nil while the cluster has no unfinished jobs
	// stale is set if Watch was called since the adopter began to read the jobs. Wake alone would
	// be lost while the adopter reads or sleeps.
	stale bool
}

// worker is a job that runs on this node.
type worker struct {
	id      int64
	stopped env.Promise[struct{}]
}

// NewRegistry returns a registry. It starts no task until there are jobs.
func NewRegistry(cfg Config) *Registry { return &Registry{cfg: cfg} }

func (r *Registry) worker(id int64) *worker {
	if i := slices.IndexFunc(r.running, func(w *worker) bool { return w.id == id }); i >= 0 {
		return r.running[i]
	}
	return nil
}

// Watch adopts jobs whose holders have stopped sending heartbeats, for as long as any job is
// unfinished. A node calls it when it first leases descriptors, and after each schema change.
// Each call is followed by a new read of the jobs.
func (r *Registry) Watch() {
	if r.adopter != nil {
		r.stale = true
		r.adopter.Wake()
		return
	}
	r.adopter = r.cfg.Env.Go("sql: watch jobs", func(t env.Task) {
		defer func() { r.adopter = nil }()
		for t.Err() == nil {
			r.stale = false
			orphans, next, err := schema.Unfinished(t, r.cfg.DB, r.cfg.Clock)
			if err == nil && len(orphans) == 0 && next == 0 && !r.stale {
				return
			}
			for _, id := range orphans {
				r.adopt(t, id)
			}
			if len(orphans) > 0 || err != nil {
				next = 0
			}
			if t.Sleep(schema.BeatEvery) != nil {
				return
			}
			if next -= schema.BeatEvery; next > 0 && !r.stale {
				t.Park("sql: watch jobs", next)
			}
		}
	})
}

func (r *Registry) adopt(t env.Task, id int64) {
	if r.worker(id) != nil {
		return
	}
	if r.cfg.DB.Txn(t, func(tx *kv.TxnHandle) error { return schema.Take(t, tx, id, r.cfg.Holder) }) == nil {
		r.cfg.Env.Probe(ProbeAdopted)
		r.Start(id)
	}
}

// Start runs a job that this node holds in a new task, unless it is already running.
func (r *Registry) Start(id int64) {
	if r.worker(id) != nil {
		return
	}
	w := &worker{id: id}
	r.running = append(r.running, w)
	r.cfg.Env.Go("sql: schema change", func(t env.Task) {
		heartbeat := r.cfg.Env.Go("sql: schema change is alive", func(t env.Task) {
			for t.Sleep(schema.BeatEvery) == nil {
				schema.Beat(t, r.cfg.DB, r.cfg.Clock, id, r.cfg.Holder)
			}
		})
		s := r.cfg.NewSession()
		s.SetBackfill(true) // the first attempt usually only finds that it must wait for old leases
		for r.step(t, s, id) {
		}
		heartbeat.Cancel(env.ErrCanceled)
		r.running = slices.DeleteFunc(r.running, func(o *worker) bool { return o == w })
		w.stopped.Resolve(struct{}{}, nil)
	})
}

// step runs the next step of a job and reports whether another may follow.
func (r *Registry) step(t env.Task, s Session, id int64) (more bool) {
	r.beforeStep(t, id)
	var job *schema.Job
	var editor *schema.Editor
	err := s.RunStep(t, func(e *schema.Editor) (err error) {
		if editor != nil {
			e.Attempts = editor.Attempts + 1
		}
		editor = e
		job, err = e.Continue(id, r.cfg.Holder)
		// In case this attempt is retried. A backfill conflicts with every schema change that commits
		// meanwhile, so one that keeps failing queues with them instead of starving.
		s.SetBackfill(!e.Publishes() && e.Attempts == 0)
		return err
	})
	if err == nil {
		if s.SetBackfill(job.Fills()); job.MigratesTo() != 0 {
			err = r.afterMigrationStep(t, s, job)
		}
	}
	var inUse *schema.InUse
	switch {
	case t.Err() != nil, errors.Is(err, schema.ErrNotHeld):
		return false
	case err == nil && (job.Status.Ended() || editor.Published() == 0):
		return !job.Status.Ended()
	case err == nil:
		return r.awaitLeases(t, editor.Published())
	case errors.As(err, &inUse):
		return r.awaitLeases(t, inUse.Version)
	case isPermanent(err) && job != nil && !job.Back:
		cause := err
		err = s.RunStep(t, func(e *schema.Editor) error { return e.Fail(id, r.cfg.Holder, cause) })
	}
	if err != nil {
		r.cfg.Env.Log("sql: job %d: %v", id, err)
		return t.Sleep(pollInterval) == nil
	}
	return true
}

// awaitLeases waits until no node leases descriptors older than a version. It reports whether the
// job may continue; after an error the next step checks the leases again.
func (r *Registry) awaitLeases(t env.Task, version int64) bool {
	announce := func() error { r.cfg.Announce(); return nil }
	return r.cfg.Catalogs.Await(t, version, announce) == nil || t.Sleep(pollInterval) == nil
}

// isPermanent reports whether an error is caused by the data, so that retrying the step is useless.
func isPermanent(err error) bool {
	var e *sqlstate.Error
	return errors.As(err, &e) && e.Code != sqlstate.QueryCanceled
}

// Wait waits until a job has ended and all nodes use its descriptors, and returns the job's error.
// It gives up when interrupted returns an error. The job continues in that case.
func (r *Registry) Wait(t env.Task, id int64, interrupted func() error) error {
	for {
		if w := r.worker(id); w != nil {
			if _, err := w.stopped.Wait(t, "sql: schema change", time.Second); err != nil && !errors.Is(err, env.ErrTimeout) {
				return err
			}
		}
		if err := interrupted(); err != nil {
			return err
		}
		var job *schema.Job
		err := r.cfg.DB.Txn(t, func(tx *kv.TxnHandle) (err error) {
			job, err = schema.ReadJob(t, tx, id)
			return err
		})
		switch {
		case err != nil && t.Err() != nil:
			return err
		case err != nil:
		case job == nil:
			return sqlstate.New(sqlstate.Internal, "job %d has no record", id)
		case job.Status == schema.JobPaused:
			return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "job %d was paused before it completed", id).WithHint("RESUME JOB continues it.")
		case job.Status.Ended():
			// Wait after a failure too: writers enforce a constraint until they learn that it is gone.
			err := r.awaitNewest(t, interrupted)
			if job.Err() != nil {
				return job.Err()
			}
			return err
		}
		if err := t.Sleep(pollInterval); err != nil {
			return err
		}
	}
}

// awaitNewest waits until all nodes use the newest descriptors.
func (r *Registry) awaitNewest(t env.Task, interrupted func() error) error {
	var version int64
	err := r.cfg.DB.Txn(t, func(tx *kv.TxnHandle) error {
		cat, err := r.cfg.Catalogs.Open(t, tx, &schema.Session{User: schema.Root}, nil)
		if err == nil {
			version = cat.Version()
		}
		return err
	})
	if err != nil {
		return err
	}
	return r.cfg.Catalogs.Await(t, version, func() error {
		if err := interrupted(); err != nil {
			return err
		}
		r.cfg.Announce()
		return nil
	})
}

// Control applies CANCEL, PAUSE or RESUME to jobs in a transaction of the given user. It returns the
// jobs that this node must Start after the commit.
func (r *Registry) Control(t env.Task, tx *kv.TxnHandle, cat *schema.Catalog, user, verb string, ids []int64) (start []int64, err error) {
	allowed := func(owner string) bool { return owner == user || cat.IsAdmin(user) }
	for _, id := range ids {
		held, err := schema.Ask(t, tx, id, verb, r.cfg.Holder, allowed)
		if err != nil {
			return nil, err
		}
		if held {
			start = append(start, id)
		}
	}
	return start, nil
}

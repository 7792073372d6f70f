package integration

import (
	"errors"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema"
	"simulacrum/sim/env"
)

// newCache returns a descriptor cache on the first node that no session or job shares.
func newCache(w *sqltest.World) *schema.Cache {
	node, cache := w.Cluster.Nodes()[0].Server(), new(schema.Cache)
	cache.Use(&schema.Online{Env: node.Env(), DB: node.DB(), Clock: node.Clock(), Name: "test"})
	return cache
}

// askNodes returns a function that makes the first node release its older leases.
func askNodes(w *sqltest.World) func() error {
	return func() error {
		w.Cluster.Nodes()[0].Server().SQL().News()
		return nil
	}
}

// readCatalog loads the descriptors as of a timestamp into the cache, and returns the timestamp of
// their version.
func readCatalog(task env.Task, db *kv.DB, cache *schema.Cache, at hlc.Timestamp) (hlc.Timestamp, error) {
	tx, err := db.Begin(task, kv.TxnOptions{})
	if err != nil {
		return hlc.Timestamp{}, err
	}
	defer tx.Rollback(task)
	if err := tx.FixTimestamp(task, at); err != nil {
		return hlc.Timestamp{}, err
	}
	if _, err := cache.Open(task, tx, &schema.Session{User: schema.Root}, nil); err != nil {
		return hlc.Timestamp{}, err
	}
	version, err := tx.Get(task, cache.VersionRequest().Span().Key)
	return version.Timestamp, err
}

// A catalog version can commit at a timestamp in the future. Until then nodes can still lease the
// previous version, so the absence of older leases proves nothing yet.
func TestAwaitWaitsForFutureVersion(t *testing.T) {
	w := sqltest.With(t, 1, leases)
	s, cache, clock := openSession(t, w, 0), newCache(w), w.Cluster.Nodes()[0].Server().Clock()
	s.run("CREATE TABLE t (k INT PRIMARY KEY)")
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		// A read in the future pushes the next schema change above it.
		future := clock.Now().Add(400 * time.Millisecond)
		if _, err := readCatalog(task, db, cache, future); err != nil {
			return err
		}
		s.start("CREATE TABLE u (k INT PRIMARY KEY)")
		task.Sleep(50 * time.Millisecond)
		committed, err := readCatalog(task, db, cache, future.Add(50*time.Millisecond))
		if err != nil {
			return err
		}
		if !clock.Now().Less(committed) {
			return errors.New("the schema change did not commit in the future")
		}
		err = cache.Await(task, cache.Version(), askNodes(w))
		if now := clock.Now(); now.Less(committed) {
			t.Errorf("Await returned %v before the version's timestamp", time.Duration(committed.Wall-now.Wall))
		}
		return err
	})
}

// A step of a job needs a timestamp at which older leases were known to be gone. Another job's wait
// for the same version must not move that timestamp past the step's transaction, or jobs that queue
// for their turn make each other retry for ever.
func TestRepeatedAwaitKeepsOpenStepsValid(t *testing.T) {
	const sql = "CREATE INDEX ON t (v)"
	statements, err := parser.Parse(sql)
	if err != nil {
		t.Fatal(err)
	}
	w := sqltest.With(t, 1, leases)
	openSession(t, w, 0).run("CREATE TABLE t (k INT PRIMARY KEY, v INT)")
	cache := newCache(w)
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		// step runs the first step of a job. Between its start and its end, another job awaits the
		// current version.
		step := func() error {
			tx, err := db.Begin(task, kv.TxnOptions{})
			if err != nil {
				return err
			}
			defer tx.Rollback(task)
			cat, err := cache.Open(task, tx, &schema.Session{User: schema.Root, Database: "defaultdb", SearchPath: []string{"public"}}, nil)
			if err != nil {
				return err
			}
			if err := cache.Await(task, cat.Version(), askNodes(w)); err != nil {
				return err
			}
			e := cat.Edit(task, nil)
			e.Begin(&schema.Job{ID: 1, Text: sql})
			if err := e.Run(statements[0].Tree); err != nil {
				return err
			}
			return e.Finish()
		}
		if err := step(); !errors.As(err, new(*schema.InUse)) {
			t.Errorf("a step that began before the first wait: got %v, want InUse", err)
		}
		if err := step(); err != nil {
			t.Errorf("a step that began after the first wait: %v", err)
		}
		return nil
	})
}

// Package races has tests for published concurrency bugs of libraries, in the versions of go.mod.
// Each makes a few calls once, so go test seldom fails. See docs/findings.md.
package races

import (
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/panjf2000/ants/v2"
	"github.com/sirupsen/logrus"
)

func newPool(t *testing.T, size int) *ants.Pool {
	pool, err := ants.NewPool(size)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(pool.Release)
	return pool
}

// Issue 113 of ants: a worker that finishes during Release stays in the closed pool.
func TestReleaseEndsWorkers(t *testing.T) {
	pool := newPool(t, 4)
	for range 4 {
		if err := pool.Submit(func() {}); err != nil {
			t.Fatal(err)
		}
	}
	pool.Release()
	time.Sleep(10 * time.Second)
	if n := pool.Running(); n > 0 {
		t.Errorf("%d workers remain", n)
	}
}

// Issue 374 of ants: concurrent calls of Submit start more workers than the pool allows.
func TestPoolKeepsItsCapacity(t *testing.T) {
	pool := newPool(t, 1)
	var running atomic.Int32
	var tasks sync.WaitGroup
	task := func() {
		defer tasks.Done()
		if n := running.Add(1); n > 1 {
			t.Errorf("%d tasks run in a pool of one", n)
		}
		time.Sleep(time.Millisecond)
		running.Add(-1)
	}
	for range 2 {
		tasks.Add(1)
		go pool.Submit(task)
	}
	tasks.Wait()
}

type fieldHook struct{}

func (fieldHook) Levels() []logrus.Level { return logrus.AllLevels }

func (fieldHook) Fire(e *logrus.Entry) error {
	e.Data["host"] = "here"
	return nil
}

// Issue 1046 of logrus: a hook writes the fields of an entry while WithField copies them.
func TestSharedEntry(t *testing.T) {
	logger := logrus.New()
	logger.SetOutput(io.Discard)
	logger.AddHook(fieldHook{})
	entry := logger.WithField("service", "test")
	var calls sync.WaitGroup
	for i := range 2 {
		calls.Go(func() { entry.Info("started") })
		calls.Go(func() { entry.WithField("request", i).Info("served") })
	}
	calls.Wait()
}

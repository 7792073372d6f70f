package layers

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// minCalls is the number of calls below which a run is vacuous.
const minCalls = 500

// minWaitingCalls is minCalls for a test in which one call may take a minute.
const minWaitingCalls = 40

// testFunc runs a part of a test; see cluster.Session.LayerTest.
type testFunc = func(env.Task) (calls int, mismatch, err error)

// kind describes how a workload runs its test.
type kind struct {
	reads           string // see driver.Definition.Reads
	quota           int    // of calls
	firstClientOnly bool   // the test uses the other clients for itself
	start           func(tester, *workload) testFunc
}

// tester is implemented by cluster.Session.
type tester interface {
	LayerTest(layer string) testFunc
	AdversaryTest(withFaults func() bool) testFunc
	WaitsTest() testFunc
}

// Definitions returns the workloads of the package.
func Definitions() []driver.Definition {
	startLayer := func(c tester, w *workload) testFunc { return c.LayerTest(w.Key) }
	plain := kind{reads: "think", quota: minCalls, start: startLayer}
	swarm := kind{reads: "think swarm", quota: minCalls, start: startLayer}
	adversary := kind{reads: "think swarm", quota: minCalls, start: func(c tester, w *workload) testFunc {
		return c.AdversaryTest(func() bool { return !w.final })
	}}
	waits := kind{reads: "think", quota: minWaitingCalls, firstClientOnly: true, start: func(c tester, _ *workload) testFunc {
		return c.WaitsTest()
	}}
	define := func(layer string, k kind, doc string) driver.Definition {
		return driver.Definition{Name: layer, Reads: k.reads, Doc: doc, New: func(b *driver.Base) (driver.Workload, error) {
			return &workload{Opaque: driver.Opaque{Base: b, Key: layer}, kind: k}, nil
		}}
	}
	return []driver.Definition{
		define("engine", swarm, "calls of the first node's storage engine, with snapshots, range deletions and compactions, against a model"),
		define("mvcc", swarm, "calls of MVCC on the first node, with intents, savepoints, epochs and late requests, against a model"),
		define("evaluation", swarm, "batches of all kinds on a replica with a drawn lease, clock and timestamp cache, against a model"),
		define("concurrency", plain, "calls of latches, a lock table and a timestamp cache on the first node, with tiny limits, against models"),
		define("raft-log", plain, "calls of a Raft log and its entry cache on the first node, against the library's MemoryStorage"),
		define("adversary", adversary, "a few transactions in the gateways, with conflicts, range changes and faults at their single steps, against a model"),
		define("waits", waits, "sessions that compete for locks while requests, clients and nodes fail, against a model of how long each call may wait"),
	}
}

type workload struct {
	driver.Opaque
	kind
	test  testFunc
	first *driver.Client
	final bool // the last round has begun
	calls int
	wrong []checker.Finding
}

// Setup implements driver.Workload. It notes which client is the first.
func (w *workload) Setup(_ env.Task, c *driver.Client) error {
	w.first = c
	return nil
}

// Run implements driver.Workload.
func (w *workload) Run(t env.Task, c *driver.Client) {
	if w.firstClientOnly && c != w.first {
		return
	}
	for !c.Done() && t.Sleep(c.Pause(w.Think)) == nil {
		_ = w.round(t, c) // the history has the error
		if w.wrong != nil {
			_ = t.Sleep(time.Second) // the test makes no more calls
		}
	}
}

func (w *workload) round(t env.Task, c *driver.Client) error {
	if w.test == nil {
		cluster, ok := c.KV.(tester)
		if !ok {
			return errors.New("the workload needs a client of a simulated cluster")
		}
		w.test = w.start(cluster, w)
	}
	op := c.BeginOpaque(w.Key)
	calls, mismatch, err := w.test(t)
	if w.calls += calls; mismatch != nil && w.wrong == nil {
		w.wrong = []checker.Finding{{Ops: []int{op.ID}, Text: mismatch.Error()}}
	}
	c.FinishOpaque(op, err)
	return err
}

// Final implements driver.Workload.
func (w *workload) Final(t env.Task, c *driver.Client) driver.Final {
	w.final = true
	return driver.RetryFinal(t, "the store of the test", func() error { return w.round(t, c) })
}

// BelowQuota implements driver.Quota.
func (w *workload) BelowQuota(*history.History) bool { return w.calls < w.quota && w.wrong == nil }

// Check implements driver.Workload.
func (w *workload) Check(h *history.History, _ driver.Context) []checker.Verdict {
	v := driver.ModelVerdict(w.Key, fmt.Sprintf("%d calls agree with the model", w.calls), w.wrong, w.BelowQuota(h))
	v.Summary, _, _ = strings.Cut(v.Summary, "\n")
	return []checker.Verdict{v}
}

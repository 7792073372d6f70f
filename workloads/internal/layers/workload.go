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

// minWaitingCalls is minCalls for the workload waits, in which one call may take minutes.
const minWaitingCalls = 40

// adversary is the workload whose test injects faults by itself.
const adversary = "adversary"

// waits is another such workload. Its test runs sessions on all clients but the first.
const waits = "waits"

// tester is implemented by cluster.Session.
type tester interface {
	LayerTest(layer string) func(env.Task) (calls int, mismatch, err error)
	AdversaryTest(withFaults func() bool) func(env.Task) (calls int, mismatch, err error)
	WaitsTest() func(env.Task) (calls int, mismatch, err error)
}

// Definitions returns the workloads of the package.
func Definitions() []driver.Definition {
	define := func(layer, doc string) driver.Definition {
		reads := "think swarm"
		if layer == "concurrency" || layer == "raft-log" || layer == waits {
			reads = "think"
		}
		return driver.Definition{Name: layer, Reads: reads, Doc: doc, New: func(b *driver.Base) (driver.Workload, error) {
			return &workload{Opaque: driver.Opaque{Base: b, Key: layer}}, nil
		}}
	}
	return []driver.Definition{
		define("engine", "calls of the first node's storage engine, with snapshots, range deletions and compactions, against a model"),
		define("mvcc", "calls of MVCC on the first node, with intents, savepoints, epochs and late requests, against a model"),
		define("evaluation", "batches of all kinds on a replica with a drawn lease, clock and timestamp cache, against a model"),
		define("concurrency", "calls of latches, a lock table and a timestamp cache on the first node, with tiny limits, against models"),
		define("raft-log", "calls of a Raft log and its entry cache on the first node, against the library's MemoryStorage"),
		define(adversary, "a few transactions in the gateways, with conflicts, range changes and faults at their single steps, against a model"),
		define(waits, "sessions that compete for locks while requests, clients and nodes fail, against a model of how long each call may wait"),
	}
}

type workload struct {
	driver.Opaque
	test  func(env.Task) (calls int, mismatch, err error)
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
	if w.Key == waits && c != w.first {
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
		switch w.Key {
		case waits:
			w.test = cluster.WaitsTest()
		case adversary:
			w.test = cluster.AdversaryTest(func() bool { return !w.final })
		default:
			w.test = cluster.LayerTest(w.Key)
		}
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
func (w *workload) BelowQuota(*history.History) bool {
	quota := minCalls
	if w.Key == waits {
		quota = minWaitingCalls
	}
	return w.calls < quota && w.wrong == nil
}

// Check implements driver.Workload.
func (w *workload) Check(h *history.History, _ driver.Context) []checker.Verdict {
	v := driver.ModelVerdict(w.Key, fmt.Sprintf("%d calls agree with the model", w.calls), w.wrong, w.BelowQuota(h))
	v.Summary, _, _ = strings.Cut(v.Summary, "\n")
	return []checker.Verdict{v}
}

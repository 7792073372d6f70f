package frontend

import (
	"fmt"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/sessions"
)

// Definition returns the workload "frontend".
func Definition() driver.Definition {
	return driver.Definition{
		Name: "frontend", Reads: "think", SQL: true, ChangesSchema: true,
		Doc: "SQL: round trips and models for syntax, COPY, value formats, protocol errors, variables, catalogs, privileges and administration",
		New: func(b *driver.Base) (driver.Workload, error) {
			return &workload{Opaque: driver.Opaque{Base: b, Key: historyKey}, shared: environment{grammar: NewGrammar()}}, nil
		},
	}
}

const (
	// historyKey stands for all data in the history.
	historyKey = "frontend"
	// requestsPerOp is how many requests form one operation of the history.
	requestsPerOp = 10
	// maxOpAge ends an operation earlier. The checks of liveness take its duration for one wait, and
	// with commit waits each request lasts about a second.
	maxOpAge = 500 * time.Millisecond
	// minChecked is the number of passed checks below which a run is vacuous.
	minChecked = 300
)

type workload struct {
	driver.Opaque
	shared environment
	worker string // name of the only client that works
	trials []*trial
}

// Setup implements driver.Workload. Each trial creates what it needs.
func (w *workload) Setup(t env.Task, c *driver.Client) error { return driver.AwaitNodes(t, c) }

// Run implements driver.Workload. It runs all exercises in a random order, again and again.
func (w *workload) Run(t env.Task, c *driver.Client) {
	if w.worker != "" && w.worker != c.Name() {
		return
	}
	w.worker, w.shared.server = c.Name(), sessions.Simulated(t, c)
	for all := exercises(); ; {
		for _, i := range c.Rand.Perm(len(all)) {
			if c.Done() || t.Sleep(w.Backoff(c)) != nil {
				return
			}
			w.runTrial(t, c, all[i])
		}
	}
}

// runTrial runs a trial and records it as a series of operations, so that the checks of liveness
// see its progress. It also reports passed checks: with commit waits, the quota can take minutes.
func (w *workload) runTrial(t env.Task, c *driver.Client, e exercise) {
	x := &trial{Rand: c.Rand, environment: &w.shared, stem: fmt.Sprint("d", w.NextValue())}
	op, requests, reported := c.BeginOpaque(historyKey), 0, 0
	w.trials = append(w.trials, x)
	w.shared.pause = func(text string) bool {
		if x.checked > reported {
			reported = x.checked
			c.ReportProgress()
		}
		if requests++; endsOperation(requests, time.Duration(c.Now()-op.Call)) {
			c.EndOpaque(op, history.OK, "", history.Timestamp{})
			op = c.BeginOpaque(historyKey)
		}
		driver.MarkSchemaChange(op, text)
		return !c.Done() && t.Sleep(c.Pause(w.Think)) == nil
	}
	began := c.Now() // a trial keeps its connections across operations
	x.run(e)
	if x.lastOps = []int{op.ID}; x.fault != nil {
		if x.fault != errRunEnded {
			c.TolerateClaim(op, x.fault, excuse.Claim{From: began, NoWait: x.limitsLockWait()})
		}
		c.EndOpaque(op, history.Info, e.name+": "+x.fault.Error(), history.Timestamp{})
	} else {
		c.EndOpaque(op, history.OK, "", history.Timestamp{})
	}
}

// endsOperation reports whether an operation of that age ends before the nth request of a trial.
// The first lasts beyond the login, which alone does not show that the database has recovered.
func endsOperation(n int, age time.Duration) bool {
	const firstStatement = 2
	return n%requestsPerOp == 0 || n > firstStatement && age > maxOpAge
}

// Final implements driver.Workload. It reads the catalog, which all trials have changed.
func (w *workload) Final(t env.Task, c *driver.Client) driver.Final {
	return driver.RetryFinal(t, "the catalog", func() error {
		_, err := sessions.Exec(sessions.Simulated(t, c), "defaultdb", "SHOW DATABASES")
		return err
	})
}

func (w *workload) checked() (n int) {
	for _, x := range w.trials {
		n += x.checked
	}
	return n
}

// BelowQuota implements driver.Quota.
func (w *workload) BelowQuota(*history.History) bool { return w.checked() < minChecked }

// Check implements driver.Workload.
func (w *workload) Check(h *history.History, _ driver.Context) []checker.Verdict {
	var wrong []checker.Finding
	for _, x := range w.trials {
		if x.mismatch != "" {
			wrong = append(wrong, checker.Finding{Ops: x.lastOps, Text: x.exercise + ": " + x.mismatch})
		}
	}
	summary := fmt.Sprintf("%d checks of %d trials passed", w.checked(), len(w.trials))
	return []checker.Verdict{driver.ModelVerdict("frontend", summary, wrong, w.BelowQuota(h))}
}

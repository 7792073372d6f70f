package sessions

import (
	"errors"
	"fmt"
	"io"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// Dialer is a client endpoint that can open connections of the PostgreSQL protocol. Package cluster
// implements it.
type Dialer interface {
	// DialPostgres opens a connection to the client's gateway. Its reads and writes wait in task t.
	DialPostgres(t env.Task) io.ReadWriteCloser
}

// Definition returns the workload "sessions".
func Definition() driver.Definition {
	return driver.Definition{
		Name: "sessions", Reads: "think", SQL: true, New: func(b *driver.Base) (driver.Workload, error) {
			return &workload{Opaque: driver.Opaque{Base: b, Key: historyKey}}, nil
		},
		Doc: "SQL: random sessions over the PostgreSQL wire protocol; a model predicts every response and the rows that survive",
	}
}

const (
	database = "defaultdb"
	// historyKey stands for all rows in the history, which has one operation for each session.
	historyKey = "sessions"
	// minChecked is the number of checked requests below which a run is vacuous.
	minChecked = 100
)

type workload struct {
	driver.Opaque
	sessions []*Session
	ready    bool // the table exists
	verified bool
	wrong    []string
	// wrongAt is the event in which those rows were read.
	wrongAt uint64
	ops     []int // the operation of each session
}

// simulated is the cluster as a Server.
type simulated struct {
	t env.Task
	c *driver.Client
}

func (s simulated) Dial() (io.ReadWriteCloser, error) {
	d, ok := s.c.KV.(Dialer)
	if !ok {
		return nil, errors.New("the workload needs clients that speak the PostgreSQL protocol")
	}
	return d.DialPostgres(s.t), nil
}

func (s simulated) Sleep(d time.Duration) { _ = s.t.Sleep(d) } // the next read returns the task's error

// Setup implements driver.Workload.
func (w *workload) Setup(t env.Task, c *driver.Client) error {
	err := Setup(t, w.Base, c, Schema)
	if w.ready = err == nil; w.ready { // the sessions do not depend on the splits
		_, _ = Exec(simulated{t, c}, database, "ALTER TABLE session_rows SPLIT AT VALUES (10, 12), (40, 1)")
	}
	return err
}

// Run implements driver.Workload.
func (w *workload) Run(t env.Task, c *driver.Client) {
	for !c.Done() && t.Sleep(w.Backoff(c)) == nil {
		if !w.ready {
			continue
		}
		s := &Session{Options: Options{Database: database, Owner: w.NextValue(), Requests: 5 + c.Rand.IntN(60), Faults: true}}
		s.Before = func() bool { return !c.Done() && t.Sleep(c.Pause(w.Think)) == nil }
		w.sessions = append(w.sessions, s)
		op := c.BeginOpaque(historyKey)
		w.ops = append(w.ops, op.ID)
		s.Run(simulated{t, c}, c.Rand)
		c.Tolerate(op, s.Fault)
		c.FinishOpaque(op, s.Fault)
	}
}

// Final implements driver.Workload.
func (w *workload) Final(t env.Task, c *driver.Client) driver.Final {
	return driver.RetryFinal(t, "the rows of the sessions", func() error {
		wrong, err := Verify(simulated{t, c}, database, w.sessions)
		if err == nil {
			if w.verified = true; len(wrong) > 0 {
				w.wrong = wrong
				c.NoteEvent(&w.wrongAt)
			}
		}
		return err
	})
}

func (w *workload) checked() (n int) {
	for _, s := range w.sessions {
		n += s.Checked
	}
	return n
}

// BelowQuota implements driver.Quota.
func (w *workload) BelowQuota(*history.History) bool { return w.checked() < minChecked }

// Check implements driver.Workload.
func (w *workload) Check(h *history.History, _ driver.Context) []checker.Verdict {
	var wrong []checker.Finding
	for i, s := range w.sessions {
		if s.Mismatch != "" {
			wrong = append(wrong, checker.Finding{Ops: w.ops[i : i+1], Text: s.Mismatch})
		}
	}
	summary := fmt.Sprintf("%d requests of %d sessions got the predicted response", w.checked(), len(w.sessions))
	responses := driver.ModelVerdict("session-responses", summary, wrong, w.BelowQuota(h))
	rows := checker.Verdict{Check: "session-rows", Valid: checker.OK, Details: w.wrong, Summary: "each session left the rows of its last commit"}
	if len(w.wrong) > 0 {
		rows.Valid, rows.Summary, rows.Event = checker.Violation, w.wrong[0], w.wrongAt
	} else if !w.verified {
		rows.Valid, rows.Summary = checker.Vacuous, "the final rows could not be read"
	}
	return []checker.Verdict{responses, rows}
}

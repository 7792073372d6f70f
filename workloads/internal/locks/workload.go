package locks

import (
	"fmt"
	"time"

	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/sessions"
)

// Definition returns the workload "advisory-locks".
func Definition() driver.Definition {
	return driver.Definition{
		Name: "advisory-locks", Reads: "think keys", SQL: true,
		New: func(b *driver.Base) (driver.Workload, error) {
			return &workload{Opaque: driver.Opaque{Base: b, Key: historyKey}, schema: schema, use: (*client).useLocks}, nil
		},
		Doc: "SQL: clients compete for advisory locks that guard counters; conflicting holders never overlap",
	}
}

const (
	database = "defaultdb"
	schema   = `CREATE SEQUENCE IF NOT EXISTS tickets; CREATE TABLE IF NOT EXISTS contended (k INT8 PRIMARY KEY);
		CREATE TABLE IF NOT EXISTS guarded (lock INT8, n INT8, hold INT8, ticket INT8 DEFAULT nextval('tickets'), PRIMARY KEY (lock, n, hold));` + outboxSchema
	// historyKey stands for all locks in the history, which has one operation for each turn.
	historyKey = "advisory-locks"
)

type workload struct {
	driver.Opaque
	schema string
	use    func(*client) error // one turn of a connected client
	ready  bool                // the table exists

	holds      []*hold
	conflicts  int      // attempts that were refused, timed out or deadlocked
	unexpected []string // responses that no fault explains
	drawn      []int64  // values of the sequence that no row stores
	writes     []write  // the rows at the end
	outbox     outbox
	verified   bool // writes and the outbox have been read
}

// Setup implements driver.Workload.
func (w *workload) Setup(t env.Task, c *driver.Client) error {
	err := sessions.Setup(t, w.Base, c, w.schema)
	w.ready = err == nil
	return err
}

// Run implements driver.Workload.
func (w *workload) Run(t env.Task, c *driver.Client) {
	s := &client{Client: c, w: w, task: t, lockTimeout: lockTimeout}
	defer s.disconnect()
	for !c.Done() && t.Sleep(w.Backoff(c)+c.Pause(w.Think)) == nil {
		if !w.ready {
			continue
		}
		if s.op != nil {
			s.idle = time.Duration(c.Now() - s.op.Return)
		}
		s.op, s.requested = c.BeginOpaque(historyKey), nil
		err := s.turn()
		if err == nil { // otherwise the gateway may still have the session
			s.requested.End(c.Now())
		}
		c.FinishOpaque(s.op, err)
	}
}

// Final implements driver.Workload. It takes every lock, which fails if one was never released, and
// then reads the outbox and all writes.
func (w *workload) Final(t env.Task, c *driver.Client) driver.Final {
	sql := fmt.Sprintf("SET lock_timeout = '%v'; SELECT pg_advisory_xact_lock(0)", lockTimeout)
	for k := range w.Keys {
		sql += fmt.Sprintf(", pg_advisory_xact_lock(%s)", lockArguments(k+1))
	}
	sql += "; " + readAllEvents + "; SELECT concat_ws(' ', lock, n, hold, ticket) FROM guarded ORDER BY lock, n, hold"
	return driver.RetryFinal(t, "the advisory locks", func() error {
		rows, err := sessions.Exec(sessions.Simulated(t, c), database, sql)
		if err != nil {
			return err
		}
		if len(rows) < 2 {
			w.unexpected = append(w.unexpected, fmt.Sprintf("the final read returned only %q", rows))
			return nil
		}
		w.outbox.committed = w.parseNumbers(rows[1]) // the first row is that of the locks
		rows = rows[2:]
		w.writes, w.verified = make([]write, len(rows)), true
		for i, row := range rows {
			if w.writes[i], err = parseWrite(row); err != nil {
				w.unexpected = append(w.unexpected, fmt.Sprintf("the row %q: %v", row, err))
			}
		}
		return err
	})
}

package replay

import (
	"errors"
	"fmt"
	"math"
	"time"

	"simulacrum/internal/sqlgen/alter"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/sqlclient"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// hang is a statement that got no answer within the client's time-out.
type hang struct {
	statement serial.Statement
	settings  [][2]string
}

// maxHangs is the number of timed-out statements, the latest ones, that Final runs again.
const maxHangs = 12

// Final implements driver.Workload. The first client to arrive waits for all jobs, repeats the
// statements that timed out and reads every table through every index. The others run one query.
func (w *Workload) Final(t env.Task, dc *driver.Client) driver.Final {
	c := &client{Workload: w, Client: dc, task: t}
	defer c.disconnect()
	f := driver.Final{Slots: 1, Missing: "the tables"}
	steps := []func() error{c.ping}
	if w.auditor == "" && w.ready {
		w.auditor = dc.Name()
		jobs := &sqlclient.JobWatch{Progress: dc.Progress}
		steps = []func() error{func() error { return c.checkJobsEnded(jobs) }}
		for _, h := range w.timedOut[max(0, len(w.timedOut)-maxHangs):] {
			steps = append(steps, func() error { return c.repeat(h) })
		}
		steps = append(steps, c.audits()...)
	}
	for _, step := range steps {
		for err := step(); err != nil; err = step() {
			if f.LastError = err.Error(); t.Sleep(250*time.Millisecond) != nil {
				return f
			}
		}
	}
	f.Served = 1
	return f
}

// audits returns the last steps of Final.
func (c *client) audits() []func() error {
	if c.playback != nil { // a recording has the reads that matter
		c.audited = true
		return nil
	}
	if c.Replay.Steps { // each trial has had its own
		return nil
	}
	if c.routines != nil {
		return []func() error{c.auditRoutineTables}
	}
	steps := []func() error{c.auditTables()}
	for i := 0; i < openChanges && c.db.Online(c.Client); i++ {
		steps = append(steps, c.passOpenChange)
	}
	return steps
}

// inspect runs a statement that is not replayed and returns its rows.
func (c *client) inspect(sql string) ([][]string, error) {
	a := c.transact(func(a *attempt) { a.implicit(serial.Statement{SQL: sql, Physical: true}) })
	if a.err != nil {
		return nil, fmt.Errorf("%s: %s", sql, a.err)
	}
	return a.Steps[0].Result.Rows, nil
}

func (c *client) ping() error {
	_, err := c.inspect("SELECT count(*) FROM pg_class")
	return err
}

// checkJobsEnded resumes paused jobs, and returns an error while a schema change is unfinished.
func (c *client) checkJobsEnded(jobs *sqlclient.JobWatch) error {
	if _, err := c.inspect(alter.ResumeJobs().SQL); err != nil {
		return err
	}
	rows, err := c.inspect(sqlclient.UnfinishedJobs)
	if err != nil {
		return err
	}
	return jobs.Observe(rows)
}

// repeat runs a statement again and rolls it back. Only the lack of an answer matters.
func (c *client) repeat(h hang) error {
	if err := c.connect(h.settings); err != nil {
		return err
	}
	a := c.transact(func(a *attempt) {
		a.control("BEGIN")
		a.run(h.statement, unprotected)
	})
	if a.interrupted() {
		return fmt.Errorf("the statement hangs: %s: %s", h.statement.SQL, a.err)
	}
	return nil
}

// openChanges is the number of times that Final calls passOpenChange.
const openChanges = 3

// passOpenChange checks that a transaction which has only changed descriptors blocks no other
// session while it stays open. It runs on the healed, idle cluster, where no fault can explain a wait.
func (c *client) passOpenChange() error {
	other, err := c.db.Connect(c.task, c.Client, nil)
	if err != nil {
		return err
	}
	defer other.Close()
	t := c.generator().Table()
	change := c.gen.DescriptorOnly(t)
	a := c.transact(func(a *attempt) {
		a.control("BEGIN")
		if a.run(change, unprotected) == nil {
			return
		}
		for _, sql := range []string{c.gen.Ping(t).SQL, "BEGIN; " + c.gen.Write(t).SQL} {
			results := other.Exec(c.task, sql)
			if last := &results[len(results)-1]; causedByFault(last) && err == nil {
				err = fmt.Errorf("%s waits for an open transaction that has run %s: %s", sql, change.SQL, last)
			}
		}
	})
	if err == nil && a.interrupted() {
		return fmt.Errorf("%s: %s", change.SQL, a.err)
	}
	return err
}

// auditTables returns a step that reads the tables, and that continues where it was interrupted.
func (c *client) auditTables() func() error {
	done := 0
	return func() error {
		c.settleLost(true)
		for tables := c.gen.Tables(); done < len(tables); done++ {
			a := c.transact(func(a *attempt) {
				a.control("BEGIN")
				c.generator().Audit(tables[done], a.queries(math.MaxInt))
				a.commit()
			})
			if !a.acknowledged {
				return errors.New(a.err.String())
			}
		}
		c.audited = true
		return nil
	}
}

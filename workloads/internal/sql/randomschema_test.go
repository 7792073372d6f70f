package sql

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// execFunc is a SQL endpoint that passes the text of each transaction to a function.
type execFunc struct {
	driver.Txns
	exec func(sql string) error
}

func (execFunc) Name() string    { return "c1" }
func (execFunc) Gateway() string { return "n1" }

func (e execFunc) Exec(_ env.Task, sql string, _ ...any) (driver.SQLResult, error) {
	return driver.SQLResult{}, e.exec(sql)
}

// setUpSchema retries the set-up of a schema until it succeeds, as the workload's first client does.
func setUpSchema(t *testing.T, schema []string, exec func(sql string) error) {
	t.Helper()
	w := newQueries(driver.NewBase("queries", driver.Params{}))
	w.language, w.next = &language{}, &generatedSchema{pending: [][]string{schema}}
	c := &driver.Client{KV: execFunc{exec: exec}, Recorder: history.NewRecorder(), Now: func() int64 { return 0 }}
	const attempts = 20
	var err error
	for range attempts {
		if err = w.Setup(nil, c); err == nil {
			break
		}
	}
	if err != nil || len(w.schemas) != 1 {
		t.Fatalf("the set-up did not finish in %d attempts: %v", attempts, err)
	}
}

func TestSetupSplitsTransactionThatTimesOut(t *testing.T) {
	var schema, committed []string
	for i := range 5 {
		schema = append(schema, fmt.Sprintf("CREATE TABLE t%d (k INT)", i))
	}
	timeouts := 0
	setUpSchema(t, schema, func(sql string) error {
		statements := strings.Split(sql, "; ")
		if len(statements) > 2 {
			timeouts++
			return fmt.Errorf("%w: deadline exceeded", driver.ErrAmbiguous)
		}
		committed = append(committed, statements...)
		return nil
	})
	if timeouts == 0 || !slices.Equal(committed, schema) {
		t.Errorf("committed %q after %d timeouts, want %q after at least one", committed, timeouts, schema)
	}
}

func TestBuilderHandsOverAfterTimeout(t *testing.T) {
	const timeout = int64(8 * time.Second)
	var now int64
	w := newQueries(driver.NewBase("queries", driver.Params{}))
	w.next = &generatedSchema{pending: [][]string{{"INSERT INTO t VALUES (1)"}}}
	slow := execFunc{exec: func(string) error {
		now += timeout
		return fmt.Errorf("%w: deadline exceeded", driver.ErrAmbiguous)
	}}
	first := &driver.Client{KV: slow, Recorder: history.NewRecorder(), Now: func() int64 { return now }}
	second := &driver.Client{Now: first.Now}
	if !w.builder.take(first, buildClaim) || w.buildStep(nil, first) == nil {
		t.Fatal("the first step has not timed out")
	}
	if w.builder.take(first, buildClaim) {
		t.Error("the same client continues at once")
	}
	if !w.builder.take(second, buildClaim) {
		t.Error("no other client can take over")
	}
	w.builder.release(second)
	if now += timeout; !w.builder.take(first, buildClaim) {
		t.Error("a sole client could never finish the schema")
	}
}

// A schema change commits at a future timestamp, and only its success waits for that time. A retry
// that fails with "already exists" therefore does not show that readers can see the table.
func TestSetupWaitsForTableCreatedInFuture(t *testing.T) {
	const create = "CREATE TABLE t (k INT)"
	attempts, visible := 0, false
	setUpSchema(t, []string{create}, func(sql string) error {
		if sql != create {
			visible = visible || attempts > 0 && strings.HasPrefix(sql, "CREATE TABLE")
			return nil
		}
		if attempts++; attempts == 1 {
			return fmt.Errorf("%w: connection lost during the commit", driver.ErrAmbiguous)
		}
		return &driver.SQLError{Code: "42P07", Err: errors.New(`relation "t" already exists`)}
	})
	if attempts != 2 {
		t.Errorf("CREATE TABLE ran %d times, want 2", attempts)
	}
	if !visible {
		t.Error("the set-up finished while the table's commit timestamp was still in the future")
	}
}

// "Already exists" does not show that the job of an earlier attempt will succeed.
func TestSetupStartsNoJob(t *testing.T) {
	const create = "CREATE UNIQUE INDEX i ON t (k)"
	var sent []string
	setUpSchema(t, []string{create}, func(sql string) error {
		sent = append(sent, sql)
		return nil
	})
	if len(sent) != 1 || !strings.HasPrefix(sent[0], create+"; ") {
		t.Errorf("sent %q, want the index in a query of several statements", sent)
	}
}

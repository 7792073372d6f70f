package driver

import (
	"regexp"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
)

// BeginOpaque records the start of an operation whose results the workload checks by itself. The
// history shows it as a read of key, so that the checks of progress see it.
func (c *Client) BeginOpaque(key string) *history.Op {
	return c.Invoke(history.Action{F: history.Read, Key: key})
}

// EndOpaque completes an operation of BeginOpaque. Only a success gets a result, because the checks
// of progress count every read with a result as served.
func (c *Client) EndOpaque(op *history.Op, outcome history.Outcome, err string, commit history.Timestamp) {
	if outcome == history.OK {
		op.Actions[0].Result = history.NoKey()
	}
	c.Recorder.Complete(op, c.Now(), outcome, err, commit)
}

// FinishOpaque is EndOpaque for an operation whose outcome is unknown if it has an error.
func (c *Client) FinishOpaque(op *history.Op, err error) {
	if err != nil {
		c.EndOpaque(op, history.Info, err.Error(), history.Timestamp{})
	} else {
		c.EndOpaque(op, history.OK, "", history.Timestamp{})
	}
}

var schemaChangeStart = regexp.MustCompile(`(?i)(^|;)\s*(CREATE|ALTER|DROP|TRUNCATE|GRANT|REVOKE|COMMENT|REINDEX)\b`)

// MarkSchemaChange sets an operation's kind to history.SchemaChange if sql has such a statement. Those
// run one at a time and wait for all nodes, so the checks of liveness must not expect the rate of queries.
func MarkSchemaChange(op *history.Op, sql string) {
	if schemaChangeStart.MatchString(sql) {
		op.Kind = history.SchemaChange
	}
}

// Opaque is the common part of workloads whose operations are all opaque reads of one key.
type Opaque struct {
	*Base
	Key string
}

// Registers implements Workload.
func (o Opaque) Registers(Context) checker.Options { return checker.Options{} }

// Universe implements Workload.
func (o Opaque) Universe() []string { return []string{o.Key} }

// RetryFinal implements Workload.Final: it calls read until that succeeds or the task's deadline
// passes. what names the data in the report of a failure.
func RetryFinal(t env.Task, what string, read func() error) Final {
	for {
		err := read()
		if err == nil {
			return Final{Slots: 1, Served: 1}
		}
		if t.Sleep(500*time.Millisecond) != nil {
			return Final{Slots: 1, Missing: what, LastError: err.Error()}
		}
	}
}

// ModelVerdict returns the verdict of a check that has compared responses with a model.
func ModelVerdict(check, summary string, wrong []checker.Finding, vacuous bool) checker.Verdict {
	v := checker.Verdict{Check: check, Valid: checker.OK, Summary: summary}
	for _, f := range wrong {
		v.Details = append(v.Details, f.Text)
	}
	if len(wrong) > 0 {
		v.Valid, v.Summary, v.WrongOps = checker.Violation, wrong[0].Text, wrong[0].Ops
	} else if vacuous {
		v.Valid = checker.Vacuous
	}
	return v
}

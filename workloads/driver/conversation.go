package driver

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/sim/env"
)

// txnPhase is the state of a Conversation according to the contract of the API.
type txnPhase uint8

const (
	phaseOpen    txnPhase = iota
	phaseRetry            // only a restart or a rollback may succeed
	phaseFailed           // the same; in SQL also a rollback to a savepoint
	phaseUnknown          // a commit may have succeeded
	phaseCommitted
	phaseRolledBack
)

// The values of Conversation.Last, apart from the kinds of errors.
const (
	LastBegun         = "begun"
	LastOK            = "ok"
	LastRestarted     = "restarted"
	LastUndone        = "rolled back to savepoint"
	LastCommitFailed  = "commit failed"
	LastCommitUnknown = "commit unknown"
	LastCommitted     = "committed"
	LastRolledBack    = "rolled back"
)

// LastOutcomes returns all values of Conversation.Last.
func LastOutcomes() []string {
	all := []string{LastBegun, LastOK, LastRestarted, LastUndone, LastCommitFailed, LastCommitUnknown, LastCommitted, LastRolledBack}
	for _, k := range []ErrorKind{ErrorCondition, ErrorLockConflict, ErrorRejected, ErrorRetry, ErrorAborted, ErrorAmbiguous, ErrorOther} {
		all = append(all, string(k))
	}
	return all
}

// Conversation is a transaction whose client may make any call at any time. It is judged twice. A
// model of the API's contract says which calls must fail after each outcome, and reports the others
// as malformed responses. The calls that succeed are recorded in the history for the usual checkers.
type Conversation struct {
	x *Transaction
	h Handle
	// Last is the outcome of the last call. Once calls must fail, it remains the reason for that.
	Last string

	sql        bool
	phase      txnPhase
	savepoints []handleSavepoint
	calls      []string // for reports
}

// handleSavepoint is a savepoint of any attempt.
type handleSavepoint struct {
	savepoint
	// invalid is set if the attempt has ended, or if a write before the savepoint has been undone.
	invalid bool
}

// Converse begins a transaction and calls next until it returns false. It then rolls back, unless
// the transaction has ended.
func (b *Base) Converse(t env.Task, c *Client, next func(*Conversation) bool) Outcome {
	endpoint, ok := c.KV.(Handles)
	if !ok {
		return Outcome{Err: errors.New("the workload needs clients with transaction handles")}
	}
	x := &Transaction{Base: b, Client: c, Op: c.Invoke()}
	h, err := endpoint.BeginTxn(t)
	if err != nil {
		c.Recorder.Complete(x.Op, c.Now(), history.Fail, err.Error(), history.Timestamp{})
		return Outcome{x.Op, err}
	}
	x.begin(h)
	v := &Conversation{x: x, h: h, Last: LastBegun, sql: c.SpeaksSQL()}
	for !h.Closed() && next(v) {
	}
	last := v.Last
	v.Rollback(t)
	b.attempts += x.attempts
	x.reportContradictions()
	if v.phase != phaseCommitted {
		err = fmt.Errorf("the transaction did not commit: %s", last)
	}
	return Outcome{x.Op, err}
}

// Open reports whether the contract lets the transaction read and write.
func (v *Conversation) Open() bool { return v.phase == phaseOpen }

// Ended reports whether the transaction has committed, may have committed, or was rolled back.
func (v *Conversation) Ended() bool { return v.phase >= phaseUnknown }

// Known returns the value that the attempt has last read or written at a key.
func (v *Conversation) Known(key string) (history.Value, bool) {
	value, ok := v.x.Known[key]
	return value, ok
}

// Actions returns what a commit would keep. The caller must not modify it.
func (v *Conversation) Actions() []history.Action { return v.x.Op.Actions }

// Savepoints returns the numbers of the savepoints that are valid, or of those that are not.
func (v *Conversation) Savepoints(valid bool) (numbers []int) {
	for i, s := range v.savepoints {
		if s.invalid != valid {
			numbers = append(numbers, i)
		}
	}
	return numbers
}

func (v *Conversation) violate(format string, args ...any) {
	v.x.reportMalformed(v.x.Op, "%s; calls: %s", fmt.Sprintf(format, args...), strings.Join(v.calls, "; "))
}

// settle judges the outcome of a call, follows it in the model, and reports whether the call has
// succeeded as the contract allows.
func (v *Conversation) settle(call string, allowed bool, err error) bool {
	if err == nil {
		v.noteAnswer()
		if v.calls = append(v.calls, call); !allowed {
			v.violate("%s succeeded although the transaction's last outcome was %q", call, v.Last)
		} else if v.Open() {
			v.Last = LastOK
		}
		return allowed
	}
	kind := v.h.Classify(err)
	v.calls = append(v.calls, fmt.Sprintf("%s: %s", call, kind))
	v.x.internal(v.x.Op, err)
	if !allowed || kind == ErrorCondition { // the contract requires this error
		v.noteAnswer()
	}
	retry := kind == ErrorRetry || kind == ErrorAborted
	switch {
	case retry && (v.phase == phaseUnknown || v.phase == phaseCommitted):
		v.violate("%s returned a retry error for a transaction whose outcome was %q: %v", call, v.Last, err)
	case v.Ended():
	case retry:
		v.phase, v.Last = phaseRetry, string(kind)
	case !v.Open():
	case kind == ErrorAmbiguous, v.sql && kind != ErrorCondition: // the client itself tests conditions in SQL
		v.phase, v.Last = phaseFailed, string(kind)
	default:
		v.Last = string(kind)
	}
	return false
}

// noteAnswer records that the client's wait for a call has ended. The actions cannot show that, since
// most calls have none, and a rollback to a savepoint removes them.
func (v *Conversation) noteAnswer() {
	if !v.Ended() {
		now := v.x.Client.Now()
		v.x.Op.Breaks = append(v.x.Op.Breaks, history.Break{From: now, To: now})
	}
}

// Send sends a batch, with a commit if commit is set. The Action of a DeleteRange is a scan of the
// keys in its span, whose values must be Known. In SQL the key of a Delete must be Known too,
// and a commit has no steps.
func (v *Conversation) Send(t env.Task, commit bool, steps ...Step) {
	ops, names := make([]Op, len(steps)), make([]string, len(steps))
	for i, s := range steps {
		ops[i], names[i] = s.Op, fmt.Sprint(s.Action.F, " ", s.Action.Key)
	}
	call, send := fmt.Sprintf("batch %q", names), v.h.Do
	if commit {
		call, send = fmt.Sprintf("commit %q", names), v.h.Commit
	}
	if !v.Open() {
		_, err := send(t, ops...)
		v.settle(call, commit && len(steps) == 0 && v.phase == phaseCommitted, err) // a commit is idempotent
		return
	}
	x := v.x
	start := len(x.Op.Actions)
	bounds := v.record(steps)
	results, err := send(t, ops...)
	switch {
	case v.settle(call, true, err):
		v.takeResults(steps, results, bounds)
		if commit {
			v.committed()
		}
	case commit && v.h.Classify(err) == ErrorAmbiguous:
		x.Op.Actions = append(x.Op.Actions[:start], slices.DeleteFunc(slices.Clone(x.Op.Actions[start:]), func(a history.Action) bool { return !a.F.Writes() })...)
		v.phase, v.Last = phaseUnknown, LastCommitUnknown
		x.Client.Recorder.Complete(x.Op, x.Client.Now(), history.Info, err.Error(), history.Timestamp{})
	default:
		x.undo(x.Op.Actions[start:])
		x.Op.Actions = x.Op.Actions[:start:start]
		v.takeCondition(steps, err)
		if commit && v.Open() && v.h.Classify(err) != ErrorOther { // the commit may not have been sent after ErrorOther
			v.phase, v.Last = phaseFailed, LastCommitFailed
		}
	}
}

// record appends the actions of a batch to the operation, before other clients can see its writes.
// Those of step i are at [bounds[i], bounds[i+1]).
func (v *Conversation) record(steps []Step) (bounds []int) {
	op, known := v.x.Op, maps.Clone(v.x.Known)
	for _, s := range steps {
		actions := []history.Action{s.Action}
		if _, exists := known[s.Action.Key].Int(); v.sql && s.Op.Kind == Delete && !exists {
			actions = nil // DELETE does not write a row that is missing
		}
		if s.Op.Kind == DeleteRange {
			actions = nil
			for _, row := range s.Action.Arg.Rows() {
				if _, exists := known[row.Key].Int(); exists {
					actions = append(actions, history.Action{F: history.Delete, Key: row.Key})
				}
			}
		}
		for _, a := range actions {
			if a.F.Writes() {
				known[a.Key] = a.Arg
			}
		}
		bounds, op.Actions = append(bounds, len(op.Actions)), append(op.Actions, actions...)
	}
	return append(bounds, len(op.Actions))
}

// takeResults records the results of a batch, and compares them with what the attempt knows.
func (v *Conversation) takeResults(steps []Step, results []OpResult, bounds []int) {
	x := v.x
	for i, s := range steps {
		actions := x.Op.Actions[bounds[i]:bounds[i+1]]
		switch {
		case s.Op.Kind == DeleteRange && results[i].Int != int64(len(actions)):
			v.violate("a range deletion removed %d keys, but the transaction knew of %d", results[i].Int, len(actions))
		case s.Op.Kind != DeleteRange && s.Read != nil:
			var odd error
			if actions[0].Result, odd = s.Read(results[i]); odd != nil {
				v.violate("%v", odd)
			}
		}
		if s.Op.Limit > 0 {
			x.limit(&actions[0], s.Op, results[i])
		}
		for j := range actions {
			x.CheckRead(&actions[j])
		}
	}
}

// takeCondition records the value that a failed condition has read, unless its own batch wrote it.
func (v *Conversation) takeCondition(steps []Step, err error) {
	var failed *ConditionError
	if !errors.As(err, &failed) || failed.Index < 0 || failed.Index >= len(steps) {
		return
	}
	key := steps[failed.Index].Action.Key
	if slices.ContainsFunc(steps[:failed.Index], func(s Step) bool { return s.Op.Kind == DeleteRange || s.Action.F.Writes() && s.Action.Key == key }) {
		return
	}
	actual, bad := Decode(failed.Actual)
	if bad != nil {
		v.violate("condition failed: %v", bad)
	}
	v.x.Record(history.Action{F: history.Read, Key: key, Result: actual})
}

func (v *Conversation) committed() {
	x := v.x
	result, deadline := v.h.Result()
	ts := history.Timestamp(result.Commit)
	if x.fixed != (Timestamp{}) && result.Commit != x.fixed {
		v.violate("had the fixed timestamp %s but committed at %s", history.Timestamp(x.fixed), ts)
	}
	if deadline != (Timestamp{}) && !result.Commit.Less(deadline) {
		v.violate("had the deadline %s but committed at %s", history.Timestamp(deadline), ts)
	}
	v.phase, v.Last, x.Op.Gateway = phaseCommitted, LastCommitted, result.Gateway
	x.Base.Count(KindReadWrite)
	x.Client.complete(x.Op, ts, nil)
}

// Savepoint creates a savepoint.
func (v *Conversation) Savepoint(t env.Task) {
	if s, err := v.x.savepoint(t); v.settle("savepoint", v.Open(), err) {
		v.savepoints = append(v.savepoints, handleSavepoint{savepoint: s})
	}
}

// RollbackTo rolls back to the savepoint with a number from Savepoints.
func (v *Conversation) RollbackTo(t env.Task, number int) {
	x, s := v.x, v.savepoints[number]
	// In SQL, a savepoint before the first read can restart the transaction.
	restarts := v.sql && v.phase == phaseRetry && s.actions == 0
	allowed := !s.invalid && (v.Open() || v.sql && v.phase == phaseFailed || restarts)
	if !v.settle(fmt.Sprint("rollback to savepoint ", number), allowed, v.h.RollbackTo(t, s.db)) {
		return
	}
	for i := number + 1; i < len(v.savepoints); i++ {
		if later := &v.savepoints[i]; !later.invalid {
			later.invalid = slices.ContainsFunc(x.Op.Actions[s.actions:later.actions], func(a history.Action) bool { return a.F.Writes() })
			later.actions, later.known = s.actions, s.known
		}
	}
	if v.phase, v.Last = phaseOpen, LastUndone; restarts {
		x.begin(v.h)
	} else {
		x.undoSince(savepoint{actions: s.actions, known: s.known})
	}
}

// Restart asks for the next attempt. The database may refuse if none is due.
func (v *Conversation) Restart(t env.Task) {
	if !v.settle("restart", !v.Ended(), v.h.Restart(t)) {
		return
	}
	v.phase, v.Last = phaseOpen, LastRestarted
	v.x.begin(v.h)
	for i := range v.savepoints {
		v.savepoints[i].invalid = true
	}
}

// Fix fixes the commit timestamp at the read timestamp.
func (v *Conversation) Fix(t env.Task) {
	if ts, err := v.h.Fix(t); v.settle("fix timestamp", v.Open(), err) {
		v.x.fixed = ts
	}
}

// SendInvalid sends a request that must be rejected.
func (v *Conversation) SendInvalid(t env.Task) {
	v.settle("invalid request", false, v.h.SendInvalid(t))
}

// Set changes an option. The key-value client keeps options itself, so that succeeds in any state.
func (v *Conversation) Set(t env.Task, o Option, d time.Duration) {
	last := v.Last
	err := v.h.Set(t, o, d)
	if v.settle(fmt.Sprint(o, " ", d), v.Open() || !v.sql, err) {
		v.Last = last
	} else if !v.sql {
		v.violate("%s has failed: %v", o, err)
	}
}

// Rollback ends the transaction. It has no effect on one that has ended.
func (v *Conversation) Rollback(t env.Task) {
	v.h.Rollback(t)
	if v.calls = append(v.calls, "rollback"); !v.Ended() {
		v.phase, v.Last = phaseRolledBack, LastRolledBack
		v.x.rolledBack++
		v.x.Client.Recorder.Complete(v.x.Op, v.x.Client.Now(), history.Fail, ErrRollback.Error(), history.Timestamp{})
	}
}

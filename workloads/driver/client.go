package driver

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/sim/env"
)

// Step is one operation of a batch: what to ask, what to record, and how to read
// the answer.
type Step struct {
	Op     Op
	Action history.Action
	Read   func(OpResult) (history.Value, error)
}

// Outcome is what became of a request.
type Outcome struct {
	Op  *history.Op
	Err error // nil, or what the database said
}

// OK reports whether it certainly took effect.
func (o Outcome) OK() bool { return o.Err == nil }

// Result is what the first step saw.
func (o Outcome) Result() history.Value { return o.Op.Actions[0].Result }

// Base is what the parts of a workload share: the oddities that no client should
// ever meet, whatever the history.
type Base struct {
	Params
	WorkloadName string
	Malformed    []string       // answers that are wrong in themselves, in order of time
	Succeeded    map[string]int // what succeeded, by kind

	malformedOps []int // that of the first malformed answer, if it is known

	// Of an open loop.
	arrivals    []time.Duration // the time of the next request, by region
	arrivalsEnd time.Duration   // when the first client was done; 0 until then

	// Of transactions.
	values     int64    // the last value that was given out
	wanted     []string // kinds that committed transactions must do in a run
	attempts   int      // of all transactions
	retries    int      // attempts after the first of a transaction
	rolledBack int      // transactions that their clients did not want

	StatementsByCommit map[history.Timestamp][]string // SQL statements of committed transactions; looked up only

	// WrongResults are the failures that -explain can try to reduce to a script. Check sets them.
	WrongResults []repro.Case
	// Interruptions are the statements that got no answer, and so may have caused a panic.
	Interruptions []Interruption
}

// Interruption is a statement that was sent and not answered between two virtual times.
type Interruption struct {
	From, To int64
	// Case is called after the run, and only if there was a panic.
	Case func() repro.Case
}

// CasesInterruptedAt returns the cases of the interruptions that include a time, latest first.
func (b *Base) CasesInterruptedAt(at int64) (cases []repro.Case) {
	all := slices.DeleteFunc(slices.Clone(b.Interruptions), func(x Interruption) bool { return at < x.From || x.To < at })
	slices.SortStableFunc(all, func(a, b Interruption) int { return cmp.Compare(b.From, a.From) })
	for _, x := range all {
		cases = append(cases, x.Case())
	}
	return cases
}

// Cases returns WrongResults.
func (b *Base) Cases() []repro.Case { return b.WrongResults }

// Retries returns how often transactions have been restarted so far.
func (b *Base) Retries() int { return b.retries }

// NextValue returns a value that no client has written.
func (b *Base) NextValue() int64 { b.values++; return b.values }

// Count counts what was done of a kind that must be done in a run.
func (b *Base) Count(kind string) { b.Succeeded[kind]++ }

// CountIfOK remembers that something was done, if it was.
func (b *Base) CountIfOK(kind string, o Outcome) Outcome {
	if o.OK() {
		b.Count(kind)
	}
	return o
}

// reportMalformed notes an answer that is malformed: rows out of order or of other keys,
// values that nobody can have written.
func (b *Base) reportMalformed(op *history.Op, format string, args ...any) {
	const enough = 20
	if len(b.Malformed) == 0 {
		b.malformedOps = []int{op.ID}
	}
	if len(b.Malformed) < enough {
		b.Malformed = append(b.Malformed, fmt.Sprintf("op %d of %s: ", op.ID, op.Client)+fmt.Sprintf(format, args...))
	}
}

// memorySize is how many timestamps a client remembers to ask the past with.
const memorySize = 32

// Do executes steps as one batch and records it. The task may end inside: then
// the operation stays open.
func (b *Base) Do(t env.Task, c *Client, o Options, steps ...Step) Outcome {
	ops := make([]Op, len(steps))
	actions := make([]history.Action, len(steps))
	for i, s := range steps {
		ops[i], actions[i] = s.Op, s.Action
	}
	op := c.Invoke(actions...)
	op.Stale = o != Options{}
	res, err := c.Do(t, ops, o)
	ts := history.Timestamp(res.Timestamp)
	var cond *ConditionError
	switch {
	case err == nil && len(res.Ops) != len(steps):
		b.reportMalformed(op, "%d operations were answered by %d results", len(steps), len(res.Ops))
		err = fmt.Errorf("%w: malformed answer", ErrAmbiguous)
		c.complete(op, ts, err)
	case err == nil:
		b.results(op, steps, res)
		if past := (Timestamp{}); o.AtTimestamp != past && res.Timestamp != o.AtTimestamp || res.Timestamp.Less(o.NotBefore) {
			b.reportMalformed(op, "a historical read at %s, or not before %s, was served at %s", history.Timestamp(o.AtTimestamp), history.Timestamp(o.NotBefore), ts)
		}
		c.complete(op, ts, nil)
	case errors.As(err, &cond) && cond.Index >= 0 && cond.Index < len(steps):
		if v, bad := Decode(cond.Actual); bad == nil {
			op.Actions[cond.Index].Result = v
		} else {
			b.reportMalformed(op, "condition failed: %v", bad)
		}
		c.Recorder.Complete(op, c.Now(), history.Fail, history.ConditionFailed, history.Timestamp(cond.Timestamp))
	default:
		c.complete(op, ts, err)
	}
	return Outcome{op, err}
}

// results puts what the steps saw into the operation.
func (b *Base) results(op *history.Op, steps []Step, res Result) {
	for i, s := range steps {
		if s.Read == nil {
			continue
		}
		v, err := s.Read(res.Ops[i])
		if err != nil {
			b.reportMalformed(op, "%v", err)
		}
		op.Actions[i].Result = v
	}
}

// complete records the outcome of an operation. Unless err rules out an effect, it is unknown.
func (c *Client) complete(op *history.Op, commit history.Timestamp, err error) {
	switch {
	case err == nil:
		c.Recorder.Complete(op, c.Now(), history.OK, "", commit)
		c.remember(commit)
	case errors.Is(err, ErrUnsupported):
		c.Recorder.Complete(op, c.Now(), history.Fail, history.Unsupported, history.Timestamp{})
	case errors.Is(err, ErrFailed) && !errors.Is(err, ErrAmbiguous):
		c.Recorder.Complete(op, c.Now(), history.Fail, err.Error(), history.Timestamp{})
	default:
		c.Recorder.Complete(op, c.Now(), history.Info, err.Error(), history.Timestamp{})
	}
}

func (c *Client) remember(ts history.Timestamp) {
	if ts.IsZero() {
		return
	}
	if len(c.PastTimestamps) == memorySize {
		c.PastTimestamps = slices.Delete(c.PastTimestamps, 0, 1)
	}
	c.PastTimestamps = append(c.PastTimestamps, ts)
}

// SortedRows checks the rows of a scan of [key, end) and puts them in ascending order.
func SortedRows(rows []Row, key, end []byte, reverse bool) ([]Row, error) {
	rows = slices.Clone(rows)
	if reverse {
		slices.Reverse(rows)
	}
	for i, r := range rows {
		switch {
		case bytes.Compare(r.Key, key) < 0 || bytes.Compare(r.Key, end) >= 0:
			return rows, fmt.Errorf("a scan of [%q, %q) returned %q", key, end, r.Key)
		case i > 0 && bytes.Compare(rows[i-1].Key, r.Key) >= 0:
			return rows, fmt.Errorf("a scan returned %q and %q out of order, or twice", rows[i-1].Key, r.Key)
		case r.Value == nil:
			return rows, fmt.Errorf("a scan returned %q without a value", r.Key)
		}
	}
	return rows, nil
}

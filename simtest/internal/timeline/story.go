package timeline

import (
	"fmt"
	"runtime"
	"slices"
	"strings"

	"simulacrum/checker/history"
	"simulacrum/internal/verdict/report"
	"simulacrum/sim"
)

// maxSteps limits the steps of transactions that are remembered. The later half is kept.
const maxSteps = 400_000

// step is a report.TxnStep with its time, and the operation that it belongs to or noOp.
type step struct {
	report.TxnStep
	at    sim.Time
	event uint64
	op    int
}

// Step records a step of a transaction, if it falls between the start of the proof and the anomaly. It records
// earlier visits of changed code too.
func (r *Recorder) Step(s report.TxnStep) {
	if s.Kind == report.StepChange {
		r.noteChange(s)
		return
	}
	if r.sim.Now() < r.probesFrom || !r.isBeforeAnomaly() {
		return
	}
	op := noOp
	switch {
	case s.Kind == report.StepBegin:
		r.opOfSeries[s.Series] = r.anyOperationOf(r.client())
		return
	case s.Kind == report.StepAttempt:
		if op, isKnown := r.opOfSeries[s.Series]; isKnown {
			r.opOfTxn[s.Txn] = op
		}
		return
	case s.Txn == "" && s.Kind != report.StepLease:
		op = r.anyOperationOf(r.client())
	}
	if len(r.steps) == maxSteps {
		r.steps = slices.Delete(r.steps, 0, maxSteps/2)
	}
	r.steps = append(r.steps, step{s, r.sim.Now(), r.sim.Events(), op})
}

// anyOperationOf returns the operation that a client is waiting for, or noOp. Time only advances.
func (r *Recorder) anyOperationOf(client string) int {
	for now := int64(r.sim.Now()); r.History != nil && r.begun < len(r.History.Ops) && r.History.Ops[r.begun].Call <= now; r.begun++ {
		if op := &r.History.Ops[r.begun]; op.Err != history.Undone { // which only marks the end of an attempt
			r.lastOp[op.Client] = r.begun
		}
	}
	if id, found := r.lastOp[client]; found && int64(r.sim.Now()) <= r.History.Ops[id].Return {
		return id
	}
	return noOp
}

func (r *Recorder) isOfProof(s *step) bool {
	return slices.ContainsFunc(r.Ops, func(op history.Op) bool { return op.ID == s.op })
}

// proofKeys returns the keys that the proof is about: those that were asked for or that the message names, or
// else those that two of its operations share, or else all of theirs.
func (r *Recorder) proofKeys() map[string]bool {
	named, shared, all, firstOp := map[string]bool{}, map[string]bool{}, map[string]bool{}, map[string]int{}
	for i := range r.steps {
		s := &r.steps[i]
		if s.Key == "" || !r.isOfProof(s) {
			continue
		}
		if r.Key != "" && strings.Contains(s.Key, r.Key) || strings.Contains(r.Message, s.Key) {
			named[s.Key] = true
		}
		if !all[s.Key] {
			all[s.Key], firstOp[s.Key] = true, s.op
		} else if firstOp[s.Key] != s.op {
			shared[s.Key] = true
		}
	}
	for _, keys := range []map[string]bool{named, shared} {
		if len(keys) > 0 {
			return keys
		}
	}
	return all
}

// storyEntries returns the steps of the proof's transactions on its keys. Between the first and the last of
// them, it adds the writes of others to those keys, and the leases of their ranges. Only the last attempt of
// an operation is in the short form.
func (r *Recorder) storyEntries() (entries []entry) {
	for i := range r.steps { // the client of a transaction is known only after its first response
		if op, isKnown := r.opOfTxn[r.steps[i].Txn]; isKnown {
			r.steps[i].op = op
		}
	}
	keys, ranges := r.proofKeys(), map[int64]bool{}
	first, last, lastAttempt := len(r.steps), 0, map[int]*step{}
	for i := range r.steps {
		if s := &r.steps[i]; r.isOfProof(s) {
			if first, last = min(first, i), i; keys[s.Key] {
				if ranges[s.Range] = true; s.Kind != report.StepLock {
					lastAttempt[s.op] = s
				}
			}
		}
	}
	rivals := map[string]bool{}
	for i := first; i <= last && i < len(r.steps); i++ {
		s, weight := &r.steps[i], 0
		switch isOwn, final := r.isOfProof(s), lastAttempt[s.op]; {
		case final != nil && (s.Txn != final.Txn || s.Epoch != final.Epoch): // an attempt that was given up
		case isOwn && keys[s.Key] && s.Kind != report.StepLock:
			weight = 4
		case isOwn && (keys[s.Key] || s.Kind == report.StepOfTxn):
			weight = 3
		case s.Kind == report.StepWrite && keys[s.Key], s.Kind == report.StepLease && ranges[s.Range]:
			weight, rivals[s.Txn] = 2, s.Txn != ""
		case s.Kind == report.StepOfTxn && rivals[s.Txn]:
			weight = 1
		case !isOwn:
			continue
		}
		e := newEntry(s.at, s.event, where(s.Node, s.Range), kindStep, r.Readable(s.subject()+s.Text))
		f, _ := runtime.CallersFrames([]uintptr{s.Code.Pointer() + 1}).Next()
		e.Source, e.weight, e.Minor = sourceOf(f), weight, weight == 0
		if weight > 0 {
			e.Step = &s.TxnStep
		}
		entries = append(entries, e)
	}
	return entries
}

// subject returns the words before the step's text.
func (s *step) subject() string {
	switch {
	case s.op != noOp && s.Txn != "":
		return fmt.Sprintf("op %d (txn %s) ", s.op, s.Txn)
	case s.op != noOp:
		return fmt.Sprintf("op %d ", s.op)
	case s.Txn != "":
		return "txn " + s.Txn + " "
	}
	return ""
}

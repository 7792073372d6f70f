package report

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
)

// Timeline merges what happened on the nodes that an anomaly involves, up to that anomaly.
type Timeline struct {
	// Title names the anomaly, and Message is what its check said.
	Title   string `json:"title"`
	Message string `json:"message"`
	// Check has found it.
	Check   string          `json:"check"`
	Nodes   []string        `json:"nodes"`
	Entries []TimelineEntry `json:"entries"`
	// Omitted counts the entries that were beyond the limits.
	Omitted int `json:"omitted,omitempty"`
}

// TimelineEntry is one line of a Timeline.
type TimelineEntry struct {
	At    int64  `json:"at_ns"`
	Event uint64 `json:"event,omitempty"`
	// Where names the machines, and the range if there is one.
	Where string `json:"where"`
	// Kind is one word, such as "fault" or "log".
	Kind string `json:"kind"`
	Text string `json:"text"`
	// Source is the function, the file and the line of a probe.
	Source string `json:"source,omitempty"`
	// Minor is set for an entry that the short form omits.
	Minor bool `json:"minor,omitempty"`
	// Step is set for a step that bears on the proof.
	Step *TxnStep `json:"-"`
}

// Clock returns the entry's time in the notation of traces.
func (e TimelineEntry) Clock() string { return fmt.Sprintf("T+%.6fs", time.Duration(e.At).Seconds()) }

// Short returns the timeline without its minor entries.
func (t *Timeline) Short() *Timeline {
	short := *t
	short.Entries = slices.DeleteFunc(slices.Clone(t.Entries), func(e TimelineEntry) bool { return e.Minor })
	short.Omitted += len(t.Entries) - len(short.Entries)
	return &short
}

// String returns a line for each entry, in columns.
func (t *Timeline) String() string {
	var clock, where, kind int
	for _, e := range t.Entries {
		clock, where, kind = max(clock, len(e.Clock())), max(where, len(e.Where)), max(kind, len(e.Kind))
	}
	var b strings.Builder
	for _, e := range t.Entries {
		fmt.Fprintf(&b, "%-*s  %-*s  %-*s  %s", clock, e.Clock(), where, e.Where, kind, e.Kind, e.Text)
		if e.Source != "" {
			fmt.Fprintf(&b, "  (%s)", e.Source)
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// TxnStep is something that a transaction has done or suffered inside the system, or a change of a lease.
type TxnStep struct {
	Kind StepKind
	// Txn names the transaction, and Key is the one that it acts on. Either may be "".
	Txn, Key string
	// Epoch counts the restarts of the transaction.
	Epoch int
	// Series numbers a transaction together with its retries, in StepBegin and StepAttempt.
	Series int
	Node   string
	Range  int64
	// Text is a sentence without its subject, such as "reads k".
	Text string
	// Action is what a client has asked for with it, if anything.
	Action StepAction
	// Code is the function that has done it. A StepChange has its Source instead.
	Code   reflect.Value
	Source string
}

// StepKind classifies steps.
type StepKind uint8

// The kinds of steps.
const (
	StepRead  StepKind = iota
	StepWrite          // which also takes a lock
	StepLock           // the loss or the release of one
	StepOfTxn          // a move of its timestamp, or its end
	StepLease
	// StepBegin occurs in the work of the client that begins a series, and StepAttempt names a Txn of that
	// series. Neither has a text.
	StepBegin
	StepAttempt
	// StepChange is a visit of code that a developer has changed.
	StepChange
)

// StepAction is a request of a client.
type StepAction string

// The actions of steps.
const (
	ActionGet      StepAction = "get"
	ActionLock     StepAction = "lock"
	ActionPut      StepAction = "put"
	ActionCommit   StepAction = "commit"
	ActionRollback StepAction = "rollback"
)

package replay

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/workloads/driver"
)

// recordedTxn is a line of a recording.
type recordedTxn struct {
	Op     int    `json:"op"`
	Client string `json:"client"`
	// Start and End are in microseconds. Statements that were generated after End knew of its changes.
	Start    int64       `json:"start"`
	End      int64       `json:"end"`
	Settings [][2]string `json:"settings,omitzero"`
	Atomic   bool        `json:"atomic,omitzero"`
	// AsOf is the Op at whose commit a historical transaction reads.
	AsOf int `json:"as_of,omitzero"`
	// Committed is set if it took effect, and Changes counts its schema changes that did.
	Committed bool `json:"committed,omitzero"`
	Changes   int  `json:"changes,omitzero"`
	// Codes are the SQLSTATEs that it got, or that the reference gave instead.
	Codes []string `json:"codes,omitzero"`
	// Wrong is set if it had the wrong result, so that a correct database may give it another outcome.
	Wrong bool `json:"wrong,omitzero"`
	// Repeat makes idle clients run it again while the schema changes run that it overlapped.
	Repeat bool   `json:"repeat,omitzero"`
	Calls  []call `json:"calls"`
}

func (x *recordedTxn) hasChange() bool {
	return slices.ContainsFunc(x.Calls, func(c call) bool {
		return slices.ContainsFunc(c.Statements, func(s serial.Statement) bool { return s.Change != nil })
	})
}

// call is one request of a transaction. It has either Control or Statements.
type call struct {
	// After is the time since the start of the transaction in microseconds, and Age that since the
	// statements were generated.
	After int64 `json:"after,omitzero"`
	Age   int64 `json:"age,omitzero"`
	// Control is BEGIN with its options, or COMMIT.
	Control    string             `json:"control,omitzero"`
	Statements []serial.Statement `json:"statements,omitzero"`
	Implicit   bool               `json:"implicit,omitzero"`
	Savepoint  savepoint          `json:"savepoint,omitzero"`
}

func micros(nanos int64) int64 { return nanos / int64(time.Microsecond) }

// note adds a request to those that Record can return.
func (a *attempt) note(c call) {
	now := a.client.Now()
	c.After = micros(now - a.Invoked)
	for _, s := range c.Statements {
		if s.Generated != 0 {
			c.Age = max(c.Age, micros(now-s.Generated))
		}
	}
	a.calls = append(a.calls, c)
}

// recordedLead is the time before a violation from which a recording also has reads and failed transactions.
const recordedLead = time.Second

// Record implements driver.Recordable. It returns the transactions that have changed the database,
// and all that ran shortly before the violation. Those within lead before it are repeated.
func (w *Workload) Record(violatedAt, lead time.Duration) string {
	until := int64(violatedAt)
	if w.failed != nil {
		until = max(until, w.failed.Txn.Invoked)
	}
	isRecent := func(a *attempt) bool {
		return w.failed != nil && a.Txn == w.failed.Txn || a.Returned >= until-int64(recordedLead)
	}
	var kept []*attempt
	for _, a := range w.attempts {
		if a.Invoked > until || len(a.Steps) == 0 || !isRecent(a) && !a.changedDatabase() {
			continue
		}
		if a.source != nil && !slices.Contains(kept, a.source) {
			kept = append(kept, a.source)
		}
		kept = append(kept, a)
	}
	slices.SortStableFunc(kept, func(a, b *attempt) int { return a.ID - b.ID })
	var txns []recordedTxn
	for _, a := range kept {
		x := a.recorded(until)
		x.Wrong = w.failed != nil && w.failed.Txn == a.Txn
		if x.Wrong && w.failed.Want != nil && w.failed.Want.Failed() {
			x.Codes = append(x.Codes, w.failed.Want.Code)
		}
		x.Repeat = lead > 0 && x.End >= micros(until-int64(lead)) && !x.hasChange() && x.AsOf == 0 &&
			slices.ContainsFunc(a.Steps, func(s serial.Step) bool { return !s.Physical })
		txns = append(txns, x)
	}
	return driver.EncodeRecording(txns)
}

// changedDatabase reports whether the transaction has changed rows, the schema, its layout or a job.
func (a *attempt) changedDatabase() bool {
	return slices.ContainsFunc(a.Steps, func(s serial.Step) bool {
		if s.Physical && !s.Writes {
			verb, _, _ := strings.Cut(s.SQL, " ")
			return a.acknowledged && slices.Contains([]string{"ALTER", "ANALYZE", "CREATE", "PAUSE", "RESUME", "CANCEL"}, verb)
		}
		return s.Writes && !a.Commit.IsZero()
	})
}

// codes returns the SQLSTATEs of the transaction's errors.
func (a *attempt) codes() (codes []string) {
	if a.err != nil {
		codes = append(codes, a.err.Code)
	}
	for _, s := range a.Steps {
		if s.Result != nil && s.Result.Failed() && !slices.Contains(codes, s.Result.Code) {
			codes = append(codes, s.Result.Code)
		}
	}
	return codes
}

// recorded returns the line of a transaction. If its client got no answer, it lasts at most until the given time.
func (a *attempt) recorded(until int64) recordedTxn {
	end, committed := a.Returned, a.acknowledged || !a.Commit.IsZero()
	if a.Job != nil {
		committed = !a.Job.Visible.IsZero()
	}
	x := recordedTxn{Op: a.ID, Client: a.Client, Settings: a.settings, Atomic: a.Atomic, Committed: committed, Codes: a.codes(), Calls: a.calls}
	for _, s := range a.Steps {
		if s.Change == nil {
			continue
		}
		if s.Change.Modeled > a.Invoked {
			end = min(end, s.Change.Modeled)
		}
		if committed && !s.Undone {
			x.Changes++
		}
	}
	if end == history.Never {
		end = until
	}
	if a.source != nil {
		x.AsOf = a.source.ID
	}
	x.Start, x.End = micros(a.Invoked), micros(end)
	return x
}

// maxRecordedTime limits the times in a recording.
const maxRecordedTime = int64(24 * time.Hour / time.Microsecond)

var beginPattern = regexp.MustCompile(`^BEGIN( [A-Z0-9. ]+)?$`)

func (x *recordedTxn) validate() error {
	inRange := func(t int64) bool { return t >= 0 && t <= maxRecordedTime }
	if x.Client == "" || len(x.Calls) == 0 || !inRange(x.Start) || !inRange(x.End) || x.End < x.Start {
		return errors.New("a transaction needs a client, calls, and a start and an end within a day")
	}
	if x.Repeat && x.hasChange() {
		return errors.New("a schema change cannot repeat")
	}
	if !slices.ContainsFunc(x.Calls, func(c call) bool { return len(c.Statements) > 0 }) {
		return errors.New("a transaction needs a statement")
	}
	for i, c := range x.Calls {
		isBegin, isCommit := beginPattern.MatchString(c.Control), c.Control == "COMMIT" && i == len(x.Calls)-1
		switch {
		case !c.Implicit && (isBegin != (i == 0) || c.Control != "" && !isBegin && !isCommit):
			return errors.New("a transaction is one implicit call, or BEGIN, statements and an optional COMMIT")
		case !inRange(c.After) || !inRange(c.Age) || c.Savepoint < unprotected || c.Savepoint > undone:
			return errors.New("a call has a wrong after, age or savepoint")
		case c.Implicit && (len(x.Calls) > 1 || len(c.Statements) == 0 || c.Control != ""):
			return errors.New("an implicit call needs statements, and must be the only one")
		case !c.Implicit && (c.Control == "" && len(c.Statements) != 1 || c.Control != "" && len(c.Statements) > 0):
			return errors.New("a call needs either a control or one statement")
		case slices.ContainsFunc(c.Statements, func(s serial.Statement) bool { return strings.TrimSpace(s.SQL) == "" }):
			return errors.New("a statement has no sql")
		}
	}
	return nil
}

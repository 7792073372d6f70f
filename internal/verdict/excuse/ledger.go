package excuse

import (
	"fmt"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/sim/space"
)

// Name is the name of the check and of the space that count the uses.
const Name = "excuses"

// Ledger holds the claims of one run and counts the uses of each entry. A nil *Ledger decides
// differences in the same way, but records nothing.
type Ledger struct {
	spaces      *space.Set
	counter     *space.Counter // nil until the first use, so that other runs report no such space
	uses        [numExcuses]int64
	claims      []Claim
	txns        []*Txn
	remoteReads []Event
	canceled    bool // a client has sent CANCEL JOBS
}

// NewLedger returns an empty ledger. spaces may be nil.
func NewLedger(spaces *space.Set) *Ledger { return &Ledger{spaces: spaces} }

// Allows reports whether a difference has the evidence for one of the candidates, and counts a use
// of the first such entry.
func (l *Ledger) Allows(d Difference, candidates ...Excuse) bool {
	for _, e := range candidates {
		if e.Allows(d) {
			l.count(e)
			return true
		}
	}
	return false
}

func (l *Ledger) count(e Excuse) {
	if l == nil {
		return
	}
	if l.counter == nil {
		axis := space.Axis{Name: "excuse"}
		for each := range numExcuses {
			axis.Values = append(axis.Values, each.String())
		}
		l.counter = l.spaces.Counter(&space.Space{Name: Name, Axes: []space.Axis{axis}})
	}
	l.uses[e]++
	l.counter.Fill(e.String())
}

// Claim records an error for Judge, and reports whether it is Claimable. Other errors are left to
// the caller.
func (l *Ledger) Claim(c Claim) bool {
	claimable := Claimable(c.Code)
	if claimable && l != nil {
		c.afterCancel = l.canceled
		l.claims = append(l.claims, c)
	}
	return claimable
}

// NoteCancel records that a client is about to cancel a job.
func (l *Ledger) NoteCancel() {
	if l != nil {
		l.canceled = true
	}
}

// Restarts returns the serialization failures under READ COMMITTED that no fault explains.
func (l *Ledger) Restarts(run Run) (unexplained []checker.Finding) {
	e := &evidence{Run: run}
	for _, c := range l.claims {
		if c.ReadCommitted && Restart.Covers(c.Code) && !e.explainsRestart(c) {
			unexplained = append(unexplained, c.finding())
		}
	}
	return unexplained
}

// Empty reports whether the run has needed no excuse.
func (l *Ledger) Empty() bool { return l == nil || len(l.claims) == 0 && l.uses == [numExcuses]int64{} }

// Judge looks for the evidence of each claim. It must be called once, after the oracles.
func (l *Ledger) Judge(run Run) checker.Verdict {
	e := &evidence{Run: run, txns: l.txns, remoteReads: l.remoteReads}
	var unexplained []checker.Finding
	for _, c := range l.claims {
		if !l.explain(e, c) {
			unexplained = append(unexplained, c.finding())
		}
	}
	v := checker.Verdict{Check: Name, Valid: checker.OK}
	total := 0
	for used, n := range l.uses {
		if n > 0 {
			v.Counts = append(v.Counts, checker.Count{Name: Excuse(used).String(), N: n})
			total += int(n)
		}
	}
	v.Summary = "found the cause of " + checker.Plural(total, "tolerated outcome")
	if len(unexplained) > 0 {
		v.Report(unexplained)
		v.Valid = checker.Violation
		v.Summary = "found no cause for " + checker.Plural(len(unexplained), "tolerated outcome")
	}
	return v
}

// explain reports whether an entry has its evidence for a claim, and counts its use.
func (l *Ledger) explain(found *evidence, c Claim) bool {
	for e := firstForClaims; e < numExcuses; e++ {
		if e.Covers(c.Code) && table[e].explains(found, c) {
			l.count(e)
			return true
		}
	}
	return false
}

// finding describes a claim and the evidence that it lacks.
func (c Claim) finding() checker.Finding {
	lines := []string{fmt.Sprintf("%s, from T+%v to T+%v: %s: %s", c.Client, time.Duration(c.From), time.Duration(c.To), c.Code, c.Message)}
	for e := firstForClaims; e < numExcuses; e++ {
		if e.Covers(c.Code) {
			lines = append(lines, fmt.Sprintf("  the excuse %q (%s) needs: %s", e, table[e].reason, table[e].needs))
		}
	}
	return checker.Finding{When: c.To, Ops: c.Ops, Text: strings.Join(lines, "\n")}
}

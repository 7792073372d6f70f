package txnlog

import (
	"slices"
	"time"

	"simulacrum/db/sql/conn"
)

// Commit is a committed transaction with the rows that it wrote.
type Commit struct {
	Step
	Client     string
	At         time.Duration
	Statements []conn.Statement
	Rows       map[string]Row // by table and primary key; nil if they are unknown
}

// suspect is a commit that the program may repeat: its response is outstanding, or a fault has followed it.
type suspect struct {
	*Commit
	acknowledged bool
	later        map[string]Write // how later commits have written its rows
	resumed      bool             // a later commit has updated one of its rows
	repeat       *Duplicate       // the best candidate so far
	settled      bool             // an exactly equal commit has followed, so further ones are not its retry
}

// Duplicate is a commit and a later commit of the same transaction.
type Duplicate struct {
	First, Second *Commit
	Effect        Effect
	Tables        []string // on which the second commit had a further effect
	// Acknowledged is set if the client received the first response, and repeated that step after a fault.
	Acknowledged bool
	// Surplus is how much more often the transaction has committed than in the run without faults.
	Surplus int
	// Harmful is set if the data has the effect of one transaction twice.
	Harmful bool
	// Doubt is set if the data may be wrong, and says why a correct program can do the same.
	Doubt string
	// Ambiguous is set if the program also repeats this transaction without faults, so that Second
	// may be one of those commits, and a later one the retry.
	Ambiguous bool

	extended bool // the second commit has further statements
}

// SameValues reports whether the repeated statements agree even in their times and UUIDs.
func (d *Duplicate) SameValues() bool { return d.extended || d.First.exact == d.Second.exact }

// Committed compares a commit with the suspects, and adds it to them until the caller calls acknowledge.
func (l *Log) Committed(c *Commit) (acknowledge func()) {
	for _, s := range l.recent {
		s.noteLaterWrites(c)
	}
	for _, s := range l.suspects {
		s.noteLaterWrites(c)
		if !s.settled {
			s.consider(l.compare(s, c))
		}
	}
	outstanding := &suspect{Commit: c, later: map[string]Write{}}
	l.suspects = append(l.suspects, outstanding)
	return func() { l.acknowledge(outstanding) }
}

// noteLaterWrites records which of the suspect's rows a later commit has written.
func (s *suspect) noteLaterWrites(c *Commit) {
	for key, row := range c.Rows { //determinism:ok the result does not depend on the order
		if _, written := s.Rows[key]; written {
			s.later[key] = max(s.later[key], row.Write)
			s.resumed = s.resumed || row.Write < Inserted
		}
	}
}

// consider keeps the more severe of the suspect's candidate and d, which may be nil.
func (s *suspect) consider(d *Duplicate) {
	if d == nil {
		return
	}
	s.settled = d.First.exact == d.Second.exact
	// Lesser effects may be those of the further statements, or of a step that is meant to be repeated.
	needsRepetition := d.extended || d.Acknowledged
	if d.Effect == NoEffect || needsRepetition && d.Effect < RepeatedChange {
		return
	}
	isCertain := s.settled && d.Effect >= RepeatedChange
	if s.repeat == nil || isCertain || d.Effect > s.repeat.Effect {
		s.repeat = d
	}
}

// maxRecent is the most commits that a retry of a whole request is expected to go back.
const maxRecent = 16

// acknowledge records that the client has learned of a commit, so that no commit so far was its retry.
func (l *Log) acknowledge(outstanding *suspect) {
	l.suspects = slices.DeleteFunc(l.suspects, func(s *suspect) bool { return s == outstanding })
	s := &suspect{Commit: outstanding.Commit, acknowledged: true, later: outstanding.later}
	l.recent = slices.DeleteFunc(l.recent, func(older *suspect) bool { return older.exact == s.exact })
	l.recent = append(l.recent[max(0, len(l.recent)+1-maxRecent):], s)
}

// Interrupted records a fault. The program may now start its request again, and repeat recent commits.
func (l *Log) Interrupted() {
	l.faults++
	l.suspects = append(l.suspects, l.recent...)
	l.recent = nil
}

// NeedsRows reports whether a commit may repeat or undo a suspect, so that Committed needs its rows.
func (l *Log) NeedsRows(step Step) bool {
	return slices.ContainsFunc(l.suspects, func(s *suspect) bool {
		if s.acknowledged {
			return !s.settled && s.exact == step.exact
		}
		return mayContain(step, s.Step) || mayUndo(step, s.Step)
	})
}

// Duplicates returns the transactions that committed again after a fault, unless a run without faults
// accounts for that.
func (l *Log) Duplicates(baseline *Log) (all []Duplicate) {
	for _, s := range l.suspects {
		// If the fault has hit an equal commit, the surplus is the retry of that one.
		isLostTwin := func(other *suspect) bool { return !other.acknowledged && other.similar == s.similar }
		if s.repeat == nil || s.acknowledged && slices.ContainsFunc(l.suspects, isLostTwin) {
			continue
		}
		if d, found := l.judge(s, baseline.Commits); found {
			all = append(all, d)
		}
	}
	return all
}

// judge decides whether the candidate of a suspect is a duplicate, and whether it is harmful.
func (l *Log) judge(s *suspect, baseline Steps) (d Duplicate, found bool) {
	d = *s.repeat
	d.Surplus = l.surplusOf(&d, baseline)
	d.Ambiguous = baseline.count(func(other Step) bool { return other.exact == s.exact }) > 1
	switch {
	case d.Surplus <= 0 && d.Acknowledged:
		return d, false
	case d.Surplus <= 0:
		// The totals prove nothing if the suite has skipped a later test with the same transaction.
		stoppedEarly := len(l.Commits) < len(baseline)
		repeatsSooner := l.Commits.immediateRepeats(s.Step) > baseline.immediateRepeats(s.Step)
		d.Doubt = "the suite skipped commits, and the run without faults also repeats this one, although later"
		return d, d.Effect >= RepeatedChange && stoppedEarly && repeatsSooner
	case d.Acknowledged && (d.Surplus > l.faults || !d.SameValues()):
		return d, false // it is periodic, and a fault has made the run longer
	case !d.SameValues(), d.Effect <= OtherInserts:
	case d.Effect == OtherRows && s.resumed: // a queue has handed out the first job again
	case d.Effect == OtherRows:
		d.Doubt = "that loses a job of a queue, but is harmless for a cleanup"
	case d.Effect == OtherChange:
		d.Doubt = "the new values may be random"
	case d.Effect == UnknownEffect:
		d.Doubt = "its rows could not be compared on this server"
	case d.Acknowledged && d.Effect == RepeatedChange:
		d.Doubt = "it may count the attempts"
	case d.Acknowledged && d.Ambiguous:
		d.Doubt = "it may be a periodic write"
	default:
		d.Harmful = true
	}
	return d, true
}

// surplusOf returns how much more often the transaction of a duplicate has committed than in the baseline.
func (l *Log) surplusOf(d *Duplicate, baseline Steps) int {
	if d.extended { // its further statements may have random values
		return l.Commits.countNamed(d.Second.Name) - baseline.countNamed(d.Second.Name)
	}
	return l.Commits.surplus(d.First.Step, baseline, func(s Step) uint64 {
		switch {
		case d.Effect == OtherRows && s.foundRows != d.First.foundRows:
			return 0 // the number of empty polls depends on timing
		case d.SameValues():
			return s.exact
		}
		return s.similar
	})
}

// immediateRepeats returns how often a step directly follows itself.
func (all Steps) immediateRepeats(s Step) (n int) {
	for i := 1; i < len(all); i++ {
		if all[i-1].exact == s.exact && all[i].exact == s.exact {
			n++
		}
	}
	return n
}

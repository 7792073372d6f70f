package availability

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// messagesPerRequest counts the messages that follow one another in a write: to the gateway, the
// leaseholder and a follower, and back.
const messagesPerRequest = 6

// ExcuseDelayedHolders excuses the time in which a writing transaction ran on links so slow that its own
// requests needed over half of the bound for a key. It holds its locks until it ends, so no database
// could serve those keys sooner. Shorter ones stay, or any delay would leave no period to judge.
func (m *Model) ExcuseDelayedHolders(e *checker.Excuses, ops []history.Op, bound time.Duration) {
	for _, f := range m.Faults {
		if f.Delay == 0 {
			continue
		}
		for i := range ops {
			op := &ops[i]
			delayed := Period{max(f.From, time.Duration(op.Call)), min(f.To, time.Duration(op.Return))}
			if op.Return == history.Never || delayed.Length() <= bound/2 {
				continue
			}
			answered := answeredActions(op)
			needed := time.Duration(len(answered)*messagesPerRequest) * f.Delay
			if needed > bound/2 && slices.ContainsFunc(answered, func(a history.Action) bool { return a.F.Writes() }) {
				e.Excuse(checker.Window{From: int64(delayed.From), To: int64(min(delayed.To, delayed.From+needed))})
				e.Why = cmp.Or(e.Why, "a transaction held its locks on slow links")
			}
		}
	}
}

// answeredActions returns the actions of an operation that certainly got an answer.
func answeredActions(op *history.Op) []history.Action {
	n := len(op.Actions)
	for op.Outcome != history.OK && n > 0 && op.Actions[n-1].Result.IsNone() {
		n--
	}
	return op.Actions[:n]
}

package availability

import (
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// messagesPerRequest counts the messages that follow one another in a write: to the gateway, the
// leaseholder and a follower, and back.
const messagesPerRequest = 6

// DelayedHolders returns the writing transactions that ran for over half of the bound for a key on delayed
// links. A period lasts at most as long as the answered requests need if each message has the longest delay.
// Shorter transactions are left out, or any delay would leave no period to judge.
func (m *Model) DelayedHolders(ops []history.Op, bound time.Duration) (holds []checker.Hold) {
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
				explained := checker.Window{From: int64(delayed.From), To: int64(min(delayed.To, delayed.From+needed))}
				holds = append(holds, checker.Hold{Window: explained, Actions: op.Actions})
			}
		}
	}
	return holds
}

// answeredActions returns the actions of an operation that certainly got an answer.
func answeredActions(op *history.Op) []history.Action {
	n := len(op.Actions)
	for op.Outcome != history.OK && n > 0 && op.Actions[n-1].Result.IsNone() {
		n--
	}
	return op.Actions[:n]
}

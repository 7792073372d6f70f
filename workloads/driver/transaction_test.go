package driver

import (
	"testing"

	"simulacrum/checker/history"
	"simulacrum/sim/env"
)

// retryingEndpoint runs each transaction a fixed number of times.
type retryingEndpoint struct {
	namedEndpoint
	attempts int
}

func (e *retryingEndpoint) Txn(_ env.Task, _ TxnOptions, fn func(Tx) error) (TxnResult, error) {
	for range e.attempts {
		if err := fn(nil); err != nil {
			return TxnResult{}, err
		}
	}
	return TxnResult{}, nil
}

func TestTransactionRecordsTimesOfReads(t *testing.T) {
	for _, attempts := range []int{1, 2} {
		var now int64
		c := newTestClient(&retryingEndpoint{attempts: attempts}, func() int64 { return now })
		base := NewBase("test", Params{})
		op := base.Transact(nil, c, TxnOptions{}, func(x *Transaction) error {
			now += 10
			x.Record(history.Action{F: history.Read, Key: "a", Result: history.Int(1)})
			x.Record(history.Action{F: history.Write, Key: "a", Arg: history.Int(2)})
			return nil
		}).Op
		if read, write := op.Actions[0], op.Actions[1]; read.Answered != now || write.Answered != 0 {
			t.Errorf("the read was answered at %d and the write at %d, want %d and 0", read.Answered, write.Answered, now)
		}
	}
}

func TestOnlyPausesOfRetriesAreReported(t *testing.T) {
	for attempts, want := range map[int]bool{1: false, 2: true} {
		isReported := false
		c := &Client{Now: func() int64 { return 0 }, PausedInRetry: func(_, _ int64) { isReported = true }}
		if err := (&Transaction{Client: c, attempts: attempts}).think(nil, 0); err != nil || isReported != want {
			t.Errorf("attempt %d: got %v, and a report: %t", attempts, err, isReported)
		}
	}
}

func TestOnlyRetriesOfLowPriorityGiveWay(t *testing.T) {
	for _, test := range []struct {
		priority Priority
		attempts int
		want     int64
	}{{LowPriority, 1, 0}, {LowPriority, 3, 30}, {NormalPriority, 3, 0}, {HighPriority, 3, 0}} {
		now := int64(10)
		c := newTestClient(&retryingEndpoint{attempts: test.attempts}, func() int64 { return now })
		base := NewBase("test", Params{})
		op := base.Transact(nil, c, TxnOptions{Priority: test.priority}, func(*Transaction) error {
			now += 10
			return nil
		}).Op
		if op.GaveWayUntil != test.want {
			t.Errorf("%+v: gave way until %d", test, op.GaveWayUntil)
		}
	}
}

package metering

import (
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/simtest/measure"
)

func TestLongestRangeOutage(t *testing.T) {
	op := func(key string, call, end int64, outcome history.Outcome) history.Op {
		return history.Op{Call: call, Return: end, Outcome: outcome, Actions: []history.Action{{F: history.Write, Key: key}}}
	}
	for _, c := range []struct {
		name string
		next history.Op
		want time.Duration
	}{
		{"another key of the range ends it", op("b", 28, 30, history.OK), 10},
		{"another range does not", op("m", 28, 30, history.OK), 80},
		{"an error does not", op("a", 28, 30, history.Fail), 80},
		{"a request of the warm-up starts none", op("a", 1, 30, history.OK), 10},
	} {
		ops := []history.Op{op("a", 20, 25, history.Info), c.next}
		if got, ok := longestRangeOutage(ops, [][]byte{[]byte("m")}, measure.Period{From: 10, To: 100}); !ok || got != c.want {
			t.Errorf("%s: got %d, %t; want %d", c.name, got, ok, c.want)
		}
	}
}

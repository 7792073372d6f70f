package txn

import (
	"slices"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Without stored versions, as in a run that was cut, a writer of unknown outcome is ordered before
// its first reader, and that reader must see all of its writes.
func TestUnknownWriterPrecedesItsReader(t *testing.T) {
	write := func(key string, n int64) history.Action {
		return history.Action{F: history.Write, Key: key, Arg: history.Int(n)}
	}
	witness := func(a history.Value) (checker.Verdict, []int) {
		return Witness(&history.History{Ops: []history.Op{
			{ID: 0, Call: 1, Return: history.Never, Outcome: history.Info, Actions: []history.Action{write("a", 1), write("b", 2)}},
			{ID: 1, Call: 2, Return: 3, Outcome: history.OK, TS: history.Timestamp{Wall: 2}, Actions: []history.Action{
				{F: history.Read, Key: "a", Result: a}, {F: history.Read, Key: "b", Result: history.Int(2)}}},
		}}, Options{})
	}
	if v, order := witness(history.Int(1)); v.Valid != checker.OK || !slices.Equal(order, []int{0, 1}) {
		t.Errorf("a whole read: order %v, %s", order, v)
	}
	if v, _ := witness(history.NoKey()); v.Valid == checker.OK {
		t.Errorf("a fractured read: %s", v)
	}
}

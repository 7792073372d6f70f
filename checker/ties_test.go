package checker

import (
	"slices"
	"testing"

	"simulacrum/checker/history"
)

// Two writers of a key may share a timestamp only if the option allows it and one reinserts what
// the other deleted. The order of their calls does not matter.
func TestWritersAtOneTimestamp(t *testing.T) {
	del := history.Action{F: history.Delete, Key: "x"}
	insert := func(n int64) history.Action {
		return history.Action{F: history.CAS, Key: "x", Expect: history.NoKey(), Arg: history.Int(n)}
	}
	absent := history.Action{F: history.Read, Key: "x", Result: history.NoKey()}
	for _, test := range []struct {
		name  string
		tied  []history.Action
		final history.Action
		want  Valid
	}{
		{"delete and insert", []history.Action{del, insert(2)}, r(2), OK},
		{"delete and upsert", []history.Action{del, w(2)}, r(2), OK},
		{"the insert is lost", []history.Action{del, w(2)}, absent, Violation},
		{"two writes", []history.Action{w(2), w(3)}, r(3), Violation},
		{"two deletes", []history.Action{del, del}, absent, Violation},
		{"two inserts", []history.Action{del, insert(2), insert(3)}, r(3), Violation},
	} {
		t.Run(test.name, func(t *testing.T) {
			for range 2 {
				h := &history.History{}
				line(h, "a", 0, 10, history.OK, 1, w(1))
				for i, a := range test.tied {
					line(h, string(rune('b'+i)), 20+int64(i), 30, history.OK, 5, a)
				}
				line(h, "a", 40, 50, history.OK, 5, test.final)
				wants(t, Register(h, Options{ReinsertAtSameTimestamp: true}), test.want, "")
				wants(t, Register(h, Options{}), Violation, "timestamp")
				slices.Reverse(test.tied)
			}
		})
	}
}

// A read at the timestamp of a write sees that write, even if its outcome is unknown.
func TestReadAtTimestampOfWrite(t *testing.T) {
	versions := []Version{{"x", history.Timestamp{Wall: 1}, history.Int(1)}, {"x", history.Timestamp{Wall: 5}, history.Int(2)}}
	for _, outcome := range []history.Outcome{history.OK, history.Info} {
		for found, want := range []Valid{1: Violation, 2: OK} {
			if found == 0 {
				continue
			}
			h := &history.History{}
			line(h, "a", 0, 10, history.OK, 1, w(1))
			line(h, "b", 20, 30, history.OK, 5, r(int64(found)))
			line(h, "a", 21, 30, outcome, 5, w(2))
			wants(t, Witness(h, versions, Options{}), want, "")
			wants(t, Register(h, Options{}), OK, "")
		}
	}
}

package checker

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/checker/history"
)

func TestHoldExcusesOnlyKeysThatItCanBlock(t *testing.T) {
	const second = int64(1e9)
	on := func(f history.F, keys string) (all []history.Action) {
		for _, key := range strings.Fields(keys) {
			all = append(all, history.Action{F: f, Key: key})
		}
		return all
	}
	failed := func(from, to int64, actions []history.Action) history.Op {
		return history.Op{Call: from * second, Return: to * second, Outcome: history.Fail, Actions: actions}
	}
	hold := Hold{Window{10 * second, 35 * second}, on(history.Write, "held")}
	waiting := failed(10, 40, on(history.Read, "k"))
	for _, c := range []struct {
		name string
		ops  []history.Op
		want Valid
	}{
		{"the holder's key", []history.Op{failed(10, 40, on(history.Read, "held"))}, OK},
		{"long after the hold", []history.Op{failed(10, 60, on(history.Read, "held")), failed(36, 60, on(history.Read, "held"))}, Violation},
		{"another key", []history.Op{waiting}, Violation},
		{"the key of a waiting writer", []history.Op{waiting, failed(12, 20, on(history.Write, "k held"))}, OK},
		{"a chain of writers", []history.Op{waiting, failed(11, 20, on(history.Write, "k j")), failed(12, 20, on(history.Write, "j held"))}, OK},
		{"the key of a waiting reader", []history.Op{waiting, failed(12, 20, on(history.Read, "k held"))}, Violation},
		{"a writer before the hold", []history.Op{waiting, failed(1, 2, on(history.Write, "k held"))}, Violation},
	} {
		x := Excuses{Windows: []Window{{0, 100 * second}}, Holds: []Hold{hold}}
		v := Unserved(DemandOf(&history.History{Ops: slices.Clone(c.ops)}, nil), x, 20*second)
		if v.Valid != c.want {
			t.Errorf("%s: got %v (%s), want %v", c.name, v.Valid, v.Summary, c.want)
		}
		if v.Valid == OK && !strings.Contains(v.Summary, "not judged while a slow transaction") {
			t.Errorf("%s: the summary does not say what was left out: %s", c.name, v.Summary)
		}
		if strings.Contains(v.Summary, "no key was requested") {
			t.Errorf("%s: the summary denies the excused requests: %s", c.name, v.Summary)
		}
	}
}

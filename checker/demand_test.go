package checker

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"simulacrum/checker/history"
)

// Each transaction lasts from 10 s to 50 s, and the bound is 20 s.
func TestUnservedUsesTimesOfReads(t *testing.T) {
	read := func(key string, answered int64) history.Action {
		return history.Action{F: history.Read, Key: key, Result: history.Int(1), Answered: answered * second}
	}
	write := func(key string) history.Action {
		return history.Action{F: history.Write, Key: key, Arg: history.Int(2)}
	}
	for name, test := range map[string]struct {
		actions  []history.Action
		retried  bool
		unserved []string
	}{
		"each read is in time":       {actions: []history.Action{read("a", 25), read("b", 40), read("c", 49)}},
		"one read is late":           {actions: []history.Action{read("a", 12), read("b", 45), read("c", 49)}, unserved: []string{"b"}},
		"a batch is late":            {actions: []history.Action{read("a", 12), read("b", 45), read("c", 45)}, unserved: []string{"b", "c"}},
		"the times are unknown":      {actions: []history.Action{read("a", 0), read("b", 0)}, unserved: []string{"a", "b"}},
		"the commit is late":         {actions: []history.Action{read("a", 12), read("b", 14), write("b")}, unserved: []string{"b"}},
		"a write is read back":       {actions: []history.Action{write("a"), read("a", 12)}, unserved: []string{"a"}},
		"a late write is in time":    {actions: []history.Action{read("a", 25), read("b", 40), write("c")}},
		"the transaction is retried": {actions: []history.Action{read("a", 25), read("b", 40)}, retried: true, unserved: []string{"b"}},
	} {
		rec := history.NewRecorder()
		op := rec.Invoke("c1", "n1", 10*second, test.actions...)
		op.Retried = test.retried
		rec.Complete(op, 50*second, history.OK, "", history.Timestamp{})
		demand := DemandOf(rec.History(), nil)
		v := Unserved(demand, whole, 20*second)
		for _, key := range []string{"a", "b", "c"} {
			isReported := strings.Contains(strings.Join(v.Details, " "), "key "+key+" ")
			if isReported != slices.Contains(test.unserved, key) {
				t.Errorf("%s: want %v to be unserved, got %s", name, test.unserved, v)
			}
			if isReported && len(demand.slowest(key, whole.Windows[0])) != 1 {
				t.Errorf("%s: no operation is named for key %s", name, key)
			}
		}
	}
}

// BenchmarkDemandOf shows that the time for each action does not grow with the size of its transaction.
func BenchmarkDemandOf(b *testing.B) {
	for _, size := range []int{1_000, 10_000} {
		actions := make([]history.Action, size)
		for i := range actions {
			actions[i] = history.Action{F: history.Read, Key: strconv.Itoa(i), Result: history.Int(1), Answered: 20 * second}
		}
		rec := history.NewRecorder()
		rec.Complete(rec.Invoke("c1", "n1", 10*second, actions...), 50*second, history.OK, "", history.Timestamp{})
		h := rec.History()
		b.Run(strconv.Itoa(size), func(b *testing.B) {
			for b.Loop() {
				DemandOf(h, nil)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*size), "ns/action")
		})
	}
}

package checker

import (
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/checker/history"
)

// Without a rate, an outage is the time in which some client waits between two successes.
func TestOutagesAgreeWithCountingEachInstant(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const end = 60
		var s Service
		var isWaiting, isServed [end + 1]bool
		for range rapid.IntRange(0, 12).Draw(t, "waits") {
			from := rapid.Int64Range(0, end-1).Draw(t, "from")
			w := Wait{Window: Window{from, rapid.Int64Range(from+1, end).Draw(t, "to")}, Ending: rapid.SampledFrom([]Ending{Unanswered, Continued, Served}).Draw(t, "ending")}
			s.Waits, isServed[w.To] = append(s.Waits, w), isServed[w.To] || w.Ending == Served
			for at := w.From; at < w.To; at++ {
				isWaiting[at] = true
			}
		}
		var got, want []int64
		var waited int64
		for at := range end + 1 {
			if (isServed[at] || at == end) && waited > 0 {
				want, waited = append(want, waited), 0
			}
			if isWaiting[at] {
				waited++
			}
		}
		for _, o := range s.Outages(1, 0) {
			got = append(got, o.Waited())
		}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("got outages of %v, want %v", got, want)
		}
	})
}

func TestTrickleDoesNotEndAnOutage(t *testing.T) {
	const usual, total int64 = 100e6, 20e9
	for slowdown, isOutage := range map[int64]bool{1: false, 3: true, 20: true} {
		s := Service{Interval: usual}
		for at := int64(0); at < total; at += slowdown * usual {
			s.Waits = append(s.Waits, Wait{Window: Window{at, at + slowdown*usual}, Ending: Served})
		}
		if got := s.Outages(total/2, 0); len(got) > 0 != isOutage {
			t.Errorf("%d times slower: got %v", slowdown, got)
		}
	}
}

// keyWaits returns the wait of each key for an operation from 0 to 100.
func keyWaits(outcome history.Outcome, actions ...history.Action) map[string]Wait {
	got := map[string]Wait{}
	Waits(&history.History{Ops: []history.Op{{Client: "c1", Return: 100, Outcome: outcome, Actions: actions}}}, 100, func(op *history.Op, waits []Wait) {
		WaitsForKeys(op, waits, func(key string, w Wait) { got[key] = w })
	})
	return got
}

func TestFailureIsBlamedOnTheKeysWithoutAnswer(t *testing.T) {
	read := func(key string) history.Action {
		return history.Action{F: history.Read, Key: key, Result: history.Int(1)}
	}
	write := func(key string) history.Action {
		return history.Action{F: history.Write, Key: key, Arg: history.Int(2)}
	}
	scan := history.Action{F: history.Scan, Key: "a", Arg: history.Rows(history.Row{Key: "a"}, history.Row{Key: "b"})}
	for name, c := range map[string]struct {
		actions []history.Action
		want    map[string]Ending
	}{
		"a read was answered":           {[]history.Action{write("a"), read("b")}, map[string]Ending{"a": Unanswered, "b": Served}},
		"a later request was answered":  {[]history.Action{write("a"), read("b"), write("c")}, map[string]Ending{"a": Served, "b": Served, "c": Unanswered}},
		"one lock can stop a long scan": {[]history.Action{scan}, map[string]Ending{}},
	} {
		got := map[string]Ending{}
		for key, w := range keyWaits(history.Info, c.actions...) {
			got[key] = w.Ending
		}
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestServedKeyDidNotWaitForItsWholeTransaction(t *testing.T) {
	got := keyWaits(history.OK, history.Action{F: history.Read, Key: "a", Result: history.Int(1), Answered: 5}, history.Action{F: history.Write, Key: "b", Arg: history.Int(2)})
	if got["a"].Window != (Window{5, 5}) || got["b"].Length() != 0 {
		t.Errorf("got %v", got)
	}
}

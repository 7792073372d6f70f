package checker

import (
	"strings"
	"testing"

	"simulacrum/checker/history"
)

const second = int64(1e9)

// whole is a run without any excuse.
var whole = Excuses{Windows: []Window{{0, 100 * second}}}

// asked builds a history of reads of one key: calls and answers in seconds, an answer of
// 0 for one that never came.
func asked(key string, times ...[2]int64) *history.History {
	rec := history.NewRecorder()
	for _, t := range times {
		op := rec.Invoke("c1", "n1", t[0]*second, history.Action{F: history.Read, Key: key})
		if t[1] > 0 {
			rec.Complete(op, t[1]*second, history.OK, "", history.Timestamp{})
		}
	}
	return rec.History()
}

// A key that is asked for in vain for longer than the bound is a violation in a window,
// and none outside of it, in one that is too short, or if somebody was served, or nobody asked any more.
func TestUnserved(t *testing.T) {
	whole := whole.Windows
	for name, test := range map[string]struct {
		h       *history.History
		windows []Window
		bad     bool
	}{
		"answered late":            {asked("a", [2]int64{10, 31}), whole, true},
		"answered in time":         {asked("a", [2]int64{10, 29}), whole, false},
		"its client died":          {asked("a", [2]int64{10, 0}), whole, false},
		"asked again, in time":     {asked("a", [2]int64{10, 0}, [2]int64{14, 25}), whole, false},
		"asked again and again":    {asked("a", [2]int64{10, 0}, [2]int64{14, 0}, [2]int64{18, 0}, [2]int64{22, 0}, [2]int64{26, 0}, [2]int64{31, 0}), whole, true},
		"not asked in between":     {asked("a", [2]int64{10, 0}, [2]int64{32, 33}), whole, false},
		"answered before":          {asked("a", [2]int64{1, 5}, [2]int64{10, 33}), whole, true},
		"excused":                  {asked("a", [2]int64{10, 31}), []Window{{0, 9 * second}, {40 * second, 100 * second}}, false},
		"an excuse in between":     {asked("a", [2]int64{10, 60}), []Window{{0, 25 * second}, {26 * second, 100 * second}}, false},
		"goes on after the excuse": {asked("a", [2]int64{10, 0}, [2]int64{14, 0}, [2]int64{18, 0}, [2]int64{22, 0}, [2]int64{26, 0}, [2]int64{30, 0}, [2]int64{34, 0}, [2]int64{38, 0}, [2]int64{42, 0}), []Window{{17 * second, 100 * second}}, true},
		"too close to the end":     {asked("a", [2]int64{85, 107}), whole, false},
		"a window, and just in it": {asked("a", [2]int64{80, 101}), whole, true},
	} {
		v := Unserved(DemandOf(test.h, nil), Excuses{Windows: test.windows}, 20*second)
		if (v.Valid == Violation) != test.bad || v.Valid != Violation && v.Valid != OK {
			t.Errorf("%s: %s", name, v)
		}
	}
}

// A transaction that fails while it waits for one key says nothing against another that it
// had read before: this one was served, when the transaction ended at the latest.
func TestUnservedOfTransactionThatFails(t *testing.T) {
	h := func(answer history.Value) *history.History {
		rec := history.NewRecorder()
		for _, at := range []int64{10, 18, 26} {
			op := rec.Invoke("c1", "n1", at*second, history.Action{F: history.Read, Key: "a", Result: answer}, history.Action{F: history.Read, Key: "b"})
			if at < 26 {
				rec.Complete(op, (at+8)*second, history.Fail, "deadline exceeded", history.Timestamp{})
				continue
			}
			op.Actions[1].Result = history.Int(1)
			rec.Complete(op, (at+8)*second, history.OK, "", history.Timestamp{})
		}
		return rec.History()
	}
	v := Unserved(DemandOf(h(history.Int(1)), nil), whole, 20*second)
	if v.Valid != Violation || v.Count("keys unserved") != 1 || !strings.HasPrefix(v.Details[0], "No request for key b ") {
		t.Errorf("one read was answered each time: %s", v)
	}
	if v = Unserved(DemandOf(h(history.Value{}), nil), whole, 20*second); v.Count("keys unserved") != 2 {
		t.Errorf("no read was answered: %s", v)
	}
	if v = Unserved(DemandOf(h(history.Int(1)), nil), whole, 7*second); v.Count("keys unserved") != 2 {
		t.Errorf("an answer counts as one that came when the transaction ended: %s", v)
	}
}

// A write has no result, but whoever had an answer to something later had one to the write.
// That says nothing for it if no other action was left to wait for: then the commit failed.
func TestUnservedOfWriteThatWasAnswered(t *testing.T) {
	write := history.Action{F: history.Add, Key: "a", Arg: history.Int(1)}
	read := history.Action{F: history.Read, Key: "b", Result: history.Int(1)}
	waits := history.Action{F: history.Write, Key: "c", Arg: history.Int(1)}
	for name, test := range map[string]struct {
		actions []history.Action
		bad     bool
	}{
		"another key failed":       {[]history.Action{write, read, waits}, false},
		"nothing later was heard":  {[]history.Action{read, write, waits}, true},
		"the commit failed":        {[]history.Action{write, read}, true},
		"nothing at all was heard": {[]history.Action{write}, true},
	} {
		rec := history.NewRecorder()
		for _, at := range []int64{10, 18, 26} {
			op := rec.Invoke("c1", "n1", at*second, test.actions...)
			rec.Complete(op, (at+8)*second, history.Fail, "deadline exceeded", history.Timestamp{})
		}
		v := Unserved(DemandOf(rec.History(), nil), whole, 20*second)
		if told := strings.Contains(strings.Join(v.Details, " "), "key a "); told != test.bad {
			t.Errorf("%s: %s", name, v)
		}
	}
}

// A request whose client is paused counts until the pause begins: what became of it then
// nobody saw. One that is made after the pause counts as any other.
func TestUnservedOfPausedClient(t *testing.T) {
	for name, test := range map[string]struct {
		paused Window
		bad    bool
	}{
		"paused while it waited":   {Window{12 * second, 40 * second}, false},
		"paused before it asked":   {Window{2 * second, 8 * second}, true},
		"paused after the bound":   {Window{35 * second, 40 * second}, true},
		"paused after the request": {Window{42 * second, 50 * second}, true},
	} {
		h := asked("a", [2]int64{10, 41})
		paused := map[string][]Window{"c1": {test.paused}}
		if v := Unserved(DemandOf(h, paused), whole, 20*second); (v.Valid == Violation) != test.bad {
			t.Errorf("%s: %s", name, v)
		}
	}
	h := asked("a", [2]int64{10, 41}, [2]int64{42, 70})
	paused := map[string][]Window{"c1": {{12 * second, 41*second - 1}}}
	if v := Unserved(DemandOf(h, paused), whole, 20*second); v.Valid != Violation || !strings.Contains(v.Details[0], "from T+42.0") {
		t.Errorf("asked for in vain after the pause: %s", v)
	}
}

// An answer that a paused client had, and could not tell of before it went on, came before the
// pause: a transaction that it ends then says nothing for the time between.
func TestUnservedOfPausedClientWithAnswer(t *testing.T) {
	rec := history.NewRecorder()
	op := rec.Invoke("c1", "n1", 10*second, history.Action{F: history.Read, Key: "a", Result: history.Int(1)}, history.Action{F: history.Read, Key: "b"})
	rec.Complete(op, 45*second, history.Fail, "deadline exceeded", history.Timestamp{})
	op = rec.Invoke("c2", "n1", 16*second, history.Action{F: history.Read, Key: "a"})
	rec.Complete(op, 31*second, history.Fail, "deadline exceeded", history.Timestamp{})
	paused := map[string][]Window{"c1": {{15 * second, 44 * second}}}
	if v := Unserved(DemandOf(rec.History(), paused), whole, 20*second); v.Valid != OK {
		t.Error(v)
	}
}

// A scan of many keys that fails says nothing against any of them: it may have waited for one.
// A scan of a single key does.
func TestUnservedOfScan(t *testing.T) {
	for n, bad := range map[int]bool{1: true, 2: false} {
		rows := []history.Row{{Key: "a"}, {Key: "b"}}[:n]
		rec := history.NewRecorder()
		for _, at := range []int64{10, 18, 26} {
			op := rec.Invoke("c1", "n1", at*second, history.Action{F: history.Scan, Key: "a", Arg: history.Rows(rows...)})
			rec.Complete(op, (at+8)*second, history.Fail, "deadline exceeded", history.Timestamp{})
		}
		if v := Unserved(DemandOf(rec.History(), nil), whole, 20*second); (v.Valid == Violation) != bad {
			t.Errorf("%d keys: %s", n, v)
		}
	}
}

// Who was cut off says nothing while it lasts, and excuses nobody else: a key that others ask
// for in vain is unserved.
func TestUnservedBesideWhoIsCutOff(t *testing.T) {
	away := map[string][]Window{"c1": {{8 * second, 40 * second}}}
	ask := func(client string) *Demand {
		rec := history.NewRecorder()
		for at := int64(10); at < 36; at += 4 {
			for _, c := range []string{"c1", client} {
				op := rec.Invoke(c, "n1", at*second, history.Action{F: history.Read, Key: "a"})
				rec.Complete(op, (at+4)*second, history.Fail, "deadline exceeded", history.Timestamp{})
			}
		}
		return DemandOf(rec.History(), away)
	}
	if v := Unserved(ask("c1"), whole, 20*second); v.Valid != OK || v.Count("stretches") != 0 {
		t.Errorf("only who was cut off asked: %s", v)
	}
	if v := Unserved(ask("c2"), whole, 20*second); v.Valid != Violation {
		t.Errorf("somebody else asked too: %s", v)
	}
}

// What was not judged is said, with the reason.
func TestUnservedNotJudged(t *testing.T) {
	d := DemandOf(asked("a", [2]int64{10, 31}), nil)
	for want, x := range map[string]Excuses{
		"faults left no period of 20.0 s in which progress was required (clocks were 9s apart)": {Windows: []Window{{0, 9 * second}}, Why: "clocks were 9s apart"},
		"clients ran for less than 20.0 s": {Windows: []Window{{0, 19 * second}}},
		"in the 50 s in which progress was required, no key was requested early enough to wait for 20.0 s": {Windows: []Window{{50 * second, 100 * second}}},
	} {
		if v := Unserved(d, x, 20*second); v.Valid != OK || !v.Unjudged || v.Summary != want {
			t.Errorf("%s, not %q", v, want)
		}
	}
}

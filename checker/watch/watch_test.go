package watch

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
)

// parse reads operations, one a line: client, call and return in seconds, outcome, and then for a change KEY=VALUE@REVISION or
// KEY@REVISION (a deletion; 0: no result), or for a watcher PREFIX>AFTER and its events in that form, or a revision as a notice.
func parse(t *testing.T, text string) *history.History {
	number := func(s string) int64 {
		n, err := strconv.ParseInt(s, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	h := &history.History{}
	for _, line := range strings.Split(text, ";") {
		f := strings.Fields(line)
		op := history.Op{ID: len(h.Ops), Client: f[0], Call: number(f[1]) * 1e9, Return: number(f[2]) * 1e9}
		op.Outcome, _ = history.ParseOutcome(f[3])
		prefix, after, watches := strings.Cut(f[4], ">")
		var rows []history.Row
		for _, word := range f[4:] {
			change, revision, isEvent := strings.Cut(word, "@")
			key, value, writes := strings.Cut(change, "=")
			a, row := history.Action{F: history.Delete, Key: key, Result: history.NoKey()}, []int64{}
			if !isEvent {
				if !strings.Contains(word, ">") {
					rows = append(rows, history.Row{Key: prefix, Value: history.Int(number(word))})
				}
				continue
			}
			if row = append(row, number(revision)); revision != "0" {
				a.Result = history.Int(number(revision))
			}
			if writes {
				a.F, a.Arg, row = history.Write, history.Int(number(value)), append(row, number(value))
			}
			op.Actions, rows = append(op.Actions, a), append(rows, history.Row{Key: key, Value: history.List(row...)})
		}
		if watches {
			op.Actions = []history.Action{{F: history.Read, Key: prefix, Arg: history.Int(number(after)), Result: history.Rows(rows...)}}
		}
		h.Ops = append(h.Ops, op)
	}
	return h
}

// objections are the checks that object, each with its summary.
func objections(t *testing.T, h *history.History) string {
	vs, err := Check(h, Options{Grace: DefaultGrace})
	if err != nil {
		return "error: " + err.Error()
	}
	var all []string
	for _, v := range vs {
		if v.Valid == checker.Violation {
			if all = append(all, v.Check+": "+v.Summary); len(v.Ops) == 0 {
				t.Errorf("%s names no operation", v.Check)
			}
		}
	}
	return strings.Join(all, "\n")
}

func TestCases(t *testing.T) {
	const two = "c 0 1 ok a=1@2; c 2 3 ok a=2@3 b=3@3;"
	for _, c := range []struct{ history, says string }{
		{two + "w 0 4 ok >0 a=1@2; w 4 5 ok >2 b=3@3 a=2@3 3; w 5 6 ok >3 3", ""},
		{two + "w 0 4 ok b>0 b=3@3; w 4 5 ok b>0 2 b=3@3", ""},
		{two + "w 0 4 ok >0 a=2@3 b=3@3", "watch-order: A watcher went from revision 0 to 3 without a = 1 at revision 2"},
		{two + "w 0 4 ok >2 a=2@3", "without b = 3 at revision 3"}, // half a revision
		{two + "w 0 4 ok >2 3", "without a = 2 at revision 3"},
		{two + "w 0 4 ok >2 a=1@2", "watch-order: A watch goes back: a = 1 at revision 2 comes after revision 2"},
		{two + "w 0 4 ok >0 a=2@3 b=3@3 a=1@2", "comes after revision 3"},
		{two + "w 0 4 ok >0 2 a=1@2", "a = 1 at revision 2 comes after revision 2"},
		{two + "w 0 4 ok >3 2", "a notice of progress up to revision 2 comes after revision 3"},
		{two + "w 0 4 ok >0 a=1@2 a=1@2", "watch-order: A watcher received a = 1 at revision 2 twice"},
		{two + "w 0 4 ok b>2 a=2@3 b=3@3", "watch-order: A watcher of b received a = 2"},
		{two + "w 0 4 ok >0 a@2", "watch-agreement: Clients disagree"},
		{two + "w 0 4 ok >3 a=9@4", "a value that no client wrote"},
		{two + "w 0 4 ok >3 a=1@4", "which the change with that value did not do"},
		{two + "w 0 4 ok b>0 b@2", "which the change with that revision did not do"},
		{two + "c 4 5 ok c=4@3", "watch-agreement: Two changes have revision 3"}, // an acknowledged write was lost
		{"c 0 1 ok a=1@3; c 2 3 ok b=2@2", "although one with revision 3 was acknowledged before it began"},
		{"c 0 2 ok a=1@3; c 2 3 ok b=2@2", ""},

		// Changes without an answer happen once and whole, at any later time, or not at all.
		{"c 0 1 info a=1@0 b@0; c 2 3 ok a=2@2; w 0 4 ok >0 a=2@2 a=1@3 b@3", ""},
		{"c 0 1 info a=1@0 b=2@0; w 0 4 ok >0 a=1@2", "without b = 2 at revision 2"},
		{"c 0 1 info a=1@0; w 0 4 ok >0 a=1@2; v 0 4 ok >0 a=1@3", "watch-agreement: One change has two revisions"},
		{"c 0 1 info a=1@0; w 0 4 ok >0 b=1@2", "did not do"},
		{"c 0 1 fail a=1@0; w 0 4 ok >0 a=1@2", "did not do"},
		{"w 0 1 ok >0 a=1@2; c 2 3 info a=1@0", "did not do"},
		{"c 0 1 info a@0; w 0 4 ok >0 a@2", ""},
		{"c 0 1 ok a@0; w 0 4 ok >0 a@2", "which no client requested"},
		{"c 0 1 info a@0 b=1@0; w 0 4 ok >0 b=1@2 a@3", "which no client requested"},
		{"c 0 1 info a@0; w 0 4 ok >0 a@2 a@3", "each change that could explain it is needed for another revision"},
		{"c 0 1 info a@0 b@0; c 0 1 info a@0; w 0 4 ok >0 a@2 b@3", ""}, // the first choice must be revised
		{"c 0 1 info a@0; c 0 1 info b@0; w 0 4 ok >0 a@2 b@2", "no change fits"},
		{"c 0 1 info a@0 b=1@0; w 0 4 ok >0 a@2", "watch-order: A watcher received the deletion of a at revision 2, but no watcher received the writes"},
		{"c 0 1 info a@0 b=1@0; w 0 4 ok a>0 a@2", ""},
		{"c 0 1 ok b=1@3; c 2 3 info a@0; w 0 4 ok >0 a@2", "no change fits"},

		{two + "c 4 5 ok a@0", "watch-agreement: A deletion did not find a, which revision 3 had written"},
		{two + "c 4 5 ok a@0; d 5 6 ok a@4", ""},
		{two + "c 4 5 ok a@0; d 0 1 info a@0", ""},

		// A revision that a watcher has reached is in the past.
		{"w 0 1 ok >0 a=1@2; c 2 3 ok a=1@2", "although a watcher had reached revision 2 before it began"},
		{"w 0 1 ok b>0 5; c 2 3 ok a=1@2", "although a watcher had reached revision 5 before it began"},
		{"w 0 1 ok >5; c 2 3 ok a=1@2", ""}, // it waits for a future revision

		{two + "w 0 1 ok >0 a=1@2; w 8 9 fail >2", "watch-delivery: A watcher of w had not received a = 2 at revision 3"},
		{two + "w 0 1 ok >0 a=1@2; w 6 7 fail >2", ""},                 // within the grace
		{two + "w 0 1 ok >0 a=1@2; c 8 9 ok c=4@4", ""},                // the watcher has stopped
		{two + "w 8 9 ok >0 a=1@2", ""},                                // it has just begun
		{two + "w 0 1 fail c>0; w 8 9 fail c>0", ""},                   // none of its keys changed
		{two + "w 0 4 ok >0 a=1@2 a=2@3 b=3@3; w 8 9 ok >0 a=1@2", ""}, // it has gone back by its own will
		{"c 0 1 info a=1@0; v 0 1 ok >0 a=1@2; w 0 9 fail >0", ""},     // not acknowledged
		{"c 0 1 ok a=1@2; c 2 3 ok b=1@3", "error: op 1 of c"},         // a value twice
		{"c 0 1 ok a=1@2 b=2@3", "each result is the revision"},        // two revisions
		{"c 0 1 ok a=1@0", "each result is the revision"},              // none
		{"c 0 1 ok a=1@2 a=2@2", "a change names each key once"},
	} {
		if got := objections(t, parse(t, c.history)); !strings.Contains(got, c.says) || c.says == "" && got != "" {
			t.Errorf("%s\ngives %q, not %q", c.history, got, c.says)
		}
	}
}

// store is a model of a store with watchers, which has the fault that is named.
type store struct {
	*rand.Rand
	*history.Recorder
	fault   string
	now     int64
	log     []event
	written int64
}

func (s *store) strikes(fault string) bool { return s.fault == fault && s.IntN(10) == 0 }

func (s *store) revision() int64 {
	if len(s.log) == 0 {
		return 0
	}
	return s.log[len(s.log)-1].revision
}

func (s *store) change() {
	var actions []history.Action
	for _, k := range s.Perm(4)[:1+s.IntN(3)] {
		a := history.Action{F: history.Delete, Key: fmt.Sprint(k/2, "/", k)}
		if s.written++; s.IntN(4) > 0 {
			a.F, a.Arg = history.Write, history.Int(s.written)
		}
		actions = append(actions, a)
	}
	op, outcome := s.Invoke("writer", "", s.now, actions...), []history.Outcome{history.OK, history.OK, history.Info, history.Fail}[s.IntN(4)]
	applies := outcome == history.OK || outcome == history.Info && s.IntN(2) == 0 || s.strikes("applies what failed")
	for again := applies; again; again = s.strikes("applies twice") {
		revision, lost := s.revision()+1, s.strikes("loses writes")
		for i, a := range actions {
			if !lost {
				s.log = append(s.log, eventOf(a, revision))
			}
			if outcome == history.OK {
				op.Actions[i].Result = history.Int(revision)
			}
		}
	}
	s.Complete(op, s.now+1, outcome, "", history.Timestamp{})
}

// answer sends some revisions to a watcher, and returns up to which it has seen them then.
func (s *store) answer(prefix string, after int64) int64 {
	op := s.Invoke("watcher", "", s.now, history.Action{F: history.Read, Key: prefix, Arg: history.Int(after)})
	from, upTo := after+1, max(after, min(s.revision(), after+s.Int64N(6)))
	switch {
	case s.strikes("repeats on resumption"):
		from--
	case s.strikes("skips on resumption"):
		from++
	case s.fault == "stalls" && after > 20:
		upTo = after
	}
	var rows []history.Row
	for _, e := range s.log {
		if e.revision >= from && e.revision <= upTo && strings.HasPrefix(e.key, prefix) && !s.strikes("drops events") {
			row := []int64{e.revision, e.value}
			if e.deleted {
				row = row[:1]
			}
			rows = append(rows, history.Row{Key: e.key, Value: history.List(row...)})
		}
	}
	if s.strikes("reorders") {
		slices.Reverse(rows)
	}
	op.Actions[0].Result = history.Rows(append(rows, history.Row{Key: prefix, Value: history.Int(upTo)})...)
	s.Complete(op, s.now+1, history.OK, "", history.Timestamp{})
	return upTo
}

func simulate(seed uint64, fault string) *history.History {
	s := &store{Rand: rand.New(rand.NewPCG(seed, 0)), Recorder: history.NewRecorder(), fault: fault}
	prefixes, seen := []string{"", "0/"}, []int64{0, 0}
	for ; s.now < int64(time.Minute); s.now += int64(50 * time.Millisecond) {
		if w := s.IntN(3); w < len(seen) {
			seen[w] = s.answer(prefixes[w], seen[w])
		} else {
			s.change()
		}
	}
	return s.History()
}

// A sound store passes, also by way of a file, and each planted fault is found by the check that is for it.
func TestPlantedFaults(t *testing.T) {
	soak.Slow(t)
	for seed := range uint64(10) {
		var file strings.Builder
		if err := history.WriteJSONL(&file, simulate(seed, "")); err != nil {
			t.Fatal(err)
		}
		h, err := history.ReadJSONL(strings.NewReader(file.String()))
		if err != nil {
			t.Fatal(err)
		}
		if vs, err := Check(h, Options{Grace: DefaultGrace}); err != nil || checker.Worst(vs...) != checker.OK {
			t.Errorf("seed %d without a fault: %v %v", seed, vs, err)
		}
		for _, c := range [][2]string{{"applies what failed", "watch-agreement"}, {"applies twice", "watch-agreement"}, {"loses writes", "watch-agreement"},
			{"repeats on resumption", "watch-order"}, {"skips on resumption", "watch-order"}, {"drops events", "watch-order"}, {"reorders", "watch-order"}, {"stalls", "watch-delivery"}} {
			if got := objections(t, simulate(seed, c[0])); !strings.HasPrefix(got, c[1]) {
				t.Errorf("seed %d of a store that %s: %q", seed, c[0], got)
			}
		}
	}
}

func TestNothingToJudge(t *testing.T) {
	if vs, err := Check(parse(t, "c 0 1 ok a=1@2; w 0 1 fail >0"), Options{Grace: DefaultGrace}); err != nil || checker.Worst(vs...) != checker.Vacuous {
		t.Error(vs, err)
	}
}

package checker

import (
	"fmt"
	"testing"

	"simulacrum/checker/history"
)

const second = int64(1e9)

const milli = second / 1000

// closedLoop returns 30 s of clients that alternate reads and writes over some keys. A request
// takes 10 ms, or times out after 1 s if hangs reports true.
func closedLoop(clients, keys int, hangs func(client int, at int64, a history.Action) bool) *history.History {
	h := &history.History{}
	for c := range clients {
		for n, at := 0, int64(0); at < 30*second; n++ {
			a := history.Action{F: []history.F{history.Read, history.Write}[n%2], Key: fmt.Sprint("k", (n/2*7+c)%keys)}
			outcome, took := history.OK, 10*milli
			if hangs(c, at, a) {
				outcome, took = history.Info, second
			}
			line(h, fmt.Sprint("c", c), at, at+took, outcome, 0, a)
			at += took + 40*milli
		}
	}
	return h
}

func TestLivenessByKind(t *testing.T) {
	const healed, bound, end = 20 * second, 5 * second, 31 * second
	for _, test := range []struct {
		name  string
		keys  int
		hangs func(at int64, a history.Action) bool
		want  Valid
		text  string
	}{
		{"healthy", 4, func(int64, history.Action) bool { return false }, OK, "2 kinds of operation"},
		{"most keys untouched after healing", 500, func(at int64, _ history.Action) bool { return at > 15*second && at < 23*second }, OK, "2 kinds"},
		{"writes hang", 4, func(at int64, a history.Action) bool { return at > 10*second && a.F == history.Write }, Violation, "no write succeeded"},
		{"writes hang on many keys", 200, func(_ int64, a history.Action) bool { return a.F == history.Write }, Violation, "no write succeeded"},
		{"writes of one key hang", 4, func(_ int64, a history.Action) bool { return a.F == history.Write && a.Key == "k2" }, Violation, "no write of key k2"},
		{"slow recovery", 4, func(at int64, _ history.Action) bool { return at > 15*second && at < 27*second }, Violation, "no read succeeded"},
		{"hangs after a first success", 4, func(at int64, _ history.Action) bool { return at > 22*second }, Violation, "from T+22"},
	} {
		t.Run(test.name, func(t *testing.T) {
			h := closedLoop(3, test.keys, func(_ int, at int64, a history.Action) bool { return test.hangs(at, a) })
			wants(t, LivenessByKind(h, healed, bound, end), test.want, test.text)
		})
	}
}

func TestLivenessByKindWithFewRequests(t *testing.T) {
	judge := func(end int64, writes ...[2]int64) Verdict {
		h := &history.History{}
		line(h, "reader", 21*second, 22*second, history.OK, 0, r(1))
		for _, at := range writes {
			line(h, "writer", at[0], at[1], history.Info, 0, w(1))
		}
		return LivenessByKind(h, 20*second, 5*second, end*second)
	}
	blocked := [2]int64{10 * second, history.Never}
	wants(t, judge(30, blocked), Violation, "no write succeeded from T+20")
	wants(t, judge(23, blocked), Unknown, "the run ended after 3.000 s")
	wants(t, judge(30, blocked, [2]int64{20 * second, 21 * second}), OK, "1 kind") // the client crashed
	late := func(s int64) [2]int64 { return [2]int64{s * second, s*second + milli} }
	wants(t, judge(40, late(26)), Unknown, "1 attempt")
	wants(t, judge(40, late(21), late(26), late(31)), Violation, "in 3 attempts")
	wants(t, LivenessByKind(&history.History{}, 0, second, 9*second), Vacuous, "no operation")
}

func TestPrefix(t *testing.T) {
	h := &history.History{}
	line(h, "a", 0, 10, history.OK, 1, w(1))
	line(h, "a", 20, 90, history.OK, 2, w(2))
	line(h, "b", 30, 40, history.OK, 3, r(2))
	line(h, "b", 60, 70, history.OK, 4, r(1))
	wants(t, OnPrefix(Registers(Prefix(h, 50), Options{}).Verdicts)[0], OK, "linearizable")
	wants(t, OnPrefix(Registers(Prefix(h, 65), Options{}).Verdicts)[0], OK, "linearizable")
	wants(t, OnPrefix(Registers(Prefix(h, 80), Options{}).Verdicts)[0], Violation, "stale read")

	// A read that misses an element is a violation only if it is the final read.
	h = &history.History{}
	line(h, "a", 0, 10, history.OK, 0, history.Action{F: history.Add, Key: "s", Arg: history.Int(1)})
	line(h, "b", 20, 30, history.OK, 0, history.Action{F: history.Read, Key: "s", Result: history.List()})
	wants(t, SetDurable(h, Options{}), Violation, "lost")
	wants(t, OnPrefix([]Verdict{SetDurable(Prefix(h, 50), Options{})})[0], OK, NotJudged)
}

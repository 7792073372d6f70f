package recorded

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
)

// responses returns events without invocations, one for each of "PROCESS TYPE F VALUE" between bars.
// A value may end in other fields.
func responses(ops string) string {
	var b strings.Builder
	for op := range strings.SplitSeq(ops, "|") {
		f := strings.SplitN(op, " ", 4)
		fmt.Fprintf(&b, "{:process %s, :type :%s, :f :%s, :value %s}\n", f[0], f[1], f[2], f[3])
	}
	return b.String()
}

// transactions is responses for committed transactions, each given as "PROCESS STEPS".
func transactions(ops string) string {
	all := strings.Split(ops, "|")
	for i := range all {
		all[i] = strings.Replace(all[i], " ", " ok txn ", 1)
	}
	return responses(strings.Join(all, "|"))
}

type untimedCase struct {
	name, model, text string
	options           Options
	want              checker.Valid
	says              string
}

func runUntimed(t *testing.T, cases []untimedCase) {
	t.Helper()
	for _, c := range cases {
		vs, err := judge(c.model, []byte(c.text), c.options)
		got := fmt.Sprint(vs, err)
		if err != nil || checker.Worst(vs...) != c.want || !strings.Contains(got, c.says) {
			t.Errorf("%s: want %s and %q, got\n%s", c.name, c.want, c.says, got)
		}
		if !strings.Contains(c.text, ":time") && !strings.Contains(c.text, ":invoke") && strings.Contains(got, "T+") {
			t.Errorf("%s: the verdict shows times that the file lacks:\n%s", c.name, got)
		}
	}
}

func level(name Names) Options { return Options{Consistency: name, Partial: true} }

func TestTransactionsWithoutInvocations(t *testing.T) {
	const ok, violation, unknown, rw = checker.OK, checker.Violation, checker.Unknown, "rw-register"
	readerFirst := transactions("0 [[:r :b 1]]|0 [[:r :a 1]]|1 [[:w :a 1]]|1 [[:w :b 1]]")
	missesOwn := transactions("0 [[:w :a 1]]|0 [[:r :a nil]]|1 [[:r :a 1]]")
	stale := transactions("0 [[:w :a 1]] :time 10|1 [[:r :a 1]] :time 20|1 [[:r :b nil]] :time 25|2 [[:w :c 1]] :time 30|2 [[:r :a nil]] :time 40")
	// Session 0 wrote the keys that session 1 read, and most were never read again.
	var unread []string
	for i := range 12 {
		unread = append(unread, fmt.Sprintf("0 [[:w %d 1]]", i))
	}
	mostlyUnread := transactions(strings.Join(unread, "|") + "|1 [[:r 0 1]]")
	runUntimed(t, []untimedCase{
		{"the file lists the reader first", rw, readerFirst, level("read-committed"), ok, ""},
		{"any read may have followed the write", rw, transactions("0 [[:r :a 1]]|1 [[:w :b 1]]|1 [[:w :a 1]]"), level("read-committed"), ok, ""},
		{"sessions test a model", rw, transactions("0 [[:w :a 1]]|0 [[:r :a 1]]|1 [[:r :a 1]]"), level(sessionSerializable), ok, ""},
		{"an aborted read", "list-append", responses("0 ok txn [[:append :k 1]]|1 fail txn [[:append :k 2]]|2 ok txn [[:r :k [1]]]|3 ok txn [[:r :k [1 2]]]"),
			level("read-committed"), violation, "G1a"},
		{"a write of unknown outcome is read", rw, responses("0 info txn [[:w :a 1]]|1 ok txn [[:r :a 1]]|1 ok txn [[:w :a 2]]"), Options{Consistency: "read-committed"}, ok, ""},
		{"the default needs real time", rw, readerFirst, Options{}, unknown, "-consistency strong-session-serializable"},
		{"strong snapshot isolation", rw, readerFirst, level("strong-snapshot-isolation"), unknown, "no violation of strong-session-snapshot-isolation"},
		{"an anomaly with real time", rw, readerFirst, Options{Consistency: "read-committed", Anomalies: "G1c-realtime"}, unknown, "real-time order was not tested"},
		{"only an anomaly that is no cycle", rw, readerFirst, Options{Anomalies: "G1a"}, ok, ""},
		{"sessions refute a model with real time", rw, missesOwn, level(strictSerializable), violation, "(p0) ran T0 before T1"},
		{"a model without sessions", rw, missesOwn, level("serializable"), ok, ""},
		{"a stale read is no example", rw, transactions("0 [[:w :a 1]]|0 [[:w :c 1]]|1 [[:r :a 1]]|2 [[:r :b nil]]|2 [[:r :a nil]]"), level("serializable"), checker.Vacuous, "does not test serializable"},
		{"one session has real time", rw, transactions("0 [[:w :a 1]]|0 [[:r :a 1]]"), Options{}, ok, ""},
		{"a read of its session's later write", rw, transactions("0 [[:r :a 1]]|0 [[:w :a 1]]|1 [[:r :a 1]]"), level("read-committed"), violation, "future-read"},
		{"two sessions read each other's later writes", rw, transactions("2 [[:r :a 1]]|0 [[:r :a 1]]|0 [[:w :b 1]]|1 [[:r :b 1]]|1 [[:w :a 1]]"), level("serializable"), violation,
			"op 1 read 1 from a; op 4 wrote it, which p1 ran after op 3"},
		{"times of responses prove a stale read", rw, stale, Options{}, violation, "began no earlier than T+"},
		{"times of responses prove a future read", rw, transactions("0 [[:r :a 1]] :time 10|1 [[:w :b 1]] :time 20|1 [[:w :a 1]] :time 30"), level("read-committed"), violation, "future-read"},
		{"the reader may have begun early", rw, transactions("0 [[:w :a 1]] :time 10|1 [[:r :a nil]] :time 20|0 [[:r :a 1]] :time 30"), Options{}, unknown, "lacks the start of 3 operations"},
		{"equal times keep sessions", rw, strings.ReplaceAll(missesOwn, "}", " :time 5}"), level(sessionSerializable), violation, "G-single-session"},
		{"equal times do not order sessions", rw, strings.ReplaceAll(readerFirst, "}", " :time 5}"), level("read-committed"), ok, ""},
		{"a mixed file", rw, readerFirst + string(serially("2 txn [[:w :c 1]]")), level("read-committed"), ok, ""},
		{"a mixed file has the real time of its complete operations", rw, readerFirst + string(serially("2 txn [[:w :c 1]]", "3 txn [[:r :c nil]]")), Options{}, violation, "realtime"},
		{"a write of unknown outcome may have begun too late", rw, string(serially("0 txn [[:w :a 1]]", "2 txn [[:r :a 1] [:r :b 5]]")) + responses("1 info txn [[:w :b 5]]"),
			Options{Partial: true}, unknown, "real-time order was not tested"},
		{"a value that may have followed a write", rw, transactions("0 [[:w :a 1]]|1 [[:r :a 7]]"), level("read-committed"), vacuous, "no read returned a write"},
		{"writes of registers are not counted", rw, mostlyUnread, level("read-committed"), ok, ""},
		{"the user asks to count them", rw, mostlyUnread, Options{Consistency: "read-committed", MinReadBack: 5, HasMinReadBack: true}, unknown, "-min-read-back needs real time"},
		{"appends are counted", "list-append", strings.NewReplacer(":w", ":append", "[:r 0 1]", "[:r 0 [1]]").Replace(mostlyUnread), level("read-committed"), unknown, "1 of 12"},
	})
}

func TestObjectsWithoutInvocations(t *testing.T) {
	const ok, violation, unknown = checker.OK, checker.Violation, checker.Unknown
	partial := Options{Partial: true}
	var manyClients []string
	for i := range maxSessionViews + 1 {
		manyClients = append(manyClients, fmt.Sprintf("%d ok enqueue %[1]d|%[1]d ok dequeue %[1]d", i))
	}
	runUntimed(t, []untimedCase{
		{"the file lists the reader first", "register", responses("0 ok read 2|0 ok read 2|1 ok write 1|1 ok write 2"), partial, unknown, "real-time order was not tested"},
		{"a client misses its own write", "register", responses("0 ok write 1|0 ok write 2|0 ok read 1|1 ok read 2"), partial, violation, ""},
		{"a failed write is read", "register", responses("0 fail write 1|1 ok read 1|2 ok write 2"), partial, violation, ""},
		{"times of responses", "register", responses("0 ok write 1 :time 10|1 ok read 1 :time 20|2 ok write 2 :time 5|1 ok read nil :time 30"), partial, violation, ""},
		{"one client", "counter", responses("0 ok add 1|0 ok read 1"), partial, ok, ""},
		{"an unknown outcome that no read saw", "register", responses("1 info write 2") + string(serially("0 write 1", "0 read 1")), partial, ok, ""},
		{"an unknown outcome that a read saw", "register", string(serially("0 write 1", "0 read 2")) + responses("1 info write 2"), partial, unknown, ""},
		{"another client may have read last", "set-full", responses("0 ok add 1|0 ok read []|1 ok read [1]"), partial, unknown, ""},
		{"a read without times may have been the last", "set-full", string(serially("0 add 1", "0 read []")) + responses("1 ok read [1]"), partial, unknown, ""},
		{"the only reader", "set", responses("0 ok add 1|0 ok read []|1 ok add 2"), partial, violation, ""},
		{"a model without order", "unique-ids", responses("0 ok generate 1|1 ok generate 2"), partial, ok, ""},
		{"a model without real time", "total-queue", responses("0 ok dequeue 1|1 ok enqueue 1"), partial, ok, ""},
		{"a dequeue before its client's enqueue", "total-queue", responses("0 ok dequeue 1|0 ok enqueue 1|1 ok enqueue 2|1 ok dequeue 2"), partial, violation, "before its write began"},
		{"a failed dequeue may have come first", "total-queue", responses("0 ok enqueue 1|1 fail dequeue nil"), partial, unknown, ""},
		{"too many clients", "total-queue", responses(strings.Join(manyClients, "|")), partial, unknown, "was not checked for 1 client"},
	})
}

func TestSessionFormats(t *testing.T) {
	const ok, violation, rw = checker.OK, checker.Violation, "rw-register"
	complete := func(name Names) Options { return Options{Consistency: name} }
	missesOwn := "w(1,1,0,0)\nr(1,0,0,1)\nr(1,1,1,2)\n"
	runUntimed(t, []untimedCase{
		{"keys start at 0", rw, missesOwn, complete("read-committed"), ok, "verifier"},
		{"0 comes before every write", rw, missesOwn, complete("strong-session-read-atomic"), violation, "G-single-session"},
		{"-initial overrules the format", rw, missesOwn, Options{Consistency: "read-committed", Initial: "5"}, violation, "garbage-read"},
		{"an aborted read", rw, "w(1,1,0,-1)\nr(1,1,1,0)\nw(1,2,2,1)\n", complete("read-committed"), violation, "G1a"},
		{"a retry writes the same value", rw, "w(1,1,0,-1)\nw(1,1,0,0)\nr(1,1,1,1)\n", complete("read-committed"), ok, ""},
		{"AWDIT's tests have no initial value", rw, "w 1 1\n===\nr 1 0\n", complete("read-committed"), violation, "garbage-read"},
		{"reads go back in a session's writes", rw, "w 1 1\n---\nw 1 2\nw 2 2\n===\nr 2 2\nr 1 1\n", complete("strong-session-monotonic-atomic-view"), violation, ""},
	})
	if _, err := judge("long-fork", []byte(missesOwn), Options{}); err == nil || !strings.Contains(err.Error(), "use -model rw-register") {
		t.Errorf("a model without initial values: %v", err)
	}
	h, err := history.ReadAs([]byte(missesOwn), history.Plume, history.Transactions)
	if err != nil || Only(h, "1").Initial.IsNone() {
		t.Errorf("-keys loses the initial value: %v", err)
	}
}

func TestEstimateTimes(t *testing.T) {
	for clients, want := range map[string][]int64{"aabb": {0, viewLength / 2, 0, viewLength / 2}, "abba": {0, 1, 2, 3}} {
		h := &history.History{}
		for _, client := range clients {
			h.Ops = append(h.Ops, history.Op{Client: string(client)})
		}
		if got := estimateTimes(h); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", clients, got, want)
		}
	}
}

// withoutCalls returns the history as a reader would give it if some or all clients had no invocations.
func withoutCalls(r *rand.Rand, h *history.History) *history.History {
	const end = 1000
	out := &history.History{Words: h.Words, Ops: slices.Clone(h.Ops)}
	timing, complete := history.Timing(1+r.IntN(2)), fmt.Sprint("c", r.IntN(6))
	previous := map[string]int64{}
	for i := range out.Ops {
		op := &out.Ops[i]
		switch {
		case op.Client == complete:
		case timing == history.ReturnOnly:
			op.Timing, op.Call = timing, previous[op.Client]
		default:
			op.Timing, op.Call, op.Return = timing, 0, end
		}
		previous[op.Client] = op.Return
	}
	slices.SortStableFunc(out.Ops, func(a, b history.Op) int {
		return cmp.Or(cmp.Compare(a.Call, b.Call), strings.Compare(a.Client, b.Client))
	})
	for i := range out.Ops {
		out.Ops[i].ID = i
	}
	return out
}

// Removing invocations never adds a violation, and a pass hides only reads of the future.
func TestEveryModelWithoutInvocations(t *testing.T) {
	soak.Slow(t)
	check := func(model string, random func(*rand.Rand) *history.History) {
		m, _ := Find(model)
		for seed := range uint64(soak.Size(25, 3000)) {
			r := rand.New(rand.NewPCG(seed, 3))
			h := random(r)
			stripped := withoutCalls(r, h)
			want, _ := m.Judge(h, Options{Partial: true})
			got, err := m.Judge(stripped, Options{Partial: true})
			isViolation := checker.Worst(want...) == checker.Violation
			falseAlarm := checker.Worst(got...) == checker.Violation && !isViolation
			falsePass := checker.Worst(got...) == checker.OK && isViolation && !strings.Contains(fmt.Sprint(want), " began")
			if err != nil || falseAlarm || falsePass {
				t.Fatalf("%s, seed %d: %v\n%s%v\nwithout invocations:\n%s%v", model, seed, err, printOps(h), want, printOps(stripped), got)
			}
		}
	}
	for _, x := range exhaustive {
		check(x.model, func(r *rand.Rand) *history.History { return small(r, x.does, x.keys, x.values, x.steps, x.model) })
	}
	for _, x := range ordered {
		check(x.model, x.random)
	}
}

// Without invocations, a model without real time still agrees with its definition. One with real time
// does not pass, and is violated at least where its part without real time is.
func TestConsistencyModelsWithoutInvocations(t *testing.T) {
	soak.Slow(t)
	for _, name := range []string{"list-append", "rw-register"} {
		m, _ := Find(name)
		for seed := range uint64(soak.Size(15, 300)) {
			r := rand.New(rand.NewPCG(seed, 4))
			h := weakHistory(r, name == "list-append")
			holds, stripped := satisfied(h, name == "list-append"), withoutCalls(r, h)
			for i, model := range modelNames() {
				if !soak.Sampled(int(seed)+i, 7) {
					continue
				}
				vs, err := m.Judge(stripped, Options{Consistency: Names(model), HasMinReadBack: true})
				got := checker.Worst(vs...)
				falseAlarm := got == checker.Violation && holds[model] && readsWereWritten(h)
				falsePass := (got == checker.OK || got == checker.Vacuous) && !holds[model]
				rollback := strings.Contains(fmt.Sprint(vs), "a rollback may explain") || strings.HasSuffix(model, "read-uncommitted")
				undecided := got == checker.Unknown && !rollback && (!hasRealTime(model) || !holds[sessionLevel(model)])
				if err != nil || falseAlarm || falsePass || undecided || strings.Contains(fmt.Sprint(vs), "a bug in") {
					t.Fatalf("%s, seed %d: %s holds by definition: %v\n%s\n%s%v %v", name, seed, model, holds[model], printOps(h), printOps(stripped), vs, err)
				}
			}
		}
	}
}

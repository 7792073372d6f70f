package recorded

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// serially returns the EDN of operations that run one after another. Each is "process f value",
// and may end in other keys of its events.
func serially(ops ...string) []byte {
	var b strings.Builder
	for _, op := range ops {
		f := strings.SplitN(op, " ", 3)
		asked := f[2]
		if f[1] == "read" {
			asked = "nil"
		}
		fmt.Fprintf(&b, "{:process %s, :type :invoke, :f :%s, :value %s}\n{:process %[1]s, :type :ok, :f :%[2]s, :value %[4]s}\n", f[0], f[1], asked, f[2])
	}
	return []byte(b.String())
}

func TestOptions(t *testing.T) {
	const ok, violation, unknown = checker.OK, checker.Violation, checker.Unknown
	incomplete := Options{Incomplete: true}
	fractured := serially("0 txn [[:append :x 1] [:append :y 1]]", "1 txn [[:r :x []] [:r :y [1]]]")
	forgotten := serially("0 txn [[:append :x 1]]", "0 txn [[:r :x []]]", "3 txn [[:r :x [1]]]")
	missed := serially("0 txn [[:append :x 1]]", "1 txn [[:r :y []] [:append :z 1]]", "2 txn [[:r :x []]]", "3 txn [[:r :x [1]]]")
	lostUpdate := serially("0 txn [[:r :x nil] [:w :x 1]]", "1 txn [[:r :x nil] [:w :x 2]]")
	for _, c := range []struct {
		model string
		text  []byte
		o     Options
		want  checker.Valid
		says  string
	}{
		{"list-append", fractured, Options{Consistency: "read-committed", Anomalies: "G-single"}, violation, "anomalies G-single"},
		{"list-append", fractured, Options{Consistency: "read-committed", Anomalies: "G2-item"}, violation, "G-single"},
		{"list-append", fractured, Options{Consistency: "serializable", Anomalies: "G1"}, violation, "not serializable"},
		{"list-append", fractured, Options{Consistency: "serializable", Anomalies: "-G-single"}, ok, "not tested: G-single"},
		{"list-append", fractured, Options{Anomalies: "G1"}, ok, "not tested: G-single, G-nonadjacent, G2-item"},
		{"list-append", fractured, Options{Consistency: "read-atomic"}, violation, "T1 missed the write of T0 to x"},
		{"list-append", fractured, Options{Consistency: "monotonic-atomic-view,read-your-writes"}, ok, "holds"},
		{"list-append", forgotten, Options{Consistency: "serializable", Anomalies: "G-single"}, ok, "none found"},
		{"list-append", forgotten, Options{Consistency: "serializable", Anomalies: "G-single-process"}, violation, "G-single-session"},
		{"list-append", missed, Options{Consistency: "serializable", Anomalies: "G-single-process"}, ok, "none found"},
		{"list-append", missed, Options{Consistency: "serializable", Anomalies: "G-single-realtime"}, violation, "G-single-realtime"},
		{"rw-register", lostUpdate, Options{Consistency: "read-committed", Anomalies: "G-single"}, violation, "lost-update"},
		{"multi-register", serially("0 txn [[:w :x 1]]", "1 txn [[:r :x 1]]"), Options{Consistency: "prefix"}, unknown, "do not apply"},

		{"rw-register", serially("0 txn [[:r :x 7]]", "1 txn [[:w :x 1]]", "2 txn [[:r :x 7]]"), Options{Partial: true}, violation, "real time"},
		{"rw-register", serially("0 txn [[:w :x 1] [:r :x 2] [:w :x 3]]", "1 txn [[:w :x 2]]"), Options{Consistency: "read-uncommitted"}, violation, "G0"},

		{"register", serially("0 read 5", "0 write 6", "0 read 6"), Options{Initial: "5"}, ok, ""},
		{"register", serially("0 read nil"), Options{Initial: "5"}, violation, ""},
		{"cas-register", serially("0 cas [:free :held]", "1 read :held"), Options{Initial: ":free"}, ok, ""},
		{"kv", serially(`0 append "b"`, `1 read "ab"`), Options{Initial: `"a"`}, ok, ""},
		{"rw-register", serially("0 txn [[:r :x 5] [:w :x 1]]", "1 txn [[:r :x 5] [:w :x 2]]"), Options{Initial: "5"}, violation, "lost-update"},
		{"counter", serially("0 add 2", "1 read 12"), Options{Initial: "10"}, ok, ""},
		{"bank", serially("0 transfer {:from 0, :to 1, :amount 1}", "1 read {0 4, 1 5}"), Options{Total: big.NewRat(9, 1)}, ok, ""},
		{"bank", serially("0 transfer {:from 0, :to 1, :amount 1}", "1 read {0 4, 1 5}"), Options{Total: new(big.Rat)}, violation, ""},

		{"pn-counter", serially("0 add 3", "1 read 0", "1 add -1", "1 read 2, :final? true"), Options{}, ok, ""},
		{"pn-counter", serially("0 add 3", "1 add -1", "0 read 2, :final? true", "1 read 3, :final? true"), Options{}, violation, ""},
		{"pn-counter", serially("0 add 3", "1 read 3"), Options{Partial: true}, checker.Vacuous, ":final?"},

		{"register", serially("0 write 1", "1 read 2"), Options{Partial: true}, violation, ""},
		{"register", serially("0 write 1", "1 read 2"), incomplete, ok, "assumed 1 missing write"},
		{"register", serially("0 write 1", "0 write 2", "1 read 1"), incomplete, violation, ""},
		{"register", serially("0 write 1", "0 write 2", "0 write 2", "1 read 1"), incomplete, unknown, "may explain"},
		{"set", serially("0 add 1", "1 read [1 2 3]"), incomplete, ok, "2 missing writes"},
		{"set", serially("0 add 1", "1 read [2 3 4]"), incomplete, violation, "lost"},
		{"counter", serially("0 add 1", "1 read 5"), incomplete, ok, "exceed"},
		{"counter", serially("0 add 3", "1 read 2"), incomplete, violation, "lost"},
		{"mutex", serially("0 acquire nil", "1 acquire nil"), incomplete, unknown, "may explain"},
		{"total-queue", serially("0 enqueue 1", "1 dequeue 1", "1 dequeue 2"), incomplete, ok, "1 missing write"},
	} {
		vs, err := judge(c.model, c.text, c.o)
		if err != nil || checker.Worst(vs...) != c.want || !strings.Contains(fmt.Sprint(vs), c.says) {
			t.Errorf("%s %+v: want %s with %q, got %v %v\n%s", c.model, c.o, c.want, c.says, vs, err, c.text)
		}
	}
}

func TestOptionsThatDoNotApply(t *testing.T) {
	for model, o := range map[string]Options{
		"set": {Initial: "0"}, "register": {Total: new(big.Rat)}, "counter": {Initial: ":a"}, "cas-register": {Initial: "1 2"}, "rw-register": {Initial: "[1]"},
	} {
		if _, err := judge(model, serially("0 read nil"), o); err == nil {
			t.Errorf("%s accepts %+v", model, o)
		}
	}
}

// No model reports a violation in a part of a valid history, if it is told that operations are missing.
func TestPartsOfValidHistories(t *testing.T) {
	for _, x := range exhaustive {
		m, err := Find(x.model)
		if err != nil {
			t.Fatal(err)
		}
		for seed := range uint64(150) {
			r := rand.New(rand.NewPCG(seed, 3))
			h := small(r, x.does, x.keys, x.values, x.steps, x.model)
			if registers := x.values < 9 && slices.Contains(x.does, history.Write); !x.holds(h) || registers && !writesAreUnique(h, Options{}) {
				continue
			}
			h.Ops = slices.DeleteFunc(h.Ops, func(history.Op) bool { return r.IntN(3) == 0 })
			if vs, err := m.Judge(h, Options{Incomplete: true}); err != nil || checker.Worst(vs...) == checker.Violation {
				t.Fatalf("%s, seed %d: %v %v\n%s", x.model, seed, vs, err, printOps(h))
			}
		}
	}
}

// An err that the checkers do not know is reported, and what its operation found is still checked.
func TestUnknownErr(t *testing.T) {
	const write = `{"id":0,"client":"c","call":0,"return":1,"outcome":"ok","actions":[{"f":"w","key":"x","arg":1}]}` + "\n"
	m, _ := Find("cas-register")
	for _, c := range []struct {
		outcome, err, result string
		want                 checker.Valid
		warning              string
	}{
		{"fail", "mismatch", `,"result":null`, checker.Violation, `"mismatch" in op 1: read as "condition failed"`},
		{"fail", "mismatch", "", checker.Vacuous, `"mismatch" in op 1: read as a failure that observed nothing`},
		{"ok", "timeout", "", checker.OK, `"timeout" in op 1: ignored`},
		{"fail", history.ConditionFailed, "", checker.Violation, ""},
	} {
		text := write + fmt.Sprintf(`{"id":1,"client":"c","call":2,"return":3,"outcome":%q,"err":%q,"actions":[{"f":"cas","key":"x","expect":1,"arg":2%s}]}`, c.outcome, c.err, c.result)
		f, err := Open(Stdin, strings.NewReader(text), "", m.Shape)
		if err != nil {
			t.Fatal(err)
		}
		vs, err := m.Judge(f.History, Options{})
		warnings := strings.Join(f.History.Warnings, "\n")
		if err != nil || checker.Worst(vs...) != c.want || !strings.Contains(warnings, c.warning) || c.warning == "" && warnings != "" {
			t.Errorf("%+v: %v %v, warnings %q", c, vs, err, warnings)
		}
	}
}

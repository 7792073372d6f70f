package recorded

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/toy"
)

// Only lost-write needs more than a history.
func TestOrdinaryWorkloadTestsEveryAnomaly(t *testing.T) {
	m, _ := Find("list-append")
	h := toy.Make(toy.Config{Seed: 1, Txns: 100, Clients: 10, Keys: 6, Gateways: 1, Actions: 4}).History
	vs, err := m.Judge(h, Options{Consistency: Names("").And(modelNames()...), Anomalies: Names("G1,G2").And(graph.Names()...)})
	if err != nil || checker.Worst(vs...) != checker.OK || !strings.Contains(fmt.Sprint(vs), "cannot show lost-write\n") {
		t.Error(vs, err)
	}
}

func TestPassCoversTheRequest(t *testing.T) {
	const ok, violation, unknown, vacuous = checker.OK, checker.Violation, checker.Unknown, checker.Vacuous
	type parts = [][]byte
	simple := parts{serially("0 txn [[:append :x 1]]", "1 txn [[:r :x [1]]]")}
	fractured := serially("0 txn [[:r :p []] [:append :q 1] [:append :z 1]]", "1 txn [[:r :q [1]] [:r :z []]]")
	allowReadSkew := Options{Consistency: "serializable", Anomalies: "-G-single"}
	turns := slices.Repeat(serially("0 acquire nil", "0 release nil", "1 acquire nil", "1 release nil"), 3)
	counted := slices.Concat(unanswered("info", "3 add 5"), serially("0 add 1", "1 read 6"))
	event := func(text string) []byte { return []byte("{:process 9, :f :read, :type " + text + "}\n") }
	const early, late = "1700000000000000001.0000000001M", "1700000000000000002.0000000001M"
	for i, c := range []struct {
		model string
		text  parts
		o     Options
		want  checker.Valid
		says  string
	}{
		{"list-append", simple, Options{Consistency: "serializable,no-stale-reads"}, vacuous, "does not test serializable"},
		{"list-append", simple, Options{Consistency: "read-committed,no-stale-reads"}, ok, ""},
		{"list-append", simple, Options{Consistency: "serializable", Anomalies: "-internal"}, vacuous, "does not test serializable"},
		{"list-append", simple, Options{Consistency: "read-committed", Anomalies: "lost-update"}, vacuous, "cannot show lost-update"},
		{"list-append", simple, Options{Anomalies: "G0,G1b,G1c,G2,internal"}, vacuous, "cannot show G0, G1b, G1c, G2, internal"},
		{"list-append", simple, Options{Anomalies: "G1a,G1b"}, ok, "remark: the history cannot show G1b"},
		{"list-append", simple, Options{Anomalies: "lost-write"}, vacuous, "cannot show lost-write"},
		{"list-append", parts{simple[0], serially("0 txn [[:r :x []]]")}, Options{Anomalies: "lost-write"}, vacuous, "cannot show lost-write"},
		{"list-append", parts{fractured}, allowReadSkew, ok, "found and ignored: G-single"},
		{"list-append", parts{fractured, serially("2 txn [[:r :q []] [:append :p 1]]")}, allowReadSkew, violation, "G2-item"},
		{"list-append", parts{simple[0], serially("0 txn [[:r :x []]]")}, Options{Anomalies: "G2-item-realtime"}, violation, "G-single"},
		{"list-append", parts{unanswered("fail", "0 txn [[:append :x 1]]"), serially("1 txn [[:r :x [1]]]")}, Options{Anomalies: "aborted-write"}, violation, "G1a"},

		{"register", parts{serially("0 write #a.Open{:id 1}", "0 write #a.Closed{:id 1}", "1 read #a.Open{:id 1}")}, Options{}, violation, ""},
		{"monotonic", parts{serially(`1 read [{:val 1 :sts #inst "2026-01-02T00:00:00Z"} {:val 2 :sts #inst "2026-01-01T00:00:00Z"}]`)}, Options{}, violation, "is after"},
		{"fifo-queue", parts{serially("0 enqueue 1", "0 enqueue 1", "1 dequeue 1")}, Options{}, vacuous, "different elements"},
		{"comments", parts{serially("0 add 1", "0 add 2", "1 read []")}, Options{}, vacuous, "nothing to check"},
		{"cas-register", parts{serially("0 write 1", "1 read 1"), slices.Repeat(unanswered("fail", "1 cas [1 2]"), 20)}, Options{}, ok, "remark: no compare-and-set"},
		{"mutex", parts{turns}, Options{}, vacuous, "while another held it"},
		{"mutex", parts{turns, serially("0 acquire nil"), unanswered("fail", "1 acquire nil")}, Options{}, ok, ""},

		{"set", parts{serially("0 add 1"), event(":invoke"), serially("1 read [1]"), event(":ok, :value []")}, Options{}, violation, "lacks 1"},
		{"broadcast", parts{serially("0 add 1", "1 read []", "0 read [1]")}, Options{}, unknown, "lacks 1 message"},
		{"broadcast", parts{serially("0 add 1", "1 read []", "1 read [1]")}, Options{}, ok, ""},
		{"counter", parts{counted, serially("1 read 1, :final? true")}, Options{}, violation, "fell from 6 to 1"},
		{"counter", parts{counted, serially("1 read 1")}, Options{}, unknown, "the counter fell"},

		{"counter", parts{serially("0 add 9223372036854775807", "0 add 1", "1 read -9223372036854775808")}, Options{}, violation, "not the sum"},
		{"register", parts{serially("0 write "+early, "0 write "+late, "1 read "+early)}, Options{}, violation, ""},
		{"register", parts{serially("0 write 9007199254740993.0", "1 read 9007199254740993")}, Options{}, ok, ""},
		{"register", parts{serially("0 write 0.10000000000000001", "1 read 0.10M")}, Options{}, ok, ""},
		{"rw-register", parts{serially("0 txn [[:w :x 1]]", "1 txn [[:r :x 1] [:r :y nil]]")}, Options{Initial: "0"}, violation, "garbage-read"},
		{"rw-register", parts{serially("1 txn [[:r :x 0]]", "0 txn [[:w :x 0]]")}, Options{Initial: "0"}, unknown, "ambiguous"},
	} {
		c.o.Partial = true
		vs, err := judge(c.model, slices.Concat(c.text...), c.o)
		if err != nil || checker.Worst(vs...) != c.want || !strings.Contains(fmt.Sprint(vs), c.says) {
			t.Errorf("case %d, %s: want %s with %q, got %v %v", i, c.model, c.want, c.says, vs, err)
		}
	}
}

func TestReadAfterAWrite(t *testing.T) {
	const line = `{"id": %d, "client": %q, "call": %d, "return": %d, "outcome": "ok", "actions": [{"key": "x", %s}]}` + "\n"
	start := fmt.Sprintf(line+line+line, 0, "a", 0, 5, `"f": "w", "arg": 1`, 1, "b", 10, 15, `"f": "r", "result": 1`, 2, "a", 20, 30, `"f": "w", "arg": 2`)
	for _, c := range []struct {
		client, result string
		want           checker.Valid
	}{
		{"a", "1", checker.Violation}, // it begins at the time at which its own write returns
		{"b", "1", checker.OK},
		{"b", "[4]", checker.Unknown},
	} {
		vs, err := judge("rw-register", fmt.Appendf([]byte(start), line, 3, c.client, 30, 40, `"f": "r", "result": `+c.result), Options{})
		if err != nil || vs[0].Valid != c.want || len(vs) > 1 {
			t.Errorf("%+v: got %v %v", c, vs, err)
		}
	}
	// If another operation begins at the same time, the order is not checked, and the pass must say so.
	const stale = `"f": "r", "result": 1`
	vs, err := judge("rw-register", fmt.Appendf([]byte(start), line+line, 3, "a", 30, 40, stale, 4, "b", 30, 40, stale), Options{})
	if err != nil || !strings.Contains(fmt.Sprint(vs), "-waive unknown-order") {
		t.Error(vs, err)
	}
}

package recorded

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// smallestHistories returns a valid history for each model. It tests nothing without its last
// operation.
func smallestHistories() map[string][]byte {
	register := serially("0 write 1", "1 read 1")
	transactions := serially("0 txn [[:w :x 1]]", "1 txn [[:r :x 1]]")
	bank := serially("1 read {0 5, 1 4}", "0 transfer {:from 0, :to 1, :amount 1}", "1 read {0 4, 1 5}")
	set := serially("0 add 1", "1 read [1]")
	return map[string][]byte{
		"register": register, "cas-register": register, "etcd-register": register,
		"multi-register": transactions, "rw-register": transactions, "g2": transactions,
		"bank": bank, "bank-negative-allowed": bank,
		"set": set, "set-full": set, "broadcast": set,
		"kv":          serially(`0 append "ab"`, `1 read "ab"`),
		"mutex":       append(serially("0 acquire nil"), unanswered("fail", "1 acquire nil")...),
		"list-append": serially("0 txn [[:append :x 1]]", "1 txn [[:r :x [1]]]"),
		"long-fork": serially("0 txn [[:w :x 1]]", "0 txn [[:w :y 1]]", "0 txn [[:w :z 1]]",
			"1 txn [[:r :x 1] [:r :y 1]]", "1 txn [[:r :y 1] [:r :z 1]]", "1 txn [[:r :z 1] [:r :x 1]]"),
		"counter":     serially("0 add 1", "1 read 1"),
		"pn-counter":  serially("0 add -1", "1 read -1, :final? true"),
		"unique-ids":  serially("0 generate 1", "1 generate 2"),
		"total-queue": serially("0 enqueue 1", "1 dequeue 1"),
		"fifo-queue":  serially("0 enqueue 1", "0 enqueue 2", "1 dequeue 1"),
		"comments":    serially("0 add 1", "1 read [1]", "0 add 2", "1 read [1 2]"),
		"kafka":       inSequence(`"f":"append","arg":7,"result":0`, `"f":"scan","result":{"rows":[["k",[0,7]]]}`),
		"sequential":  inSequence(`"f":"w","arg":1`, `"f":"r","result":{"rows":[["1",1],["0",1]]}`),
		"monotonic":   inSequence(`"f":"add","arg":1`, `"f":"add","arg":2`, `"f":"r","result":{"rows":[["1",1],["2",2]]}`),
		"watch":       inSequence(`"f":"w","arg":7,"result":1`, `"f":"r","arg":0,"result":{"rows":[["k",[1,7]]]}`),
		"lease":       inSequence(`"f":"w","arg":1,"result":21000`, `"f":"add","arg":[1,7]`, `"f":"r","result":[7]`, `"f":"r","result":[]`),
	}
}

// inSequence returns the JSON lines of operations on the key k that are ten seconds apart.
func inSequence(actions ...string) (text []byte) {
	for i, a := range actions {
		at := int64(i) * 10e9
		text = fmt.Appendf(text, `{"id":%d,"client":"c","call":%d,"return":%d,"outcome":"ok","actions":[{"key":"k",%s}]}`+"\n", i, at, at+1, a)
	}
	return text
}

func TestEveryModelNoticesAnAnomaly(t *testing.T) {
	for _, m := range Models() {
		t.Run(m.Name, func(t *testing.T) {
			text := smallestHistories()[m.Name]
			if text == nil {
				t.Fatal("add the model to smallestHistories, and its anomalies to Model.planting")
			}
			f, err := Open(Stdin, bytes.NewReader(text), "", m.Shape)
			if err != nil {
				t.Fatal(err)
			}
			noticed := func(v checker.Verdict) bool { return v.Sensitivity != nil && v.Sensitivity.Noticed != "" }
			for _, o := range []Options{{}, {Partial: true}, {Incomplete: true}, {Skewed: true}} {
				if vs, err := m.Judge(f.History, o); err != nil || checker.Worst(vs...) != checker.OK || !slices.ContainsFunc(vs, noticed) {
					t.Errorf("%+v: %v %v", o, vs, err)
				}
			}
			f.History.Ops[len(f.History.Ops)-1].Outcome = history.Fail
			if m.Name == "mutex" { // a refused acquire still tests the lock
				f.History.Ops = f.History.Ops[:len(f.History.Ops)-1]
			}
			if vs, err := m.Judge(f.History, Options{Partial: true}); err != nil || checker.Worst(vs...) == checker.OK {
				t.Errorf("without the last operation: %v %v", vs, err)
			}
		})
	}
}

func TestReadsThatTestNoWrite(t *testing.T) {
	for model, text := range map[string][]byte{
		"register":       serially("1 read nil", "0 write 1"),
		"multi-register": serially("0 txn [[:w :x 1]]", "1 txn [[:r :y nil]]"),
		"list-append":    serially("0 txn [[:r :x []] [:append :x 1]]", "1 txn [[:r :y []]]"),
		"counter":        serially("1 read 0", "0 add 1"),
		"set":            serially("1 read []", "0 add 1"),
		"bank":           serially("1 read {0 4, 1 5}", "0 transfer {:from 0, :to 1, :amount 1}"),
	} {
		if vs, err := judge(model, text, Options{Partial: true}); err != nil || checker.Worst(vs...) != checker.Vacuous {
			t.Errorf("%s: %v %v", model, vs, err)
		}
	}
}

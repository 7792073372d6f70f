package analysis

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/checker/toy"
	"simulacrum/internal/verdict/guarantee/guaranteetest"
	"simulacrum/internal/verdict/plant"
	"simulacrum/internal/verdict/recorded"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

// violatedBy returns the guarantees that the analysis of a run calls violated. Its result must agree.
func violatedBy(t *testing.T, r *run.Result) string {
	t.Helper()
	var names []string
	for _, row := range documentOf(r).Matrix {
		if row.All.Violated > 0 {
			names = append(names, row.Guarantee)
		}
	}
	violated := strings.Join(names, ", ")
	guaranteetest.WantViolated(t, r.Guarantees, violated)
	return violated
}

// The models of transactions that the matrix can have, from the strongest down to the named one.
const (
	toNoStaleReads  = "Strict serializability, No stale reads"
	toSerializable  = "Strict serializability, Serializability, No stale reads"
	toSnapshots     = toSerializable + ", Snapshot isolation"
	toReadCommitted = toSnapshots + ", Monotonic atomic view, Read committed"
)

func TestDefectOfTheToyViolatesWhatItsAnomalyRefutes(t *testing.T) {
	for _, c := range []struct {
		defect  toy.Defect
		anomaly checker.AnomalyKind
		want    string
	}{
		{toy.DirtyRead, checker.AbortedRead, toReadCommitted},
		{toy.LostWrite, checker.LostWrite, toReadCommitted + ", Durability"},
		{toy.ForgetsOwnWrites, "internal", toSnapshots},
		{toy.EarlyRead, "G-single", toSnapshots},
		{toy.EarlyRead, "G2-item", toSerializable},
		{toy.NoUncertainty, "G-single-realtime", toNoStaleReads},
	} {
		// A defect can show in several ways, so this takes the first short run that has no other anomaly.
		shown := false
		for seed := uint64(1); seed < 1000 && !shown; seed++ {
			store := toy.Make(toy.Config{Seed: seed, Txns: 8, Clients: 4, Keys: 2, Gateways: 3, Actions: 3, MaxOffset: 500, Skew: 400, Fails: 10, Defect: c.defect})
			var o graph.Options
			if c.anomaly == checker.LostWrite { // only the stored versions prove it
				o.Versions = store.Versions
			}
			if found := graph.ListAppend(store.History, o).Verdict.Anomalies; len(found) != 1 || found[0].Kind != c.anomaly {
				continue
			}
			shown = true
			verdicts := plant.ListTransactions(store.History, o, false)
			r := harness.SummarizeRecorded("toy", store.History, verdicts[:1], nil)
			if got := violatedBy(t, r); got != c.want {
				t.Errorf("%s, seed %d: %s violates\n%s, want\n%s", c.defect, seed, AnomalyOf(r), got, c.want)
			}
		}
		if !shown {
			t.Errorf("%s: no run shows only %s", c.defect, c.anomaly)
		}
	}
}

func TestWrongTimestampsRefuteNoModel(t *testing.T) {
	for seed := range uint64(100) {
		store := toy.Make(toy.Config{Seed: seed, Txns: 8, Clients: 4, Keys: 2, Gateways: 3, Actions: 3, MaxOffset: 500, Skew: 400, Defect: toy.NoReadCache})
		verdicts := plant.ListTransactions(store.History, graph.Options{Versions: store.Versions}, false)
		if verdicts[0].Valid != checker.OK || verdicts[1].Valid != checker.Violation {
			continue
		}
		if got := violatedBy(t, harness.SummarizeRecorded("toy", store.History, verdicts[:2], nil)); got != "Consistent order" {
			t.Errorf("seed %d violates %s", seed, got)
		}
		return
	}
	t.Error("no run has a serial order other than that of its timestamps")
}

// serially returns a history whose operations follow each other, by two clients in turn.
func serially(actions ...history.Action) *history.History {
	h := &history.History{}
	for i, a := range actions {
		at := int64(i+1) * 2e9
		h.Ops = append(h.Ops, history.Op{ID: i, Client: []string{"c1", "c2"}[i%2], Call: at, Return: at + 1, Outcome: history.OK, Actions: []history.Action{a}})
	}
	return h
}

func TestWrongCollectionViolatesDurabilityOnlyIfItLostAWrite(t *testing.T) {
	write := func(f history.F, n int64) history.Action { return history.Action{F: f, Key: "k", Arg: history.Int(n)} }
	read := func(f history.F, v history.Value) history.Action { return history.Action{F: f, Key: "k", Result: v} }
	add, enqueue := write(history.Add, 1), write(history.Append, 1)
	const lost, wrong = "Lost write: Durability, Correct contents", ": Correct contents"
	for _, c := range []struct {
		model string
		h     *history.History
		want  string
	}{
		{"set", serially(add, read(history.Read, history.List())), lost},
		{"set", serially(add, read(history.Read, history.List(1, 1))), "Duplicate write" + wrong},
		{"set-full", serially(add, read(history.Read, history.List())), lost},
		{"set-full", serially(add, read(history.Read, history.List(1, 1))), "Wrong contents" + wrong},
		{"total-queue", serially(enqueue, read(history.Dequeue, history.NoKey())), lost},
		{"counter", serially(write(history.Increment, 1), read(history.Read, history.Int(2))), "Wrong contents" + wrong},
	} {
		r := judgeRecorded(t, c.model, c.h, recorded.Options{})
		if got := AnomalyOf(r) + ": " + violatedBy(t, r); got != c.want {
			t.Errorf("%s: got %q, want %q", c.model, got, c.want)
		}
	}
}

func TestWrongServiceViolatesItsOwnGuarantee(t *testing.T) {
	const grant, attach = `"f":"w","arg":1,"result":21000`, `"f":"add","arg":[1,7]`
	for _, c := range []struct {
		model   string
		actions []string // on one key, ten seconds apart
		want    string
	}{
		{"unique-ids", []string{`"f":"r","result":1`, `"f":"r","result":1`}, "Unique identifiers"},
		{"kafka", []string{`"f":"append","arg":7,"result":0`, `"f":"scan","result":{"rows":[["k",[0,7]],["k",[1,7]]]}`}, "Ordered delivery"},
		{"lease", []string{grant, attach, `"f":"r","result":[7]`, `"f":"r","result":[7]`, `"f":"r","result":[7]`}, "Lease expiry"},
		{"register", []string{`"f":"w","arg":1`, `"f":"r","result":2`}, "Linearizability, Linearizable writes"},
	} {
		var text strings.Builder
		for i, a := range c.actions {
			at := int64(i) * 10e9
			fmt.Fprintf(&text, `{"id":%d,"client":"c","call":%d,"return":%d,"outcome":"ok","ts":"%[3]d,0","actions":[{"key":"k",%s}]}`+"\n", i, at, at+1, a)
		}
		h, err := history.ReadJSONL(strings.NewReader(text.String()))
		if err != nil {
			t.Fatal(err)
		}
		if got := violatedBy(t, judgeRecorded(t, c.model, h, recorded.Options{Skewed: true})); got != c.want {
			t.Errorf("%s violates %q, want %q", c.model, got, c.want)
		}
	}
}

func judgeRecorded(t *testing.T, model string, h *history.History, o recorded.Options) *run.Result {
	t.Helper()
	m, err := recorded.Find(model)
	if err != nil {
		t.Fatal(err)
	}
	verdicts, err := m.Judge(h, o)
	if err != nil {
		t.Fatal(err)
	}
	return harness.SummarizeRecorded("toy", h, verdicts, nil)
}

func TestIsolationHoldsOnlyWithConcurrency(t *testing.T) {
	for clients, want := range map[int]bool{1: false, 4: true} {
		store := toy.Make(toy.Config{Seed: 1, Txns: 60, Clients: clients, Keys: 3, Gateways: 2, Actions: 3, MaxOffset: 10})
		r := harness.SummarizeRecorded("toy", store.History, plant.ListTransactions(store.History, graph.Options{Versions: store.Versions}, false), nil)
		r.Circumstances.Concurrent = checker.HasConcurrency(store.History)
		held := slices.ContainsFunc(documentOf(r).Matrix, func(row Row) bool { return row.Guarantee == "Serializability" && row.All.Held > 0 })
		if r.Exit != run.ExitOK || held != want {
			t.Errorf("%d clients: %s, and serializability has held: %t", clients, r.Outcome, held)
		}
	}
}

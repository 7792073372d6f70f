package figures

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"simulacrum/checker"
	"simulacrum/checker/history"
	_ "simulacrum/internal/host/soak" // seeds rapid
	"simulacrum/internal/verdict/figures/figurestest"
)

const tenth = int64(100 * time.Millisecond)

// drawHistory returns the operations of up to four clients. Times are round, so that many coincide.
func drawHistory(t *rapid.T) *history.History {
	h := &history.History{}
	span := rapid.Map(rapid.SampledFrom([]int64{0, 1, 1, 1, 2, 5, 9, 10, 11, 30}), func(n int64) int64 { return n * tenth })
	for client := range rapid.IntRange(1, 4).Draw(t, "clients") {
		var now int64
		for range rapid.IntRange(1, 12).Draw(t, "operations") {
			pause := span.Draw(t, "pause")
			op := history.Op{Client: fmt.Sprint("c", client), Call: now + pause, Outcome: history.OK, Actions: []history.Action{{F: history.Read, Key: "k"}}}
			now = op.Call + max(span.Draw(t, "latency"), tenth)
			op.Return = now
			switch rapid.IntRange(0, 12).Draw(t, "variant") {
			case 0, 1:
				op.Outcome = history.Fail
			case 2:
				op.Outcome = history.Info
			case 3:
				op.Outcome, op.Return = history.Info, history.Never
			case 4:
				op.Outcome, op.Err = history.Fail, history.Undone
			case 5:
				op.Purpose = rapid.SampledFrom([]history.Purpose{history.ForProbe, history.ForSetup, history.ForFinalCheck}).Draw(t, "purpose")
			case 6:
				op.Queued = pause
			case 7, 8:
				op.Breaks = []history.Break{{From: op.Call + op.Latency()/4, To: op.Call + op.Latency()/2}}
			}
			h.Ops = append(h.Ops, op)
		}
	}
	slices.SortStableFunc(h.Ops, func(a, b history.Op) int { return cmp.Compare(a.Call, b.Call) })
	for i := range h.Ops {
		h.Ops[i].ID = i
	}
	return h
}

func TestAgainstBruteForce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		for range 10 {
			r := Run{History: drawHistory(t), Regions: map[string]string{"c0": "east", "c1": "west", "c2": "east", "c3": "north"}}
			r.FirstFault = rapid.Int64Range(0, 100).Draw(t, "fault") * tenth
			var lines strings.Builder
			if err := history.WriteJSONL(&lines, r.History); err != nil {
				t.Fatal(err)
			}
			stored, f := figurestest.Run{History: lines.String(), Plan: fmt.Sprintf("at T+%v crash n1\n", time.Duration(r.FirstFault)), Regions: r.Regions}, r.Figures()
			data, err := json.Marshal(f)
			if err != nil {
				t.Fatal(err)
			}
			want := stored.Check(t, data)
			if got := f.Verdict().Summary; f.All.Clients > 0 && (!strings.Contains(got, "available "+want.Available) || !strings.Contains(got, "wait "+want.LongestWait) ||
				strings.Contains(got, "outage "+want.LongestOutage) != (want.LongestOutage != "")) {
				t.Errorf("the summary is %q, want %+v", got, want)
			}
			fault := checker.Window{From: r.FirstFault, To: r.FirstFault + 5*tenth}
			var x Impact
			if x.Requests, x.Answered, x.LongestWait, x.LongestOutage = stored.During(t, fault.From, fault.To); f.During(fault) != x {
				t.Errorf("during %v: got %+v, want %+v", fault, f.During(fault), x)
			}
		}
	})
}

func TestStartAndOutages(t *testing.T) {
	op := func(call, answer int64, purpose history.Purpose) history.Op {
		return history.Op{Client: "c1", Call: call * tenth, Return: answer * tenth, Outcome: history.OK, Purpose: purpose}
	}
	request := func(call, answer int64) history.Op { return op(call, answer, history.ForWorkload) }
	failed := request(0, 50)
	failed.Outcome = history.Fail
	window := func(from, to int64) []checker.Window { return []checker.Window{{From: from * tenth, To: to * tenth}} }
	for _, c := range []struct {
		name       string
		ops        []history.Op
		firstFault int64
		start      int64
		outages    []checker.Window
	}{
		{"a boot is no outage", []history.Op{request(0, 40), request(40, 41)}, history.Never, 4e9, nil},
		{"a later wait is one", []history.Op{request(0, 40), request(40, 60)}, history.Never, 4e9, window(40, 60)},
		{"a fault ends the boot", []history.Op{request(300, 301)}, 2e9, 2e9, window(20, 301)},
		{"no answer at all", []history.Op{failed}, history.Never, 0, window(0, 50)},
		{"the set-up does not end the boot", []history.Op{op(0, 1, history.ForSetup), request(1, 40)}, history.Never, 4e9, nil},
		{"a probe does not end an outage", []history.Op{request(0, 1), request(1, 19), op(9, 10, history.ForProbe)}, history.Never, 1e8, window(1, 19)},
		{"a stuck probe does not hide one", []history.Op{request(0, 1), op(1, 90, history.ForProbe), request(90, 91)}, history.Never, 1e8, window(1, 90)},
		{"slow final reads are none", []history.Op{request(0, 1), op(1, 90, history.ForFinalCheck)}, history.Never, 1e8, nil},
		{"think time is none", []history.Op{request(0, 1), request(50, 51)}, history.Never, 1e8, nil},
	} {
		g := Run{History: &history.History{Ops: c.ops}, FirstFault: c.firstFault}.Group("")
		if g.Measured.From != c.start || !slices.Equal(g.Outages, c.outages) {
			t.Errorf("%s: got %d and %v, want the start %d and the outages %v", c.name, g.Measured.From, g.Outages, c.start, c.outages)
		}
	}
}

func TestOperationsByKind(t *testing.T) {
	write := []history.Action{{F: history.Write}}
	h := &history.History{Ops: []history.Op{
		{Kind: "pay", Outcome: history.Info, Return: history.Never},
		{Outcome: history.Fail, Return: 1000},
		{Outcome: history.Fail, Err: history.Undone, Return: 1000},
	}}
	for took := int64(200); took > 0; took-- {
		h.Ops = append(h.Ops, history.Op{Actions: write, Outcome: history.OK, Call: 7, Return: 7 + took})
	}
	got := Run{History: h}.Figures().Operations
	if want := (Latency{P50: 100, P95: 190, P99: 198, Max: 200}); *got[0].Latency != want {
		t.Errorf("got %+v, want %+v", got[0].Latency, want)
	}
	got[0].Latency = nil
	if want := []Operations{{Kind: history.Write.String(), OK: 200}, {Kind: Transaction, Failed: 1}, {Kind: "pay", Info: 1}}; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

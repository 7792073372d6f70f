package observed

import (
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/checker/toy"
	"simulacrum/checker/txn"
	"simulacrum/internal/host/soak"
)

// observe tells of a run of the toy store what an observer would: versions in place of values.
func observe(r toy.Run) []Txn {
	type value struct {
		key string
		n   int64
	}
	stamps := map[value]history.Timestamp{}
	for i := range r.History.Ops {
		for _, a := range r.History.Ops[i].Actions {
			if n, ok := a.Arg.Int(); ok && a.F.Writes() {
				stamps[value{a.Key, n}] = r.History.Ops[i].TS
			}
		}
	}
	for _, v := range r.Versions {
		if n, ok := v.Value.Int(); ok {
			stamps[value{v.Key, n}] = v.TS
		}
	}
	row := func(key string, v history.Value) Row {
		n, ok := v.Int()
		return Row{Key: key, TS: stamps[value{key, n}], Absent: !ok}
	}
	var out []Txn
	for i := range r.History.Ops {
		op := &r.History.Ops[i]
		if op.Outcome == history.Fail {
			continue
		}
		x := Txn{Client: op.Client, Gateway: op.Gateway, Begin: op.Call, End: op.End(), TS: op.TS, Stale: op.Stale}
		own := map[string]bool{}
		for _, a := range op.Actions {
			switch {
			case a.F == history.Read && !a.Result.IsNone() && !own[a.Key]:
				x.Reads = append(x.Reads, Read{Key: a.Key, After: int32(len(x.Writes)), Rows: []Row{row(a.Key, a.Result)}})
			case a.F == history.Scan && !a.Result.IsNone():
				s := Read{Key: "", End: "~", After: int32(len(x.Writes))}
				for _, f := range a.Result.Rows() {
					if !own[f.Key] && !f.Value.IsAbsent() {
						s.Rows = append(s.Rows, row(f.Key, f.Value))
					}
				}
				x.Reads = append(x.Reads, s)
			case a.F.Writes():
				own[a.Key] = true
				x.Writes = append(x.Writes, Write{Key: a.Key, Delete: a.F == history.Delete})
			}
		}
		out = append(out, x)
	}
	return out
}

// TestToy claims that histories of a store that keeps its rules are never flagged, and that those of a broken one are flagged where the checkers of
// values flag them.
func TestToy(t *testing.T) {
	soak.Slow(t)
	found := map[toy.Defect]int{}
	for _, defect := range append([]toy.Defect{toy.NoDefect}, toy.Defects()...) {
		for seed := range uint64(60) {
			c := toy.Config{Seed: seed, Txns: 60, Clients: 5, Keys: 4, Gateways: 3, Actions: 4, MaxOffset: 100, Skew: 80, Stale: 5, Registers: true, Deletes: 15, Defect: defect}
			if seed%2 == 1 {
				c.Infos, c.Fails = 5, 5
			}
			r := toy.Make(c)
			v, h := Judge(observe(r), Options{})
			if defect == toy.NoDefect {
				if v.Valid != checker.OK || v.Unjudged {
					t.Fatalf("seed %d: %s\n%s", seed, v, ops(h))
				}
				continue
			}
			witness, _ := txn.Witness(r.History, txn.Options{Universe: r.Keys, Versions: r.Versions})
			order := graph.Registers(r.History, graph.Options{Universe: r.Keys, Versions: r.Versions, NoSessions: true}).Verdict
			wrong := witness.Valid == checker.Violation || order.Valid == checker.Violation
			switch {
			case v.Valid == checker.Violation && !wrong:
				t.Errorf("%s, seed %d: flagged here alone: %s", defect, seed, v)
			case v.Valid == checker.Violation:
				found[defect]++
			}
		}
	}
	for _, d := range []toy.Defect{toy.NoReadCache, toy.NoUncertainty, toy.EarlyRead, toy.LostWrite} { // the others show in values
		if found[d] < 25 {
			t.Errorf("%s: found in %d of 60 runs", d, found[d])
		}
	}
}

func ops(h *history.History) (s string) {
	for i := range h.Ops {
		s += h.Ops[i].String() + "\n"
	}
	return s
}

package plant

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/checker/lease"
	"simulacrum/checker/toy"
	"simulacrum/checker/txn"
	"simulacrum/checker/watch"
)

var mention = regexp.MustCompile(`\bop (\d+)\b`)

// listedOps returns the operations that a text names.
func listedOps(h *history.History, text string) *history.History {
	named := map[string]bool{}
	for _, m := range mention.FindAllStringSubmatch(text, -1) {
		named[m[1]] = true
	}
	return &history.History{Ops: slices.DeleteFunc(slices.Clone(h.Ops), func(op history.Op) bool { return !named[strconv.Itoa(op.ID)] })}
}

// withOptionalWrites adds the other writes of h to part with unknown outcomes, so that part cannot
// fail merely because a write is missing.
func withOptionalWrites(h, part *history.History) *history.History {
	out := &history.History{}
	for _, op := range h.Ops {
		if !slices.ContainsFunc(part.Ops, func(o history.Op) bool { return o.ID == op.ID }) {
			writes := slices.DeleteFunc(slices.Clone(op.Actions), func(a history.Action) bool { return !a.F.Writes() })
			op = history.Op{ID: op.ID, Client: fmt.Sprint("other", op.ID), Call: op.Call, Return: history.Never, Actions: writes}
		}
		out.Ops = append(out.Ops, op)
	}
	return out
}

func TestProofsOfTransactions(t *testing.T) {
	kinds := map[string]int{}
	for _, defect := range toy.Defects() {
		for seed := range uint64(9) {
			c := toy.Config{Seed: seed, Txns: 30, Clients: 3, Keys: 3, Gateways: 3, Actions: 3, MaxOffset: 500, Skew: 400, Infos: 3, Fails: 5, Defect: defect}
			decide := graph.ListAppend
			if seed%3 > 0 {
				c.Registers, c.Deletes, decide = true, 20*int(seed%3-1), graph.Registers
			}
			r := toy.Make(c)
			o := graph.Options{Universe: r.Keys, Versions: r.Versions}
			search := txn.Options{Universe: r.Keys, Versions: r.Versions}
			witness, _ := txn.Witness(r.History, search)
			verdicts := transactions(r.History, decide, o, true)
			for _, plain := range []checker.Verdict{decide(r.History, o).Verdict, witness, txn.Strict(r.History, search)} {
				if plain.Valid != checker.Violation {
					continue
				}
				v := verdicts[slices.IndexFunc(verdicts, func(v checker.Verdict) bool { return v.Check == plain.Check })]
				plain.Details, plain.Confirmed, plain.Consistency = v.Details, v.Confirmed, v.Consistency
				if !reflect.DeepEqual(v, plain) || len(v.Details) == 0 {
					t.Fatalf("%s, seed %d: want an example and no other change, got %v", defect, seed, v)
				}
				kind, holds := checkProof(r, decide, v)
				kinds[v.Check+" "+kind]++
				if !holds {
					t.Errorf("%s, seed %d: no proof from %s: %s: %s", defect, seed, kind, v.Check, v.Details[0])
				}
			}
		}
	}
	for _, kind := range []string{"list-append operations", "rw-register operations", "rw-register versions", "transaction-witness versions", "strict operations"} {
		if kinds[kind] == 0 {
			t.Errorf("no proof of the kind %q", kind)
		}
	}
}

// checkProof returns what an example claims to rest on, and reports whether that fails the check.
func checkProof(r toy.Run, decide graphCheck, v checker.Verdict) (kind string, holds bool) {
	part := listedOps(r.History, v.Details[0])
	o := graph.Options{Universe: r.Keys}
	_, printed, stored := strings.Cut(v.Details[0], "these stored versions:")
	switch {
	case strings.Contains(v.Details[0], "on the whole history"):
		return "nothing", v.Check == "strict"
	case stored:
		o.Versions = slices.DeleteFunc(slices.Clone(r.Versions), func(s checker.Version) bool {
			return !strings.Contains(printed, fmt.Sprintf(": %s @%s", s.Value, s.TS))
		})
		again := decide(withOptionalWrites(r.History, part), o).Verdict
		if v.Check == "transaction-witness" {
			again, _ = txn.Witness(part, txn.Options{Universe: r.Keys, Versions: o.Versions})
		}
		return "versions", again.Valid == checker.Violation
	case v.Check == "strict":
		o.AllRealTime = true
		holds = txn.Strict(part, txn.Options{Universe: r.Keys}).Valid == checker.Violation
	default:
		holds = decide(part, o).Verdict.Valid == checker.Violation
	}
	return "operations", holds && decide(withOptionalWrites(r.History, part), o).Verdict.Valid == checker.Violation
}

// serial returns a history of one acknowledged action each second.
func serial(actions ...history.Action) *history.History {
	h := &history.History{}
	for i, a := range actions {
		h.Ops = append(h.Ops, history.Op{ID: i, Client: "c", Call: int64(i) * 1e9, Return: int64(i)*1e9 + 1, Outcome: history.OK, Actions: []history.Action{a}})
	}
	return h
}

// The listed operations must give the same finding, not just any violation.
func TestProofsRepeatTheFinding(t *testing.T) {
	act := func(f history.F, arg, result history.Value) history.Action {
		return history.Action{F: f, Key: "x", Arg: arg, Result: result}
	}
	n, list, none := history.Int, history.List, history.Value{}
	for name, c := range map[string]struct {
		h     *history.History
		check func(*history.History) ([]checker.Verdict, error)
	}{
		"a key outlives its lease": {
			serial(act(history.Write, n(1), n(60_000)), act(history.Add, list(1, 7), none), act(history.Delete, n(1), none), act(history.Read, none, list(7))),
			func(h *history.History) ([]checker.Verdict, error) { return Leases(h, lease.Options{}) },
		},
		"a watcher skips an event": {
			serial(act(history.Write, n(7), n(1)), act(history.Write, n(8), n(2)), act(history.Read, n(0), history.Rows(history.Row{Key: "x", Value: list(2, 8)}))),
			func(h *history.History) ([]checker.Verdict, error) { return Watches(h, watch.Options{}) },
		},
		"an increment is lost": {
			serial(act(history.Increment, n(1), none), act(history.Increment, n(2), none), act(history.Read, none, n(0))),
			func(h *history.History) ([]checker.Verdict, error) { return Counter(h, checker.Options{}), nil },
		},
	} {
		verdicts, err := c.check(c.h)
		if err != nil || checker.Worst(verdicts...) != checker.Violation {
			t.Fatalf("%s: %v %v", name, verdicts, err)
		}
		for i, v := range verdicts {
			if v.Valid != checker.Violation {
				continue
			}
			finding, _, _ := strings.Cut(v.Details[0], "\n")
			if again, err := c.check(listedOps(c.h, v.Details[0])); err != nil || !strings.Contains(again[i].String(), finding) {
				t.Errorf("%s: the operations of\n%v give %v %v", name, v, again, err)
			}
		}
	}
}

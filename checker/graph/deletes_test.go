package graph_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/checker/verify"
	"simulacrum/internal/host/cputime"
	"simulacrum/internal/host/soak"
)

// The time for a history grows with its deletes, not with their square: here that
// would be most of a minute.
func TestManyDeletes(t *testing.T) {
	soak.Slow(t)
	const n = 200_000
	h := &history.History{Ops: make([]history.Op, n)}
	versions := make([]checker.Version, n)
	for i := range h.Ops {
		at := int64(i) * 10
		action, value := history.Action{F: history.Delete, Key: "k"}, history.NoKey()
		if i%2 == 0 {
			value = history.Int(int64(i))
			action = history.Action{F: history.Write, Key: "k", Arg: value}
		}
		op := history.Op{ID: i, Client: "c", Call: at, Return: at + 5, Outcome: history.OK, TS: history.Timestamp{Wall: at + 1}, Actions: []history.Action{action}}
		h.Ops[i], versions[i] = op, checker.Version{Key: "k", TS: op.TS, Value: value}
	}
	before := cputime.Used()
	r := graph.Registers(h, graph.Options{Versions: versions})
	if took := cputime.Used() - before; r.Verdict.Valid == checker.Violation || took > 5*time.Second {
		t.Errorf("%v after %v", r.Verdict, took)
	}
	t.Log(r.Verdict.Summary, cputime.Used()-before)
}

// applied is what a store holds that does what it says.
func applied(h *history.History) []checker.Version {
	out := []checker.Version{}
	for _, op := range h.Ops {
		for i, a := range op.Actions {
			if a.F == history.Delete {
				a.Arg = history.NoKey()
			}
			again := slices.ContainsFunc(op.Actions[i+1:], func(b history.Action) bool { return b.Key == a.Key && b.F.Writes() })
			if a.F.Writes() && !again && !op.TS.IsZero() {
				out = append(out, checker.Version{Key: a.Key, TS: op.TS, Value: a.Arg})
			}
		}
	}
	return out
}

// Who finds nothing where somebody deletes has seen what was there at its timestamp.
func TestReadsOfNothing(t *testing.T) {
	life := []string{"ok 0-5 a @10: w k 1", "ok 10-15 b @20: del k", "ok 20-25 c @30: w k 2"}
	for _, c := range []struct {
		name  string
		want  string // names, sorted, with spaces between; empty for none
		lines []string
	}{
		{"stale", "G-single-realtime", append(life, "ok 40-45 d @25: r k nothing")},
		{"concurrent", "", append(life, "ok 24-45 d @25: r k nothing")},
		{"asked for the past", "", append(life, "stale 40-45 d @25: r k nothing")},
		{"initial value", "G-single-realtime", append(life, "ok 8-45 d @5: r k nothing")},
		{"before the first write", "", append(life, "ok 4-45 d @5: r k nothing")},
		{"at the timestamp of the delete", "", append(life, "ok 12-14 d @20: r k nothing")},
		{"before it is written", "", []string{"ok 0-5 a @10: r k nothing, w k 1", "ok 6-9 b @20: del k", "ok 10-15 c @30: r k nothing, w k 2"}},
		{"before it is deleted", "", []string{"ok 0-5 a @10: r k nothing, del k", "ok 6-9 b @20: r k nothing"}},
		{"seen in part", "G-single", append(life, "ok 0-45 d @35: w j 1, w k 3", "ok 0-45 e @25: r k nothing, r j 1")},
		{"without a timestamp", "", append(life, "ok 40-45 d: r k nothing")},
		{"deleted again since, which is the same to it", "", append(life[:2:2], "ok 20-25 c @30: del k", "ok 40-45 d @25: r k nothing")},
		{"before it was there, and deleted by who knows whom", "G1c-realtime", []string{"ok 6-9 a @10: w k 1", "info 0-9 b: del k", "ok 0-5 c @25: r k nothing", "ok 10-11 d @19: w j 1"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := script(t, c.lines...)
			o := graph.Options{Versions: applied(h)}
			if h.Ops[1].Outcome == history.Info {
				o.Versions = append(o.Versions, checker.Version{Key: "k", TS: history.Timestamp{Wall: 20}, Value: history.NoKey()})
			}
			r := graph.Registers(h, o)
			if got := confirmed(t, h, &r, o); got != c.want {
				t.Errorf("got %q, want %q\n%s", got, c.want, r.Verdict)
			}
		})
	}
}

// confirmed lists the names of what was found, after its evidence was confirmed.
func confirmed(t *testing.T, h *history.History, r *graph.Result, o graph.Options) string {
	t.Helper()
	var names []string
	for _, a := range r.Anomalies {
		if !a.Warning {
			names = append(names, a.Name)
		}
	}
	if v := verify.Confirm(h, r, o); v.Valid != checker.OK {
		t.Error(v)
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), " ")
}

// Drawn histories in which keys come and go, most of them nearly right, with the store's
// versions: flagged exactly when no serial order explains them in which each who found
// nothing stands where its timestamp puts it.
func TestDrawnHistoriesWithDeletes(t *testing.T) {
	soak.Slow(t)
	collectRarely(t)
	r := rand.New(rand.NewPCG(7, 8))
	n, bad := 0, 0
	draws := soak.Size(3_000, 40_000)
	for range draws {
		h := drawDeletes(r)
		o := graph.Options{Versions: applied(h)}
		h = disturb(r, h)
		forgetAbsences(h)
		if !decidable(h, o.Versions) {
			continue
		}
		n++
		if compare(t, h, o, graph.Registers, true) {
			bad++
		}
	}
	t.Logf("%d histories, %d of them wrong", n, bad)
	if n < draws/4 || bad < n/10 || bad > n*9/10 {
		t.Errorf("%d of %d are wrong: the draw is one-sided", bad, n)
	}
}

// forgetAbsences: what transactions of unknown outcome found missing is the witness's to
// judge, who knows the moment.
func forgetAbsences(h *history.History) {
	for i := range h.Ops {
		for j := range h.Ops[i].Actions {
			if a := &h.Ops[i].Actions[j]; h.Ops[i].Outcome == history.Info && a.Result.IsAbsent() {
				h.Ops[i].Actions = slices.Clone(h.Ops[i].Actions)
				h.Ops[i].Actions[j].Result = history.Value{}
			}
		}
	}
}

// drawDeletes executes four transactions one after the other, most at timestamps of that
// order.
func drawDeletes(r *rand.Rand) *history.History {
	h := &history.History{}
	state := map[string]int64{}
	for i := range 4 {
		op := history.Op{ID: i, Outcome: history.OK, TS: history.Timestamp{Wall: int64(10 * (i + 1))}}
		for j := range 1 + r.IntN(3) {
			a := history.Action{F: history.Read, Key: string("xy"[r.IntN(2)]), Result: history.NoKey()}
			n := int64(10*i + j + 1)
			switch x := r.IntN(10); {
			case x < 3:
				a = history.Action{F: history.Write, Key: a.Key, Arg: history.Int(n)}
				state[a.Key] = n
			case x < 5:
				a = history.Action{F: history.Delete, Key: a.Key}
				state[a.Key] = gone
			case state[a.Key] != gone && r.IntN(8) > 0:
				a.Result = history.Int(state[a.Key])
			}
			op.Actions = append(op.Actions, a)
		}
		writes := slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.F.Writes() })
		if !writes && r.IntN(3) == 0 {
			op.TS.Wall = r.Int64N(50) + 1
		}
		h.Ops = append(h.Ops, op)
	}
	return h
}

// decidable: the store knows whose each delete is, by timestamp or by what came with it,
// and had nothing at each key that somebody found missing.
func decidable(h *history.History, versions []checker.Version) bool {
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK {
			op.TS = history.Timestamp{}
			if slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.F == history.Delete }) {
				return false
			}
			continue
		}
		wrote := map[string]bool{}
		for _, a := range op.Actions {
			wrote[a.Key] = wrote[a.Key] || a.F.Writes()
			if wrote[a.Key] || !a.Result.IsAbsent() {
				continue
			}
			own := slices.ContainsFunc(op.Actions, func(b history.Action) bool { return b.Key == a.Key && b.F.Writes() })
			there := history.NoKey()
			for _, v := range versions { // in order of time
				if c := v.TS.Compare(op.TS); v.Key == a.Key && (c < 0 || c == 0 && !own) {
					there = v.Value
				}
			}
			if !there.IsAbsent() {
				return false
			}
		}
	}
	return true
}

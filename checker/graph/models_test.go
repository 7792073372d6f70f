package graph_test

import (
	"flag"
	"math/rand/v2"
	"slices"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/checker/verify"
	"simulacrum/internal/host/soak"
)

var many = flag.Int("models", soak.Size(150, 300), "how many histories TestModels draws for each consistency model")

// adya decides by the definition: a history satisfies an isolation level if some set of the
// transactions of unknown outcome happened, and some order of the versions of each key was
// such that its dependency graph has no cycle of the forbidden kind.
type adya struct {
	h      *history.History
	o      graph.Options
	lists  bool
	in     []bool
	orders [keys][]int // of each key, its writers
}

func satisfies(h *history.History, o graph.Options, lists bool) bool {
	d := &adya{h: h, o: o, lists: lists, in: make([]bool, len(h.Ops))}
	return d.choose(0)
}

func (d *adya) choose(i int) bool {
	if i == len(d.h.Ops) {
		return !d.interleaved() && d.order(0)
	}
	outcome := d.h.Ops[i].Outcome
	for _, in := range []bool{false, true} {
		if in && outcome == history.Fail || !in && outcome == history.OK {
			continue
		}
		if d.in[i] = in; d.choose(i + 1) {
			return true
		}
	}
	return false
}

// interleaved reports whether reads of registers between a transaction's own writes show an order
// of writes that has a cycle (G0).
func (d *adya) interleaved() bool {
	var edge [16][16]bool
	for t, op := range d.h.Ops {
		for step, a := range op.Actions {
			n, read := a.Result.Int()
			for u := range d.h.Ops {
				if k := keyNumber(a.Key); read && u != t && d.in[t] && d.in[u] && slices.Contains(own(&d.h.Ops[u], k), n) {
					edge[t][u] = edge[t][u] || own(&history.Op{Actions: op.Actions[:step]}, k) != nil
					edge[u][t] = edge[u][t] || own(&history.Op{Actions: op.Actions[step:]}, k) != nil
				}
			}
		}
	}
	return cyclic(edge)
}

// order tries all orders of the writers of each key.
func (d *adya) order(k int) bool {
	if k == keys {
		return d.acyclic()
	}
	d.orders[k] = nil
	for i := range d.h.Ops {
		if d.in[i] && len(own(&d.h.Ops[i], k)) > 0 {
			d.orders[k] = append(d.orders[k], i)
		}
	}
	return permute(d.orders[k], 0, func() bool { return d.order(k + 1) })
}

func permute(xs []int, i int, each func() bool) bool {
	if i >= len(xs)-1 {
		kept := slices.Clone(xs)
		defer copy(xs, kept)
		return each()
	}
	for j := i; j < len(xs); j++ {
		xs[i], xs[j] = xs[j], xs[i]
		if permute(xs, i+1, each) {
			return true
		}
		xs[i], xs[j] = xs[j], xs[i]
	}
	return false
}

// own is what an operation wrote to a key.
func own(op *history.Op, k int) (all []int64) {
	for _, a := range op.Actions {
		if n, ok := a.Arg.Int(); ok && keyNumber(a.Key) == k {
			all = append(all, n)
		}
	}
	return all
}

// version is how many of a key's writers a value shows, -1 when none of the orders does.
func (d *adya) version(k int, v history.Value) int {
	var list []int64
	for i := 0; i <= len(d.orders[k]); i++ {
		if i > 0 {
			list = append(list, own(&d.h.Ops[d.orders[k][i-1]], k)...)
		}
		n, isInt := v.Int()
		switch {
		case d.lists && slices.Equal(list, v.List()):
			return i
		case !d.lists && (v.IsAbsent() && i == 0 || isInt && i > 0 && list[len(list)-1] == n):
			return i
		}
	}
	return -1
}

// outside lists what an operation read of others, as key and version; false when a read is
// impossible under the isolation.
func (d *adya) outside(i int) (out [][2]int, ok bool) {
	loose := d.o.Isolation >= graph.ReadCommitted
	for k := range keys {
		var all, since []int64 // what it wrote itself, and that since it last read
		known, last := false, history.Value{}
		for _, a := range d.h.Ops[i].Actions {
			n, writes := a.Arg.Int()
			switch {
			case keyNumber(a.Key) != k:
				continue
			case writes && d.lists:
				all, since = append(all, n), append(since, n)
				continue
			case writes:
				known, last = true, a.Arg
				continue
			}
			v := a.Result
			if known && (!d.lists && last.Equal(v) || d.lists && slices.Equal(append(slices.Clone(last.List()), since...), v.List())) {
				last, since = v, nil
				continue
			}
			if known && !loose {
				return nil, false
			}
			seen := v
			if l := v.List(); len(l) >= len(all) && slices.Equal(l[len(l)-len(all):], all) && d.lists {
				seen = history.List(l[:len(l)-len(all)]...)
			} else if d.lists && !loose {
				return nil, false
			}
			at := d.version(k, seen)
			if at < 0 || at > 0 && d.orders[k][at-1] == i {
				return nil, false
			}
			out = append(out, [2]int{k, at})
			known, last, since = true, v, nil
		}
	}
	return out, true
}

// acyclic builds the dependency graph. Each operation has a beginning and a commit; where
// snapshots do not matter both are one node.
func (d *adya) acyclic() bool {
	n := len(d.h.Ops)
	var edge [16][16]bool
	commit := func(i int) int {
		if d.o.Isolation == graph.SnapshotIsolation {
			return n + i
		}
		return i
	}
	for i := range d.h.Ops {
		if !d.in[i] {
			continue
		}
		if commit(i) != i {
			edge[i][commit(i)] = true
		}
		reads, ok := d.outside(i)
		if !ok {
			return false
		}
		for _, r := range reads {
			order := d.orders[r[0]]
			if r[1] > 0 {
				edge[commit(order[r[1]-1])][i] = true
			}
			for _, next := range order[r[1]:] {
				if next != i && d.o.Isolation < graph.ReadCommitted {
					edge[i][commit(next)] = true
				}
			}
		}
		for j := range d.h.Ops {
			if i != j && d.in[j] && d.precedes(&d.h.Ops[i], &d.h.Ops[j]) {
				edge[commit(i)][j] = true
			}
		}
	}
	for k := range keys {
		for i, first := range d.orders[k] {
			for _, then := range d.orders[k][i+1:] {
				edge[commit(first)][then] = true
			}
		}
	}
	return !cyclic(edge)
}

func cyclic(edge [16][16]bool) bool {
	for m := range edge {
		for i := range edge {
			for j := range edge {
				edge[i][j] = edge[i][j] || edge[i][m] && edge[m][j]
			}
		}
	}
	for i := range edge {
		if edge[i][i] {
			return true
		}
	}
	return false
}

func (d *adya) precedes(x, y *history.Op) bool {
	if x.End() >= y.Call || y.Stale {
		return false
	}
	return d.o.AllRealTime && !d.o.NoRealTime || !d.o.NoSessions && !x.Stale && x.Client == y.Client && x.Gateway == y.Gateway
}

// Under each consistency model that is decided exactly, drawn histories of lists and of
// registers get the verdict of an exhaustive search. go test -run TestModels -models 10000
// tries that many of each.
func TestModels(t *testing.T) {
	soak.Slow(t)
	collectRarely(t)
	none := graph.Options{NoRealTime: true, NoSessions: true}
	sessions, all := graph.Options{NoRealTime: true}, graph.Options{AllRealTime: true}
	for _, c := range []struct {
		name string
		o    graph.Options
		at   graph.Isolation
	}{
		{"read-committed", none, graph.ReadCommitted}, {"strong-session-read-committed", sessions, graph.ReadCommitted}, {"strong-read-committed", all, graph.ReadCommitted},
		{"snapshot-isolation", none, graph.SnapshotIsolation}, {"strong-session-snapshot-isolation", sessions, graph.SnapshotIsolation}, {"strong-snapshot-isolation", all, graph.SnapshotIsolation},
		{"serializable", none, graph.Serializable}, {"strong-session-serializable", sessions, graph.Serializable}, {"strict-serializable", all, graph.Serializable},
		{"no-stale-reads", graph.Options{}, graph.Serializable},
	} {
		for _, writes := range []history.F{history.Append, history.Write} {
			t.Run(c.name+"/"+writes.String(), func(t *testing.T) {
				c.o.Isolation = c.at
				compareModel(t, c.o, writes)
			})
		}
	}
}

func compareModel(t *testing.T, o graph.Options, writes history.F) {
	lists := writes == history.Append
	check := graph.Registers
	if lists {
		check = graph.ListAppend
	}
	r := rand.New(rand.NewPCG(11, uint64(o.Isolation)))
	shapes := shapesOf(3, writes, "x", "y")
	wrong, unknown := 0, 0
	for range *many {
		h := disturb(r, drawSerial(r, shapes, writes))
		want := false
		if o.NoRealTime || o.AllRealTime {
			want = satisfies(h, o, lists)
		} else {
			want = serializable(h, o)
		}
		if !want {
			wrong++
		}
		result := check(h, o)
		switch got := result.Verdict.Valid; {
		case got == checker.Unknown:
			unknown++
		case want != (got != checker.Violation):
			t.Fatalf("exhaustive search says %v, the verdict is %s\n%s", want, result.Verdict, print(h))
		}
		if v := verify.Confirm(h, &result, o); v.Valid != checker.OK {
			t.Fatalf("%s\n%s\n%s", v, result.Verdict, print(h))
		}
	}
	t.Logf("%d histories, %d of them wrong, %d unknown", *many, wrong, unknown)
	if wrong < *many/20 || wrong > *many*19/20 || unknown > *many/10 {
		t.Errorf("one-sided or undecided")
	}
}

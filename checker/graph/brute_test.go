package graph_test

import (
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/checker/verify"
	"simulacrum/internal/host/soak"
)

// brute decides by trying: is there a subset of the transactions of unknown outcome
// and an order of it with all acknowledged ones that explains every read and keeps
// sessions and keyed real time? It follows the definition word for word.
type brute struct {
	h            *history.History
	o            graph.Options
	acknowledged set
	before       []set // of each transaction, those that it comes before
	// versions, when set, is the order in which the store holds each key's values, and at
	// is when. A delete is the value gone.
	versions *[keys][]int64
	at       [keys][]history.Timestamp
	deleted  [keys]bool
	// version is at which version of each key a placed operation stands.
	version [8][keys]int
}

const gone = 0

// set holds transactions by their places in the history, one bit for each.
type set uint8

func (s set) has(i int) bool { return s>>i&1 == 1 }

// keys is how many keys these histories have: x and y, by number 0 and 1.
const keys = 2

func keyNumber(key string) int { return int(key[0] - 'x') }

// state is what one key holds at some point of an order: the list of all that was
// written, of which a register is the last element, and how many of its versions.
type state struct {
	written  []int64
	versions int
}

func serializable(h *history.History, o graph.Options) bool {
	b := &brute{h: h, o: o, before: make([]set, len(h.Ops))}
	if o.Versions != nil {
		b.versions = &[keys][]int64{}
	}
	for _, v := range o.Versions {
		n, _ := v.Value.Int()
		k := keyNumber(v.Key)
		b.versions[k], b.at[k] = append(b.versions[k], n), append(b.at[k], v.TS)
	}
	for i := range h.Ops {
		if h.Ops[i].Outcome == history.OK {
			b.acknowledged |= 1 << i
		}
		for _, a := range h.Ops[i].Actions {
			k := keyNumber(a.Key)
			b.deleted[k] = b.deleted[k] || a.F == history.Delete
		}
		for j := range h.Ops {
			if i != j && b.precedes(&h.Ops[i], &h.Ops[j]) {
				b.before[i] |= 1 << j
			}
		}
	}
	return b.extend(0, [keys]state{})
}

func (b *brute) precedes(x, y *history.Op) bool {
	if x.Outcome != history.OK || y.Outcome == history.Fail || x.Return >= y.Call || y.Stale {
		return false
	}
	if !x.Stale && x.Client == y.Client && x.Gateway == y.Gateway && !b.o.NoSessions {
		return true
	}
	if b.o.NoRealTime {
		return false
	}
	if b.o.AllRealTime {
		return true
	}
	for _, s := range x.Actions {
		for _, t := range y.Actions {
			tWrites := false
			for _, u := range y.Actions {
				tWrites = tWrites || u.Key == t.Key && u.F.Writes()
			}
			if s.Key != t.Key || !s.F.Writes() && !tWrites || y.Outcome == history.Info && !t.F.Writes() && t.Result.IsNone() || b.o.SkewExceeded && !tWrites {
				continue
			}
			return true
		}
	}
	return false
}

// misses: an operation that is placed, and began after another was answered, touched a key
// at an older version than that other saw.
func (b *brute) misses(placed set, now *[keys]state, op *history.Op) bool {
	if op.Outcome != history.OK || b.o.NoRealTime || b.o.AllRealTime || b.o.SkewExceeded {
		return false
	}
	for _, a := range op.Actions {
		k := keyNumber(a.Key)
		for j := range b.h.Ops {
			x := &b.h.Ops[j]
			if !placed.has(j) || x.Stale || op.Return >= x.Call || b.version[j][k] < 0 {
				continue
			}
			if a.F == history.Read && !a.Result.IsNone() && b.version[j][k] < len(now[k].written) {
				return true
			}
		}
	}
	return false
}

// touched notes at which version of each key an operation stands, -1 where it does not
// touch it.
func touched(op *history.Op, next *[keys]state) (at [keys]int) {
	at = [keys]int{-1, -1}
	for _, a := range op.Actions {
		if a.F.Writes() || !a.Result.IsNone() || op.Outcome == history.OK {
			at[keyNumber(a.Key)] = len(next[keyNumber(a.Key)].written)
		}
	}
	return at
}

// extend tries every next transaction after those that are placed.
func (b *brute) extend(placed set, now [keys]state) bool {
	if b.acknowledged&^placed == 0 && b.complete(&now) {
		return true
	}
	for i := range b.h.Ops {
		if placed.has(i) || b.h.Ops[i].Outcome == history.Fail || b.before[i]&placed != 0 {
			continue
		}
		next, fits := b.apply(&b.h.Ops[i], now)
		if !fits || b.misses(placed, &now, &b.h.Ops[i]) {
			continue
		}
		b.version[i] = touched(&b.h.Ops[i], &next)
		if b.extend(placed|1<<i, next) {
			return true
		}
	}
	return false
}

// complete tells whether all versions of the store were written. What is left must
// come from transactions of unknown outcome.
func (b *brute) complete(now *[keys]state) bool {
	for k := range now {
		if b.versions != nil && now[k].versions != len(b.versions[k]) {
			return false
		}
	}
	return true
}

func (b *brute) apply(op *history.Op, now [keys]state) (next [keys]state, fits bool) {
	var wrote [keys]bool
	for _, a := range op.Actions {
		k := keyNumber(a.Key)
		list := now[k].written
		switch a.F {
		case history.Append, history.Write, history.Delete:
			n, _ := a.Arg.Int() // gone for a delete
			// Another order may go on from the same list: it must not share what is added.
			now[k].written = append(list[:len(list):len(list)], n)
			wrote[k] = true
		case history.Read:
			if !a.Result.IsNone() && !finds(list, a.Result) {
				return now, false
			}
			if op.Outcome == history.OK && a.Result.IsAbsent() && b.deleted[k] && !wrote[k] && !b.sees(op, k, now[k].versions) {
				return now, false
			}
		}
	}
	if b.versions == nil {
		return now, true
	}
	for k := range now {
		if !wrote[k] {
			continue
		}
		at, last := now[k].versions, now[k].written[len(now[k].written)-1]
		if at >= len(b.versions[k]) || b.versions[k][at] != last || last == gone && b.at[k][at] != op.TS {
			return now, false
		}
		now[k].versions++
	}
	return now, true
}

// sees tells whether an operation that found nothing can have come after so many versions:
// between these and those up to its timestamp the key was never there.
func (b *brute) sees(op *history.Op, k, versions int) bool {
	seen := 0
	for _, at := range b.at[k] {
		c := at.Compare(op.TS)
		own := slices.ContainsFunc(op.Actions, func(a history.Action) bool { return keyNumber(a.Key) == k && a.F.Writes() })
		if c < 0 || c == 0 && !own {
			seen++
		}
	}
	for _, n := range b.versions[k][min(seen, versions):max(seen, versions)] {
		if n != gone {
			return false
		}
	}
	return seen == 0 || b.versions[k][seen-1] == gone
}

// finds tells whether a read of what was written gives this result: the last of it,
// nothing, or all.
func finds(written []int64, result history.Value) bool {
	if n, ok := result.Int(); ok {
		return len(written) > 0 && written[len(written)-1] == n
	}
	if result.IsAbsent() {
		return len(written) == 0 || written[len(written)-1] == gone
	}
	return slices.Equal(result.List(), written)
}

// compare judges one history by both means. Where the inference is complete they
// must agree; else only what is flagged must be wrong. All evidence is verified.
func compare(t *testing.T, h *history.History, o graph.Options, check func(*history.History, graph.Options) graph.Result, complete bool) bool {
	t.Helper()
	r := check(h, o)
	want := serializable(h, o)
	flagged := r.Verdict.Valid == checker.Violation
	if flagged == want && (flagged || complete) {
		t.Fatalf("brute force says serializable=%v, the graph says %s\n%s", want, r.Verdict, print(h))
	}
	if r.Verdict.Valid == checker.Unknown {
		t.Fatalf("undecided: %s\n%s", r.Verdict, print(h))
	}
	if r.Order != nil {
		if err := verify.Order(h, r.Order, o); err != nil {
			t.Fatalf("the certificate %v is wrong: %v\n%s", r.Order, err, print(h))
		}
	} else if r.Verdict.Valid == checker.OK && complete {
		t.Fatalf("no certificate\n%s", print(h))
	}
	for _, a := range r.Anomalies {
		if a.Cycle == nil {
			continue
		}
		if err := verify.Anomaly(h, &a, o); err != nil {
			t.Fatalf("cycle not confirmed: %v\n%s\n%s", err, a.Text, print(h))
		}
	}
	return flagged
}

func print(h *history.History) string {
	var b strings.Builder
	for i := range h.Ops {
		b.WriteString(h.Ops[i].String() + "\n")
	}
	return b.String()
}

// collectRarely is for tests of very many small histories, of which nothing stays:
// the collector would begin anew after every few hundred of them, to find a heap as
// small as before.
func collectRarely(t *testing.T) {
	old := debug.SetGCPercent(1000)
	t.Cleanup(func() { debug.SetGCPercent(old) })
}

func exhaustive(t *testing.T, writes history.F, check func(*history.History, graph.Options) graph.Result, complete bool) {
	collectRarely(t)
	r := rand.New(rand.NewPCG(1, 2))
	n, bad := 0, 0
	judge := func(h *history.History) {
		for _, x := range []*history.History{h, disturb(r, h)} {
			o := graph.Options{SkewExceeded: r.IntN(8) == 0}
			n++
			if compare(t, x, o, check, complete) {
				bad++
			}
		}
	}
	all := shapesOf(2, writes, "x", "y")
	for i := range all {
		for j := i; j < len(all); j++ {
			histories([][]history.Action{all[i], all[j]}, judge)
			for k := j; k < len(all); k++ {
				if soak.Sampled(i+j+k, 23) {
					histories([][]history.Action{all[i], all[j], all[k]}, judge)
				}
			}
		}
	}
	t.Logf("%d histories, %d of them wrong", n, bad)
}

// Every history of up to three transactions of up to two actions over two lists,
// each also once with drawn outcomes, times and sessions: flagged exactly when no
// serial order explains it.
func TestEveryListHistory(t *testing.T) {
	soak.Slow(t)
	exhaustive(t, history.Append, graph.ListAppend, true)
}

// Every history of registers of that size, whose order of writes is searched for.
func TestEveryRegisterHistory(t *testing.T) {
	exhaustive(t, history.Write, graph.Registers, true)
}

// With the stored versions given, registers are decided completely as well:
// whatever order of the versions is claimed, right or wrong or with one missing.
func TestEveryRegisterHistoryWithVersions(t *testing.T) {
	soak.Slow(t)
	collectRarely(t)
	r := rand.New(rand.NewPCG(3, 4))
	n, bad := 0, 0
	judge := func(h *history.History) {
		for _, x := range []*history.History{h, disturb(r, h)} {
			for range 2 {
				n++
				if compare(t, x, graph.Options{Versions: drawVersions(r, x)}, graph.Registers, true) {
					bad++
				}
			}
		}
	}
	all := shapesOf(2, history.Write, "x", "y")
	for i := range all {
		for j := i; j < len(all); j++ {
			for k := j; k < len(all); k++ {
				if soak.Sampled(i+j+k, 7) {
					histories([][]history.Action{all[i], all[j], all[k]}, judge)
				}
			}
		}
	}
	t.Logf("%d histories, %d of them wrong", n, bad)
}

// Drawn histories of four transactions of up to three actions, most of them nearly
// right: the results of a serial execution with a read or two replaced.
func TestDrawnHistoriesOfFour(t *testing.T) {
	soak.Slow(t)
	collectRarely(t)
	n := soak.Size(1_000, 10_000)
	for _, c := range []struct {
		writes   history.F
		check    func(*history.History, graph.Options) graph.Result
		complete bool
	}{{history.Append, graph.ListAppend, true}, {history.Write, graph.Registers, true}} {
		r := rand.New(rand.NewPCG(5, 6))
		shapes := shapesOf(3, c.writes, "x", "y")
		bad := 0
		for range n {
			h := drawSerial(r, shapes, c.writes)
			h = disturb(r, h)
			if compare(t, h, graph.Options{SkewExceeded: r.IntN(5) == 0, NoSessions: r.IntN(5) == 0, CausalReverse: r.IntN(5) == 0}, c.check, c.complete) {
				bad++
			}
		}
		t.Logf("%d histories of %v, %d of them wrong", n, c.writes, bad)
		if bad < n/10 || bad > n*9/10 {
			t.Errorf("%d of %d are wrong: the draw is one-sided", bad, n)
		}
	}
}

// Every outcome, interval and division into sessions of the smallest histories:
// two transactions of up to two actions, three of one. What differs in nothing but
// the name of a client, or not at all, is judged once. A quick test samples the actions.
func TestEveryOutcomeAndTime(t *testing.T) {
	soak.Slow(t)
	collectRarely(t)
	spans := [][2]int64{{0, 9}, {0, 3}, {4, 6}, {7, 9}}
	n, bad := 0, 0
	vary := func(h *history.History, spans [][2]int64) {
		k := len(h.Ops)
		choices := 5 * len(spans)
		total := 1
		for range k {
			total *= choices
		}
		for code := range total {
			x := &history.History{Ops: append([]history.Op{}, h.Ops...)}
			rest, legal, shared := code, true, 0
			for i := range x.Ops {
				op := &x.Ops[i]
				c := rest % choices
				rest /= choices
				op.Call, op.Return = spans[c/5][0], spans[c/5][1]
				writes := false
				for _, a := range op.Actions {
					writes = writes || a.F.Writes()
				}
				switch c % 5 {
				case 1:
					op.Outcome, op.Return = history.Info, history.Never
					// Without an answer, two spans that begin together are one.
					legal = legal && (c/5 == 0 || spans[c/5-1][0] != op.Call)
				case 2:
					op.Outcome = history.Fail
				case 3:
					op.Stale = true
					legal = legal && !writes
				case 4:
					op.Client = "c"
					shared++
				}
			}
			// Who alone is called c is a client of his own, as he was by his own name.
			if legal && shared != 1 {
				n++
				if compare(t, x, graph.Options{}, graph.ListAppend, true) {
					bad++
				}
			}
		}
	}
	two, one := shapesOf(2, history.Append, "x", "y"), shapesOf(1, history.Append, "x", "y")
	for i := range two {
		for j := i; j < len(two); j++ {
			if soak.Sampled(i+j, 3) {
				histories([][]history.Action{two[i], two[j]}, func(h *history.History) { vary(h, spans[1:3]) })
			}
		}
	}
	for i := range one {
		for j := i; j < len(one); j++ {
			for k := j; k < len(one); k++ {
				if soak.Sampled(i+j+k, 5) {
					histories([][]history.Action{one[i], one[j], one[k]}, func(h *history.History) { vary(h, spans) })
				}
			}
		}
	}
	t.Logf("%d histories, %d of them wrong", n, bad)
}

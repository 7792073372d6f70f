package checker

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"
	"pgregory.net/rapid"

	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
)

var searchedModels = []string{"register", "cas", "etcd", "mutex", "queue", "multi", "kv", "increment"}

// simulated describes a history of clients of one linearizable object.
type simulated struct {
	Model        string
	Seed         uint64
	Ops, Clients int
	Values       int // 0 for unique values
	Lost         int // responses, of 1,000
}

func (s simulated) request(r *rand.Rand, id int, state history.Value) []history.Action {
	value := func() history.Value {
		if s.Values == 0 {
			return history.Int(int64(id))
		}
		return history.Int(r.Int64N(int64(s.Values)))
	}
	read, write := history.Action{F: history.Read, Key: "x"}, history.Action{F: history.Write, Key: "x", Arg: value()}
	choices := []history.Action{read, write}
	switch s.Model {
	case "cas", "etcd":
		if s.Values > 0 {
			state = value()
		}
		choices = append(choices, history.Action{F: history.CAS, Key: "x", Expect: state, Arg: value()})
	case "mutex":
		free, held := history.NoKey(), history.Int(1)
		choices = []history.Action{{F: history.CAS, Key: "x", Expect: free, Arg: held}, {F: history.CAS, Key: "x", Expect: held, Arg: free}}
	case "queue":
		choices = []history.Action{{F: history.Append, Key: "x", Arg: value()}, {F: history.Dequeue, Key: "x"}}
	case "kv":
		choices[1].Arg = history.List(elements(value())...)
		choices = append(choices, read, history.Action{F: history.Append, Key: "x", Arg: value()}, history.Action{F: history.Append, Key: "x", Arg: value()})
	case "increment":
		choices = append(choices, history.Action{F: history.Increment, Key: "x", Arg: history.Int(1)}, history.Action{F: history.Delete, Key: "x"})
	case "multi":
		actions := []history.Action{choices[r.IntN(2)], choices[r.IntN(2)]}
		for i := range actions {
			actions[i].Key = []string{"x", "y", "z"}[r.IntN(3)]
		}
		return actions
	}
	return []history.Action{choices[r.IntN(len(choices))]}
}

func (s simulated) execute(op *history.Op, state map[string]history.Value) {
	op.Outcome = history.OK
	for i := range op.Actions {
		a := &op.Actions[i]
		switch v := state[a.Key]; {
		case a.F == history.Read:
			a.Result = v
		case a.F == history.CAS && !v.Equal(a.Expect):
			op.Outcome = history.Fail
			if s.Model == "etcd" {
				op.Err = history.ConditionFailed
			}
		case a.F == history.Append:
			state[a.Key] = history.List(slices.Concat(v.List(), elements(a.Arg))...)
		case a.F == history.Dequeue && len(v.List()) == 0:
			a.Result = history.NoKey()
		case a.F == history.Dequeue:
			a.Result, state[a.Key] = history.Int(v.List()[0]), history.List(v.List()[1:]...)
		case a.F == history.Increment:
			n, _ := v.Int()
			a.Result, state[a.Key] = history.Int(n+1), history.Int(n+1)
		case a.F == history.Delete:
			state[a.Key] = history.NoKey()
		default:
			state[a.Key] = a.Arg
		}
	}
}

// history returns a history that is linearizable by construction.
func (s simulated) history() *history.History {
	r := rand.New(rand.NewPCG(s.Seed, 1))
	h := &history.History{Ops: make([]history.Op, 0, s.Ops)}
	state := map[string]history.Value{"x": history.NoKey(), "y": history.NoKey(), "z": history.NoKey()}
	pending := make([]*history.Op, s.Clients)
	for now, done := int64(0), 0; done < s.Ops; now += 1000 * min(r.Int64N(8), 1) {
		client := r.IntN(s.Clients)
		switch op, id := pending[client], len(h.Ops); {
		case op == nil && id < s.Ops:
			h.Ops = append(h.Ops, history.Op{ID: id, Client: strconv.Itoa(client), Call: now, Actions: s.request(r, id, state["x"])})
			pending[client] = &h.Ops[id]
		case op == nil:
		case op.Outcome == history.Info:
			s.execute(op, state)
		default:
			op.Return, pending[client] = now, nil
			done++
			if r.IntN(1000) < s.Lost {
				op.Outcome, op.Err = history.Info, ""
				for i := range op.Actions {
					op.Actions[i].Result = history.Value{}
				}
			}
		}
	}
	return h
}

// corrupt changes the first result at or after an operation to one from at least distance
// operations earlier, or lets a failed compare-and-set succeed.
func corrupt(h *history.History, from, distance int) {
	for i := from; i < len(h.Ops); i++ {
		a := &h.Ops[i].Actions[0]
		if h.Ops[i].Outcome == history.Fail {
			h.Ops[i].Outcome, h.Ops[i].Err = history.OK, ""
			return
		}
		for j := i - distance; j >= 0 && !a.Result.IsNone(); j-- {
			if b := h.Ops[j].Actions[0]; b.F == a.F && b.Key == a.Key && !b.Result.IsNone() && !b.Result.Equal(a.Result) {
				a.Result = b.Result
				return
			}
		}
	}
}

func (s simulated) keys(h *history.History) []*searchKey {
	if s.Model == "multi" {
		return groupKeys(h, &Options{})
	}
	return searchKeys(h, &Options{})
}

func (s simulated) check(h *history.History) Verdict {
	v, _ := searchAll(s.keys(h), &Options{MaxOps: math.MaxInt, MaxConcurrency: math.MaxInt, MaxSteps: 5_000_000})
	return v
}

func drawSimulated(t *rapid.T, model string) (simulated, *history.History) {
	seed := rapid.Uint64().Draw(t, "seed")
	r := rand.New(rand.NewPCG(seed, 2))
	s := simulated{Model: model, Seed: seed, Ops: rapid.SampledFrom([]int{7, 14, 24, 70}).Draw(t, "ops"), Clients: 1 + r.IntN(5), Values: r.IntN(2) * (2 + r.IntN(3))}
	if model == "queue" {
		s.Ops = min(s.Ops, 24) // Porcupine rarely decides longer ones
	}
	s.Lost = r.IntN(3) * 1500 / s.Ops
	h := s.history()
	for range r.IntN(4) {
		corrupt(h, r.IntN(s.Ops), 1+r.IntN(6))
	}
	if r.IntN(3) == 0 {
		a, b := &h.Ops[r.IntN(s.Ops)], &h.Ops[r.IntN(s.Ops)]
		a.Call, a.Return, b.Call, b.Return = b.Call, b.Return, a.Call, a.Return
	}
	return s, h
}

// byPorcupine decides k with Porcupine alone.
func byPorcupine(k *searchKey) Valid {
	const budget = 20_000
	steps := 0
	if porcupine.CheckOperations(k.model(&steps, budget), k.ops) {
		return OK
	}
	if steps > budget {
		return Unknown
	}
	return Violation
}

func TestMethodsAgree(t *testing.T) {
	soak.Slow(t)
	soak.QuickChecks(t, 50)
	for _, model := range searchedModels {
		t.Run(model, rapid.MakeCheck(func(t *rapid.T) {
			s, h := drawSimulated(t, model)
			for _, k := range s.keys(h) {
				want := byPorcupine(k)
				if want == Unknown {
					continue
				}
				if s.Ops < 8 && !slices.Contains([]string{"queue", "multi", "kv"}, model) && bruteForce(h, false) != (want == OK) {
					t.Fatalf("brute force disagrees with %s\n%s", want, describeOps(h))
				}
				for _, k := range []*searchKey{k, k.reduced()} {
					if got := k.follow(unlimitedSteps).valid; got != want {
						t.Fatalf("frontier search: %s, want %s\n%s", got, want, describeOps(h))
					}
					if wrong, decided := k.decideByValues(); decided && (wrong == nil) != (want == OK) {
						t.Fatalf("by values: %+v, want %s\n%s", wrong, want, describeOps(h))
					}
				}
				f := newFollower(k, 100_000)
				for at := f.rewind(0); want == OK && at.position < len(f.events) && f.advance(&at, maxWidth); {
					if at.position%9 == 0 && f.refutes(f.withUnknownPast(at), min(at.position+20, len(f.events)-1), maxWidth) {
						t.Fatalf("a valid history is refuted from event %d\n%s", at.position, describeOps(h))
					}
				}
			}
		}))
	}
}

var listedOp = regexp.MustCompile(`\n  op (\d+)`)

// The listed operations are invalid alone, and stay so when any others are put back. Hence they
// are not invalid merely because a write was left out.
func TestCounterexamplesAreProofs(t *testing.T) {
	soak.Slow(t)
	soak.QuickChecks(t, 30)
	for _, model := range searchedModels {
		t.Run(model, rapid.MakeCheck(func(t *rapid.T) {
			s, h := drawSimulated(t, model)
			direct := rapid.Bool().Draw(t, "by values")
			r := rand.New(rand.NewPCG(s.Seed, 3))
			for _, k := range s.keys(h) {
				if byPorcupine(k) != Violation {
					continue
				}
				if c, _ := k.reduced().decideByValues(); c != nil && direct {
					k.refutation = func() *counterexample { return c }
				}
				result := k.search(&Options{})
				var printed []int
				for _, m := range listedOp.FindAllStringSubmatch(result.Why, -1) {
					id, _ := strconv.Atoi(m[1])
					printed = append(printed, id)
				}
				if len(printed) == 0 || !slices.Equal(printed, result.Witness) {
					t.Fatalf("the operations %v are not those of the text: %s", result.Witness, result.Why)
				}
				for share := range 8 {
					part := &searchKey{inits: k.inits, ops: slices.DeleteFunc(slices.Clone(k.ops), func(o porcupine.Operation) bool {
						return !slices.Contains(printed, inputOf(o).op.ID) && (!inputOf(o).changesState() || r.IntN(7) >= share)
					})}
					if byPorcupine(part) == OK {
						t.Fatalf("valid with %d/7 of the other writes: %s\n%s", share, result.Why, describeOps(h))
					}
				}
			}
		}))
	}
}

func TestCounterexampleListsTheWriteThatWasRead(t *testing.T) {
	h := &history.History{}
	for i := range int64(21) {
		a := history.Action{F: history.Write, Key: "x", Arg: history.Int(i)}
		if i == 20 {
			a = history.Action{F: history.Read, Key: "x", Result: history.Int(3)}
		}
		h.Ops = append(h.Ops, history.Op{ID: int(i), Call: 2 * i, Return: 2*i + 1, Outcome: history.OK, Actions: []history.Action{a}})
	}
	if v, _ := Porcupine(h, Options{}); !slices.Equal(v.Ops, []int{20, 3, 19}) {
		t.Errorf("got the operations %v: %v", v.Ops, v)
	}
}

// corruptLate returns the verdict on h after the fewest corruptions near its end that change it.
func (s simulated) corruptLate(h *history.History) (v Verdict) {
	for n := 1; n <= 256 && (n == 1 || v.Valid == OK); n *= 16 {
		for i := range n {
			corrupt(h, s.Ops-900+3*i, 100)
		}
		v = s.check(h)
	}
	return v
}

func TestLongHistories(t *testing.T) {
	soak.Slow(t)
	for _, model := range searchedModels {
		s := simulated{Model: model, Seed: 1, Ops: 5200, Clients: 6, Values: 5, Lost: 1}
		if model == "queue" || model == "kv" {
			s.Values = 0
		}
		h := s.history()
		if v := s.check(h); v.Valid != OK {
			t.Errorf("%s: %v", model, v)
		}
		s.Lost = 0
		if v := s.corruptLate(s.history()); v.Valid != Violation || len(v.Ops) > 40 {
			t.Errorf("%s, corrupted: %d operations: %.500v", model, len(v.Ops), v)
		}
	}
}

// Each order of twelve concurrent enqueues behind a long queue is another large state.
func TestSearchIsBoundedByMemory(t *testing.T) {
	soak.Slow(t)
	h := &history.History{}
	for i := range 12 {
		h.Ops = append(h.Ops, history.Op{ID: i, Return: 1, Outcome: history.OK, Actions: []history.Action{{F: history.Append, Key: "x", Arg: history.Int(int64(i))}}})
	}
	h.Ops = append(h.Ops, history.Op{ID: 12, Call: 2, Return: 3, Outcome: history.OK, Actions: []history.Action{{F: history.Dequeue, Key: "x", Result: history.NoKey()}}})
	initial := history.List(make([]int64, 2000)...)
	defer func(was int) { maxSearchBytes = was }(maxSearchBytes)
	maxSearchBytes = 2 << 20
	v, _ := Porcupine(h, Options{MaxSteps: math.MaxInt, Initial: func(string) history.Value { return initial }})
	if v.Valid != Unknown || !strings.Contains(v.String(), "more than 2 MB; use fewer clients") {
		t.Error(v)
	}
}

// BenchmarkLongHistories reports which histories of 100,000 operations are decided, and the cost.
func BenchmarkLongHistories(b *testing.B) {
	for _, model := range searchedModels {
		for _, c := range [][3]int{{10, 5, 1}, {10, 5, 20}, {30, 5, 1}, {10, 0, 10}, {30, 0, 1}} {
			s := simulated{Model: model, Seed: 1, Ops: 100_000, Clients: c[0], Values: c[1], Lost: c[2]}
			b.Run(fmt.Sprintf("%s/clients=%d,values=%d,lost=%d", model, c[0], c[1], c[2]), func(b *testing.B) {
				h := s.history()
				for b.Loop() {
					v := s.check(h)
					if v.Valid == Violation {
						b.Fatal(v)
					}
					b.ReportMetric(float64(v.Count("steps")), "steps")
					b.ReportMetric(float64(v.Count("unknown")), "unknown")
				}
			})
		}
	}
}

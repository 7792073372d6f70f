package crash

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/simtest/internal/crashwire"
)

// verb is the type of an operation of the built-in workloads.
type verb string

const (
	write   verb = "write"
	remove  verb = "remove"
	pop     verb = "pop"
	compact verb = "compact"
	reopen  verb = "reopen"
	idle    verb = "idle"
)

// operation is an entry of the journal. Its value is the name of one.
type operation struct {
	verb       verb
	key, value string
}

func (o operation) String() string {
	return strings.Join(strings.Fields(string(o.verb)+" "+o.key+" "+o.value), " ")
}

func parseOperation(text string) (o operation) {
	for i, field := range strings.Fields(text) {
		switch {
		case i == 0:
			o.verb = verb(field)
		case strings.HasPrefix(field, keyPrefix):
			o.key = field
		default:
			o.value = field
		}
	}
	return o
}

// model tracks what a store may hold. An operation that has begun and is not acknowledged may take
// effect at any later time, or never.
type model interface {
	begin(operation)
	// acknowledge returns an error if the operation's result is impossible.
	acknowledge(operation) error
}

// store is an open store of any kind.
type store struct {
	write  func(r *rand.Rand, value string) error
	verify func() error
	// These may be nil.
	remove         func(r *rand.Rand) error
	compact, close func() error

	rewrites bool // remove or compact may rewrite files
}

// workload runs one process of a built-in workload.
type workload struct {
	*Process
	options Options
	model   model
	open    func(*workload) (store, error)
	store   store
	failure error // the first of an operation
}

const (
	// stepsAfterError is how long a workload continues after an operation has failed.
	stepsAfterError = 3
	// idleTime lets background goroutines run, which often wake once a second.
	idleTime = 1100 * time.Millisecond
)

// checkWorkload runs a crash test with a built-in workload.
func checkWorkload[M model](t testing.TB, o Options, newModel func(*Process) M, open func(*workload, M) (store, error)) {
	t.Helper()
	o.Operations = cmp.Or(o.Operations, defaultOperations)
	o.MaxValueSize = cmp.Or(o.MaxValueSize, defaultValueSize)
	check(t, o, func(p *Process) error {
		m := newModel(p)
		w := &workload{Process: p, options: o, model: m, open: func(w *workload) (store, error) { return open(w, m) }}
		return w.play()
	})
}

func (w *workload) play() error {
	if err := w.openStore(); err != nil {
		return err
	}
	if w.request.Role == crashwire.Work {
		w.work()
		return cmp.Or(w.failure, w.closeStore())
	}
	for _, e := range w.request.Journal {
		if op := parseOperation(e.Text); e.Kind == crashwire.Begin {
			w.model.begin(op)
		} else if err := w.model.acknowledge(op); err != nil {
			return fmt.Errorf("before the crash: %w", err)
		}
	}
	if err := w.store.verify(); err != nil {
		return err
	}
	if w.request.Role == crashwire.Recover {
		w.emit(crashwire.Recovered, "")
		if err := w.workAfterRecovery(); err != nil {
			return err
		}
	}
	return w.closeStore()
}

func (w *workload) openStore() error {
	opened, err := w.open(w)
	if err != nil {
		return fmt.Errorf("open: %w", err)
	}
	w.store = opened
	return nil
}

func (w *workload) closeStore() error {
	closeStore := w.store.close
	w.store = store{}
	if closeStore == nil {
		return nil
	}
	if err := closeStore(); err != nil {
		return fmt.Errorf("close: %w", err)
	}
	return nil
}

// rand returns the random numbers of a step. They do not depend on other steps, which the host removes
// to reduce a failure.
func (w *workload) rand(step int) *rand.Rand {
	return rand.New(rand.NewPCG(w.request.Seed, uint64(w.Round)<<32|uint64(step)))
}

// verbOf returns the verb of a step. Each ten steps have every verb, and begin and end with a write.
func (w *workload) verbOf(step int) verb {
	verbs := []verb{write, write, write, remove, remove, compact, reopen, write, write, write}
	block := step / len(verbs)
	if block%2 == 1 {
		verbs[2] = idle
	}
	middle := verbs[2 : len(verbs)-1]
	w.rand(-1-block).Shuffle(len(middle), func(i, j int) { middle[i], middle[j] = middle[j], middle[i] })
	return verbs[step%len(verbs)]
}

// work runs the steps of the first process, and sets w.failure.
func (w *workload) work() {
	left := stepsAfterError
	for _, step := range w.request.Steps {
		v := w.verbOf(step)
		if w.failure != nil {
			if left == 0 || w.options.Errors == RestartAfterError || w.store.write == nil {
				return
			}
			left--
			v = write // the other verbs need to know what the store holds
		}
		w.failure = cmp.Or(w.failure, w.step(v, step))
	}
}

// workAfterRecovery changes the recovered store. If it can be closed, it is also restarted here, which
// costs much less than a new process.
func (w *workload) workAfterRecovery() error {
	verbs := []verb{write, write, remove, reopen}
	switch {
	case w.store.close == nil:
		verbs = []verb{write, write, write}
	case w.store.rewrites:
		// A rewrite may fail on what the crash has left, but may also repair it, so it comes second.
		verbs = []verb{write, write, reopen, remove, compact, write, reopen}
	}
	for step, v := range verbs {
		if err := w.step(v, step); err != nil {
			return err
		}
		if v == reopen {
			if err := w.store.verify(); err != nil {
				return fmt.Errorf("after a restart: %w", err)
			}
			w.emit(crashwire.Restarted, "")
		}
	}
	return nil
}

// step runs one operation, or a write if the store does not have it.
func (w *workload) step(v verb, step int) error {
	r := w.rand(step)
	switch {
	case v == remove && w.store.remove != nil:
		return w.store.remove(r)
	case v == compact && w.store.compact != nil:
		return w.do(operation{verb: compact}, w.store.compact)
	case v == reopen && w.store.close != nil:
		return w.do(operation{verb: reopen}, func() error {
			if err := w.closeStore(); err != nil {
				return err
			}
			return w.openStore()
		})
	case v == idle:
		w.begin(operation{verb: idle})
		time.Sleep(idleTime)
		return nil
	}
	// Sizes are below a sector, around one, and beyond a page. The first after a recovery is the
	// smallest, so that it does not cover what a longer write has left.
	limits := []int{100, 1000, w.options.MaxValueSize}
	size := minValueSize + r.IntN(min(limits[r.IntN(len(limits))], w.options.MaxValueSize)-minValueSize+1)
	if w.Round > 0 && step == 0 {
		size = minValueSize
	}
	return w.store.write(r, valueName(w.Round, step, size))
}

// do journals an operation around its call.
func (w *workload) do(op operation, call func() error) error {
	w.begin(op)
	if err := call(); err != nil {
		return fmt.Errorf("%v: %w", op, err)
	}
	if slices.Contains([]verb{compact, reopen}, op.verb) { // they promise nothing new
		return nil
	}
	return w.acknowledge(op)
}

func (w *workload) begin(op operation) {
	w.emit(crashwire.Begin, op.String())
	w.model.begin(op)
}

func (w *workload) acknowledge(op operation) error {
	w.Ack(op.String())
	return w.model.acknowledge(op)
}

package driver

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
)

// Script is what a workload of transactions does with its keys.
type Script interface {
	// Setup writes the initial data before the clients begin. It is retried until
	// it succeeds, also when an attempt of unknown outcome has.
	Setup(t env.Task, c *Client) error
	// Once does one transaction of one client.
	Once(t env.Task, c *Client) Outcome
	// Sweep are reads of all that the script has in a slot at the end; nil for nothing.
	Sweep(slot int) []Step
	// Wants are the kinds of things that committed transactions must have done.
	Wants() []string
	// Check judges the script's keys.
	Check(h *history.History, ctx Context) []checker.Verdict
}

// FinalReader is a script that reads at the end what no step can: rows of its own tables.
type FinalReader interface {
	ReadBack(t env.Task, c *Client, slot int) error
}

// Transactional is a workload of transactions.
type Transactional struct {
	*Base
	Script
	ready bool // set up: before, clients wait
	found []whole

	setupErr  error   // of the last attempt to set up
	nextProbe []int64 // by slot; see takeProbe
}

// Sweep selects the script's method over the default of Base.
func (w *Transactional) Sweep(slot int) []Step { return w.Script.Sweep(slot) }

// Setup implements Workload: what the script needs, for which all clients wait, and a
// first write to each slot.
func (w *Transactional) Setup(t env.Task, c *Client) error {
	for !w.ready {
		err := w.Script.Setup(t, c)
		w.ready, w.setupErr = err == nil, err
		if err != nil && (t.Sleep(w.Backoff(c)) != nil || c.Done()) {
			return err
		}
	}
	for slot := range w.Slots {
		if err := w.touch(t, c, slot); err != nil {
			return err
		}
	}
	return nil
}

// Run implements Workload.
func (w *Transactional) Run(t env.Task, c *Client) {
	for !w.ready {
		if c.Done() || t.Sleep(w.Backoff(c)) != nil {
			return
		}
	}
	w.Loop(t, c, func() Outcome { return w.Step(t, c) })
}

// touchEvery is how many transactions of the script there are for one that asks some
// slot whether it is served.
const touchEvery = 40

// Step runs one transaction of the script, or now and then probes a slot for the liveness check.
func (w *Transactional) Step(t env.Task, c *Client) Outcome {
	if c.Rand.IntN(touchEvery) > 0 {
		return w.Once(t, c)
	}
	slot := c.Rand.IntN(w.Slots)
	if w.Benchmark && !w.takeProbe(c, slot) {
		return w.Once(t, c)
	}
	c.Purpose = history.ForProbe
	defer func() { c.Purpose = history.ForWorkload }()
	fn := w.touching(t, slot)
	o := w.Transact(t, c, TxnOptions{Name: "touch"}, fn)
	// Without retries, the liveness check would measure when the slot happens to be probed again.
	for !o.OK() && !c.Done() && t.Sleep(w.Backoff(c)) == nil {
		o = w.Transact(t, c, TxnOptions{Name: "touch"}, fn)
	}
	return o
}

// probeInterval is the least time between two probes of one slot in a benchmark. At a high rate of
// requests, more frequent probes would queue for the slot's lock and dominate the load.
const probeInterval = 2 * time.Second

// takeProbe reports whether a slot is due for a probe, and if so starts its next interval.
func (w *Transactional) takeProbe(c *Client, slot int) bool {
	if w.nextProbe == nil {
		w.nextProbe = make([]int64, w.Slots)
	}
	if c.Now() < w.nextProbe[slot] {
		return false
	}
	w.nextProbe[slot] = c.Now() + int64(probeInterval)
	return true
}

// Final implements Workload.
func (w *Transactional) Final(t env.Task, c *Client) Final {
	return w.WriteAndReadSlots(t, c, w.touch, w.readSlot)
}

// readSlot runs the final reads of a slot.
func (w *Transactional) readSlot(t env.Task, c *Client, slot int) error {
	if err := w.settle(t, c, slot); err != nil {
		return err
	}
	if r, ok := w.Script.(FinalReader); ok {
		if err := r.ReadBack(t, c, slot); err != nil {
			return err
		}
	}
	steps := w.Sweep(slot)
	if len(steps) == 0 {
		return nil
	}
	return w.TransactUntilOK(t, c, func(x *Transaction) error { return x.Do(t, steps...) })
}

// settle scans a slot, which resolves the intents of abandoned transactions. The rows are not part of
// the history: the check "kept" compares them with the committed versions.
func (w *Transactional) settle(t env.Task, c *Client, slot int) error {
	all := Op{Kind: Scan, Key: []byte(SlotPrefix(slot)), End: []byte(SlotPrefix(slot) + "\xff")}
	return w.Retry(t, c, func() error {
		var found []OpResult
		began := c.Now()
		res, err := c.txns().Txn(t, TxnOptions{Name: "settle"}, func(tx Tx) (err error) {
			found, err = tx.Do(t, all)
			return err
		})
		if err == nil && len(found) == 1 && !found[0].More {
			read := whole{slot: slot, began: began, at: history.Timestamp(res.Commit), rows: found[0].Rows}
			c.NoteEvent(&read.event)
			w.found = append(w.found, read)
		}
		return err
	})
}

// touch reads and writes the key of a slot that is there to be asked for.
func (w *Transactional) touch(t env.Task, c *Client, slot int) error {
	return w.TransactUntilOK(t, c, w.touching(t, slot))
}

// touching returns the transaction of touch. It also writes a key that nothing overwrites, so that
// the final reads show its loss however long a failure has lasted.
func (w *Transactional) touching(t env.Task, slot int) func(x *Transaction) error {
	key := touchKey(slot)
	return func(x *Transaction) error {
		if err := x.Do(t, GetStep(key)); err != nil {
			return err
		}
		n := w.NextValue()
		return x.Do(t, PutStep(key, n), PutStep(onceKey(slot, n), n))
	}
}

// TransactUntilOK repeats a transaction until it is acknowledged, or until the client must stop.
func (b *Base) TransactUntilOK(t env.Task, c *Client, fn func(x *Transaction) error) error {
	return b.Retry(t, c, func() error { return b.Transact(t, c, TxnOptions{Name: "persist"}, fn).Err })
}

// Universe lists the keys on which liveness is measured: one of each slot.
func (w *Transactional) Universe() []string {
	var all []string
	for slot := range w.Slots {
		all = append(all, touchKey(slot))
	}
	return all
}

// Registers implements Workload: what transactions do to registers is judged whole.
func (w *Transactional) Registers(Context) checker.Options { return checker.Options{} }

// Check implements Workload.
func (w *Transactional) Check(h *history.History, ctx Context) []checker.Verdict {
	all := []checker.Verdict{w.vacuity(h), w.WellFormed(h), w.kept(h, ctx)}
	return append(all, w.Script.Check(h, ctx)...)
}

// vacuity asks whether each kind of thing was done by a transaction that committed,
// and whether transactions met.
func (w *Transactional) vacuity(h *history.History) checker.Verdict {
	v := checker.Vacuity(h, nil)
	var missing []string
	for _, kind := range w.Wants() {
		v.Counts = append(v.Counts, checker.Count{Name: kind, N: int64(w.Succeeded[kind])})
		if w.Succeeded[kind] == 0 {
			missing = append(missing, kind)
		}
	}
	v.Counts = append(v.Counts, checker.Count{Name: "attempts", N: int64(w.attempts)}, checker.Count{Name: "rolled back by clients", N: int64(w.rolledBack)})
	if v.Valid == checker.OK && v.Count("conflicts") == 0 && !w.Benchmark {
		missing = append(missing, "conflict")
	}
	if len(missing) > 0 {
		v.Valid = checker.Vacuous
		v.Summary = fmt.Sprintf("too little happened: no %s among %s", missing[0], checker.Plural(len(h.Ops), "operation"))
		for _, kind := range missing {
			v.Details = append(v.Details, fmt.Sprintf("No committed transaction included this: %s.", kind))
		}
	}
	if w.setupErr != nil {
		v.Valid, v.Summary = checker.Vacuous, "the set-up of the workload never finished"
		v.Details = append([]string{"Its last attempt failed: " + w.setupErr.Error()}, v.Details...)
	}
	return v
}

// WeightedKinds picks the kinds that have a weight.
func WeightedKinds(list ...any) []string {
	var all []string
	for i := 0; i < len(list); i += 2 {
		if list[i].(int) > 0 {
			all = append(all, list[i+1].(string))
		}
	}
	return all
}

func GetStep(key string) Step {
	return Step{Op{Kind: Get, Key: []byte(key)}, history.Action{F: history.Read, Key: key}, readValue}
}

func PutStep(key string, n int64) Step {
	return Step{Op{Kind: Put, Key: []byte(key), Value: EncodeInt(n)}, history.Action{F: history.Write, Key: key, Arg: history.Int(n)}, nil}
}

func DeleteStep(key string) Step {
	return Step{Op{Kind: Delete, Key: []byte(key)}, history.Action{F: history.Delete, Key: key}, nil}
}

// ScanStep scans from the first of some sorted keys to the last: these are all of
// their part that may be there. Keys of other parts between them are none of its business.
func ScanStep(keys []string, reverse bool) Step {
	return ScanOf([]byte(keys[0]), []byte(keys[len(keys)-1]+"\x00"), keys, reverse)
}

// ScanOf scans a span in which there may be these keys, and no others of their part.
func ScanOf(key, end []byte, keys []string, reverse bool) Step {
	universe := make([]history.Row, len(keys))
	for i, k := range keys {
		universe[i] = history.Row{Key: k, Value: history.NoKey()}
	}
	kind := Scan
	if reverse {
		kind = ReverseScan
	}
	read := func(res OpResult) (history.Value, error) {
		rows, odd := SortedRows(res.Rows, key, end, reverse)
		all := make([]history.Row, 0, len(rows))
		for _, row := range rows {
			if PartOf(string(row.Key)) != PartOf(keys[0]) {
				continue
			}
			v, err := Decode(row.Value)
			if err != nil {
				odd = err
			}
			if _, ok := slices.BinarySearch(keys, string(row.Key)); !ok {
				odd = fmt.Errorf("a scan found %q, which no client writes", row.Key)
			}
			all = append(all, history.Row{Key: string(row.Key), Value: v})
		}
		return history.Rows(all...), odd
	}
	return Step{Op{Kind: kind, Key: key, End: end}, history.Action{F: history.Scan, Key: keys[0], Arg: history.Rows(universe...)}, read}
}

func readValue(res OpResult) (history.Value, error) { return Decode(res.Value) }

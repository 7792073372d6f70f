package bench

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/tpcc"
)

// orders is TPC-C (package tpcc): each client is a terminal of a warehouse in its region.
type orders struct {
	*driver.Conditions
	tpcc.Options
	began  int64          // when the tables were full, and terminals began
	remote int            // committed transactions that concerned two warehouses
	homes  map[string]int // warehouses of clients; looked up only
	dealt  map[int]int    // clients by region, or by node if partitioned, to deal warehouses to them

	partitions *partitions // nil unless Options.Partition is set
	deck       tpcc.Deck
}

const kindUnused = "new order rolled back for an invalid item"

func newTPCC(b *driver.Base) *orders {
	b.Think = -1 // terminals have times of their own
	return &orders{Conditions: &driver.Conditions{Base: b}, Options: b.TPCC.Fill(), homes: map[string]int{}, dealt: map[int]int{}}
}

// statementsOf returns a tpcc.Exec for an attempt of a transaction.
func statementsOf(t env.Task, x *driver.Transaction) tpcc.Exec {
	return func(sql string, args ...any) (tpcc.Answer, error) {
		for i, a := range args {
			if m, ok := a.(tpcc.Money); ok {
				args[i] = driver.Decimal(m.String())
			}
		}
		return x.Exec(t, sql, args...)
	}
}

func (w *orders) Setup(t env.Task, c *driver.Client) error {
	if err := driver.AwaitNodes(t, c); err != nil {
		return err
	}
	if w.Preloaded {
		w.began = c.Now()
		return w.planPartitions(t, c)
	}
	if err := w.ExecSetup(t, c, w.Schema()); err != nil {
		return err
	}
	err := w.Load(c.Rand, func(fn func(x tpcc.Exec) error) error {
		return w.Transact(t, c, driver.TxnOptions{Name: "load"}, func(x *driver.Transaction) error { return fn(statementsOf(t, x)) }).Err
	})
	if err == nil {
		err = w.Evaluate(t, c, w.conditions(func(int) bool { return true }))
	}
	if err == nil {
		err = w.planPartitions(t, c)
	}
	w.began = c.Now()
	return err
}

// conditions are those of some numbers.
func (w *orders) conditions(which func(n int) bool) (all []driver.Condition) {
	for _, q := range w.Options.Conditions() {
		if which(q.Number) {
			all = append(all, driver.Condition{Description: fmt.Sprintf("condition %d, %s", q.Number, q.Says), Query: q.Broken})
		}
	}
	return all
}

// home is the warehouse of a client: one of its region, in turn.
func (w *orders) home(c *driver.Client) int {
	if _, ok := w.homes[c.Name()]; !ok && w.partitions != nil {
		w.homes[c.Name()] = w.dealLocalWarehouse(c)
	} else if !ok {
		regions := min(max(1, c.Regions), w.Warehouses)
		region := c.Region % regions
		here := (w.Warehouses - region + regions - 1) / regions
		w.homes[c.Name()] = 1 + region + w.dealt[region]%here*regions
		w.dealt[region]++
	}
	return w.homes[c.Name()]
}

// deal returns the kind of a terminal's next transaction. The terminals of a benchmark share a deck.
func (w *orders) deal(term *tpcc.Terminal) tpcc.Kind {
	if w.Benchmark {
		return w.deck.Deal(term.Rand)
	}
	return term.Deal()
}

// Once enters a transaction, and looks at the answer.
func (w *orders) Once(t env.Task, c *driver.Client) driver.Outcome {
	term := &tpcc.Terminal{Options: w.Options, Home: w.home(c), Rand: c.Rand}
	j := term.Next(w.deal(term))
	if !w.awaitPartition(t, c, term.Home) || !w.Wait(t, c, w.Keying(j.Kind)) {
		return driver.Outcome{}
	}
	o := w.Transact(t, c, driver.TxnOptions{Name: j.Kind.String(), Priority: w.DrawPriority(c)}, func(x *driver.Transaction) error {
		x.Count(j.Kind.String())
		wrong, err := j.Run(statementsOf(t, x))
		x.Contradictions = append(x.Contradictions, wrong...)
		if missing, ok := errors.AsType[*tpcc.Missing](err); ok {
			x.Contradictions = append(x.Contradictions, missing.Error())
		}
		if errors.Is(err, tpcc.ErrUnused) {
			return driver.ErrRollback
		}
		touched(x, j)
		return err
	})
	o.Op.Kind = j.Kind.String()
	switch {
	case o.OK():
		if j.Remote {
			w.remote++
		}
	case errors.Is(o.Err, driver.ErrRollback):
		w.Count(kindUnused)
		o.Err = nil // as it was to be
	}
	w.Wait(t, c, driver.Exponential(c.Rand, w.Think(j.Kind)))
	return o
}

// touched notes what others may meet at, for readers of the history.
func touched(x *driver.Transaction, j tpcc.Job) {
	switch j.Kind {
	case tpcc.NewOrder, tpcc.Payment, tpcc.Delivery:
		x.RecordWrite(history.Write, "warehouse", int64(j.Home))
	default:
		x.Op.Actions = append(x.Op.Actions, history.Action{F: history.Read, Key: fmt.Sprintf("%swarehouse/%d", driver.SlotPrefix(j.Home%x.Slots), j.Home)})
	}
}

// ReadBack asks for the conditions when everything has healed.
func (w *orders) ReadBack(t env.Task, c *driver.Client, slot int) error {
	return w.EvaluateAtEnd(t, c, slot, w.conditions(func(n int) bool { return n != 11 }))
}

func (w *orders) Wants() (all []string) {
	for k := range tpcc.Kinds {
		all = append(all, k.String())
	}
	return all
}

func (w *orders) Check(h *history.History, _ driver.Context) []checker.Verdict {
	v := w.Verdict("tpcc")
	v.Counts = append(v.Counts, checker.Count{Name: "transactions of two warehouses", N: int64(w.remote)}, checker.Count{Name: kindUnused, N: int64(w.Succeeded[kindUnused])})
	return []checker.Verdict{v, w.rate(h)}
}

// rate is the throughput in new orders a minute, and its share of what terminals can enter.
func (w *orders) rate(h *history.History) checker.Verdict {
	const slice = int64(5 * time.Second)
	n, end, by := int64(0), w.began, []int64{}
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Kind == tpcc.NewOrder.String() && op.Outcome == history.OK {
			n, end = n+1, max(end, op.Return)
			for int64(len(by)) <= op.Return/slice {
				by = append(by, 0)
			}
			by[op.Return/slice]++
		}
	}
	v := checker.Verdict{Check: "tpmc", Valid: checker.OK, Unjudged: true, Summary: "no order was entered"}
	v.Headline = &checker.Measurement{Name: "tpmC", Value: "0"}
	if end == w.began {
		return v
	}
	a := n * int64(time.Minute) / (end - w.began)
	v.Summary = fmt.Sprintf("%d new orders a minute (tpmC)", a)
	v.Headline.Value = strconv.FormatInt(a, 10)
	// The first and the last slice are not full.
	for i := w.began/slice + 1; i < int64(len(by))-1; i++ {
		v.Counts = append(v.Counts, checker.Count{Name: fmt.Sprintf("tpmC from T+%ds", i*slice/int64(time.Second)), N: by[i] * int64(time.Minute) / slice})
	}
	if ideal := w.Ideal(time.Duration(end-w.began)) * int64(len(w.homes)); ideal > 0 {
		v.Summary += fmt.Sprintf(", %s %% of what %d terminals can enter", strconv.FormatInt(n*100_000/ideal, 10), len(w.homes))
	}
	return v
}

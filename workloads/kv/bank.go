package kv

import (
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/checker/txn"
	"simulacrum/internal/verdict/plant"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// bank is accounts between which clients transfer; all of them together always hold
// the same. An account that becomes empty is closed, mostly, and opened again by the
// next transfer to it. A balance is stored with a number of its own, so that every
// version of an account can be told from every other, and transfers can be judged as
// transactions of registers too:
//
//	s00/acct/003   1234 << balanceBits | balance
type bank struct {
	*driver.Base
	accounts []string // as they are drawn
	first    map[int]bool
}

const (
	balanceBits    = 24
	balanceMask    = 1<<balanceBits - 1
	initialBalance = 100
)

// Kinds of what is done to a bank.
const (
	kindTransfer = "transfer"
	kindClosed   = "account closed"
	kindWhole    = "read of all accounts by a scan"
	kindSingly   = "read of all accounts one by one"
	kindPastSum  = "read of all accounts in the past"
)

func newBank(b *driver.Base) *bank {
	w := &bank{Base: b, first: map[int]bool{}}
	for i := range b.Keys {
		w.accounts = append(w.accounts, fmt.Sprintf("%sacct/%03d", driver.SlotPrefix(i%b.Slots), i))
	}
	return w
}

func (w *bank) sorted() []string { return slices.Sorted(slices.Values(w.accounts)) }

// put writes a balance under a fresh number.
func (w *bank) put(account string, balance int64) driver.Step {
	return driver.PutStep(account, w.NextValue()<<balanceBits|balance)
}

func balanceOf(v history.Value) int64 {
	n, _ := v.Int()
	return n & balanceMask
}

// Setup opens all accounts, unless an attempt of which nothing was heard has.
func (w *bank) Setup(t env.Task, c *driver.Client) error {
	o := w.Transact(t, c, driver.TxnOptions{Name: "open the bank"}, func(x *driver.Transaction) error {
		w.first[x.Op.ID] = true
		if err := x.Do(t, driver.ScanStep(w.sorted(), false)); err != nil {
			return err
		}
		if len(x.Op.Actions[0].Result.Rows()) > 0 {
			return nil
		}
		var steps []driver.Step
		for _, account := range w.accounts {
			steps = append(steps, w.put(account, initialBalance))
		}
		return x.Do(t, steps...)
	})
	return o.Err
}

// Once transfers, or reads everything.
func (w *bank) Once(t env.Task, c *driver.Client) driver.Outcome {
	p := w.DrawPlan(c, func(bool, []driver.Move) driver.Move { return driver.Move{} })
	if p.Kind == driver.KindReadWrite {
		p.Moves = []driver.Move{w.transfer(c), w.transfer(c)}[:1+c.Rand.IntN(2)]
		p.VanishAt = min(p.VanishAt, len(p.Moves)-1)
	} else {
		p.Moves = []driver.Move{{Kind: []driver.MoveKind{driver.MoveScan, driver.MoveReverse, driver.MoveRead}[c.Rand.IntN(3)]}}
		if p.Kind == driver.KindReadOnly && w.Succeeded[kindSingly] == 0 && c.Rand.IntN(2) == 0 {
			p.Moves[0].Kind = driver.MoveRead
		}
		p.VanishAt = -1
	}
	return w.RunPlan(t, c, p, func(x *driver.Transaction, m driver.Move) error {
		if p.Kind == driver.KindReadWrite {
			return w.move(t, x, m, p)
		}
		return w.read(t, x, m.Kind)
	}, nil)
}

// transfer draws two accounts and an amount.
func (w *bank) transfer(c *driver.Client) driver.Move {
	m := driver.Move{Kind: driver.MoveWrite, Delta: 1 + c.Rand.Int64N(2*initialBalance/3)}
	m.At = driver.HotOr(c.Rand, len(w.accounts), w.Hot, w.HotPercent)
	for m.To = m.At; m.To == m.At; {
		m.To = c.Rand.IntN(len(w.accounts))
	}
	m.Lock, m.Replicated = w.DrawLock(c, false)
	m.Undone = c.Rand.IntN(4) > 0 // an empty account is closed
	return m
}

// move makes a transfer of what the account has, at most.
func (w *bank) move(t env.Task, x *driver.Transaction, m driver.Move, p driver.Plan) error {
	from, to := w.accounts[m.At], w.accounts[m.To]
	if err := x.Do(t, m.Locked(driver.GetStep(from)), m.Locked(driver.GetStep(to))); err != nil {
		return err
	}
	have, there := balanceOf(x.Known[from]), balanceOf(x.Known[to])
	amount := min(m.Delta, have)
	if amount == 0 {
		return nil
	}
	if p.Pause > 0 {
		if err := x.Pause(t, driver.Exponential(x.Client.Rand, p.Pause)); err != nil {
			return err
		}
	}
	take := w.put(from, have-amount)
	if have == amount && m.Undone {
		take = driver.DeleteStep(from)
		x.Count(kindClosed)
	}
	x.Count(kindTransfer)
	return x.Do(t, take, w.put(to, there+amount))
}

// read reads all accounts, in a scan or one after the other.
func (w *bank) read(t env.Task, x *driver.Transaction, kind driver.MoveKind) error {
	switch {
	case x.Op.Stale:
		x.Count(kindPastSum)
	case kind == driver.MoveRead:
		x.Count(kindSingly)
	default:
		x.Count(kindWhole)
	}
	if kind != driver.MoveRead {
		return x.Do(t, driver.ScanStep(w.sorted(), kind == driver.MoveReverse))
	}
	for _, i := range x.Client.Rand.Perm(len(w.accounts)) {
		if err := x.Do(t, driver.GetStep(w.accounts[i])); err != nil {
			return err
		}
	}
	return nil
}

// Sweep reads the accounts of a slot.
func (w *bank) Sweep(slot int) []driver.Step { return readSlot(w.accounts, slot, w.Slots) }

func (w *bank) Wants() []string {
	return append(driver.WeightedKinds(w.Txn.Low, driver.KindLow, w.Txn.High, driver.KindHigh, w.Txn.Past, driver.KindPast, w.Txn.Past, kindPastSum, w.Txn.ReadOnly, kindWhole, w.Txn.ReadOnly, kindSingly, w.Txn.Shared, driver.KindShared, w.Txn.Exclusive, driver.KindExclusive), kindTransfer, driver.KindAtOnce, kindClosed)
}

func (w *bank) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	h = driver.Restrict(h, "acct")
	o := txn.BankOptions{Accounts: w.sorted(), Total: initialBalance * int64(len(w.accounts))}
	all := plant.Bank(w.balances(h), o)
	return append(all, w.JudgeRegisters(h, driver.Context{Skewed: ctx.Skewed, Versions: driver.VersionsOf(ctx, "acct")}, w.sorted())...)
}

// precedesOpening reports whether op is a historical read that found no account, below the timestamp at
// which Setup succeeded. Clients know such timestamps from the set-up of other workloads.
func (w *bank) precedesOpening(h *history.History, op *history.Op) bool {
	found := func(a history.Action) bool {
		_, isBalance := a.Result.Int()
		return isBalance || a.F == history.Scan && len(a.Result.Rows()) > 0
	}
	if !op.Stale || slices.ContainsFunc(op.Actions, found) {
		return false
	}
	i := slices.IndexFunc(h.Ops, func(o history.Op) bool { return w.first[o.ID] && o.Outcome == history.OK })
	return i >= 0 && op.TS.Compare(h.Ops[i].TS) < 0
}

// balances returns the history with plain balances, and 0 for a closed account. It leaves out the
// opening of the bank and the reads before it, which only the check of registers judges.
func (w *bank) balances(h *history.History) *history.History {
	out := &history.History{}
	balance := func(v history.Value) history.Value {
		if v.IsNone() {
			return v
		}
		return history.Int(balanceOf(v))
	}
	for i := range h.Ops {
		op := h.Ops[i]
		if w.first[op.ID] || w.precedesOpening(h, &op) {
			continue
		}
		op.Actions = slices.Clone(op.Actions)
		for j := range op.Actions {
			a := &op.Actions[j]
			if a.F != history.Scan {
				a.Arg, a.Result = balance(a.Arg), balance(a.Result)
			} else if !a.Result.IsNone() {
				rows := driver.ScannedRows(a)
				for k := range rows {
					rows[k].Value = balance(rows[k].Value)
				}
				a.Result = history.Rows(rows...)
			}
		}
		out.Ops = append(out.Ops, op)
	}
	return out
}

package recorded

import (
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/checker/txn"
)

// Histories of our own runs hold several parts side by side, which their keys name:
//
//	s03/reg/012    registers           s03/acct/003       a bank, whose balances have numbers
//	s03/ctr/000    counters            s03/fork/000012/0  groups for long forks
//	s03/set        sets                s03/g2/000012/5    groups for G2 by predicate
//	s03/list/007   lists               s03/seq/000012/3   families of keys written in order
//	s03/touch      asked for by all    all/max            values that rise
//
// Each model judges the part that is its own as the run did.

// ownParts names the parts that a model judges.
func ownParts(model string) []string {
	switch model {
	case "register", "cas-register", "etcd-register", "kv", "multi-register":
		return []string{"reg"}
	case "counter":
		return []string{"ctr"}
	case "set", "set-full":
		return []string{"set"}
	case "list-append":
		return []string{"list"}
	case "rw-register":
		return []string{"reg", "acct", "fork", "g2", "seq", "max", "touch", "journal"}
	case "bank", "bank-negative-allowed":
		return []string{"acct"}
	case "long-fork":
		return []string{"fork"}
	case "g2":
		return []string{"g2"}
	case "sequential":
		return []string{"seq"}
	case "monotonic":
		return []string{"max"}
	}
	return nil
}

// partOf is the part that a key of ours belongs to, empty for another key.
func partOf(key string) string {
	slot, rest, _ := strings.Cut(key, "/")
	part, _, _ := strings.Cut(rest, "/")
	if slot == "all" && part == "max" || len(slot) >= 3 && slot[0] == 's' && strings.Trim(slot[1:], "0123456789") == "" {
		return part
	}
	return ""
}

// own is the part of a history of ours that the model judges; nil for a history from
// elsewhere, or one without that part.
func (m Model) own(h *history.History) *history.History {
	parts := ownParts(m.Name)
	has := false
	for i := range h.Ops {
		for _, a := range h.Ops[i].Actions {
			part := partOf(a.Key)
			if part == "" {
				return nil
			}
			has = has || slices.Contains(parts, part)
		}
	}
	if !has {
		return nil
	}
	out := &history.History{Words: h.Words, Warnings: h.Warnings}
	for _, op := range h.Ops {
		if slices.ContainsFunc(op.Actions, func(a history.Action) bool { return !slices.Contains(parts, partOf(a.Key)) }) {
			op.Actions = slices.DeleteFunc(slices.Clone(op.Actions), func(a history.Action) bool { return !slices.Contains(parts, partOf(a.Key)) })
		}
		if len(op.Actions) > 0 {
			out.Ops = append(out.Ops, op)
		}
	}
	return out
}

// ownSession names whose transactions follow each other: those of one client by one
// incarnation of a gateway. What was done outside of transactions belongs to none.
func ownSession(op *history.Op) string {
	if !strings.Contains(op.Gateway, "/") {
		return ""
	}
	return op.Client + "@" + op.Gateway
}

// sessions names the session of an operation; nil: its client at its gateway.
func (o *Options) sessions() func(*history.Op) string {
	if o.own {
		return ownSession
	}
	return nil
}

// judgeOwn judges the model's part of a history of ours.
func (m Model) judgeOwn(h *history.History, o Options) []checker.Verdict {
	var v checker.Verdict
	switch m.Name {
	case "bank", "bank-negative-allowed":
		v = ownBank(h, o, m.Name != "bank")
	case "long-fork":
		v = txn.LongFork(h, nil)
	case "g2":
		v = txn.Predicate(h, nil, func(key string) string { return strings.Split(key, "/")[2] })
	case "sequential":
		v = txn.Sequential(h, nil, ownFamily)
	case "monotonic":
		v = txn.Monotonic(h)
	default:
		return m.judge(h, o)
	}
	return append([]checker.Verdict{v}, judgeTransactions(h, o)...)
}

// ownFamily returns the family of a key such as s03/seq/000012/3, and its position in it.
func ownFamily(key string) (family string, position int, ok bool) {
	parts := strings.Split(key, "/")
	if len(parts) != 4 || len(parts[3]) != 1 {
		return "", 0, false
	}
	return parts[2], int(parts[3][0] - '0'), true
}

// A balance of ours stands in the low bits of a value, below a number that tells the
// versions of an account apart. Each account begins with initialBalance.
const (
	balanceMask    = 1<<24 - 1
	initialBalance = 100
)

// ownBank judges accounts of ours. An account that is closed holds nothing; what the
// opening of the bank found before it is left out.
func ownBank(h *history.History, o Options, debts bool) checker.Verdict {
	accounts := accountsOf(h)
	balance := func(v history.Value) history.Value {
		n, _ := v.Int()
		if v.IsNone() {
			return v
		}
		return history.Int(n & balanceMask)
	}
	out := &history.History{}
	for _, op := range h.Ops {
		wrote := 0
		op.Actions = slices.Clone(op.Actions)
		for i := range op.Actions {
			a := &op.Actions[i]
			if a.F.Writes() {
				wrote++
			}
			if a.F != history.Scan {
				a.Arg, a.Result = balance(a.Arg), balance(a.Result)
				continue
			}
			if a.Result.IsNone() {
				continue
			}
			found := map[string]history.Value{}
			for _, r := range a.Result.Rows() {
				found[r.Key] = r.Value
			}
			var rows []history.Row
			for _, covered := range a.Arg.Rows() {
				v := found[covered.Key]
				if v.IsNone() {
					v = history.NoKey()
				}
				rows = append(rows, history.Row{Key: covered.Key, Value: balance(v)})
			}
			a.Result = history.Rows(rows...)
		}
		if wrote < len(accounts) {
			out.Ops = append(out.Ops, op)
		}
	}
	return txn.Bank(out, txn.BankOptions{Accounts: accounts, Total: initialBalance * int64(len(accounts)), ExactTotal: o.Total, NegativeAllowed: debts})
}

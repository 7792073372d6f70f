package recorded

import (
	"cmp"
	"fmt"
	"math/big"
	"slices"
	"sort"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/checker/txn"
)

// judgeBank judges accounts between which money moves. A history does not say what
// all accounts hold together: the options do, or else the first read of all accounts.
func judgeBank(h *history.History, o Options) []checker.Verdict { return bank(h, o, false) }

// judgeDebts is the same where accounts may be overdrawn.
func judgeDebts(h *history.History, o Options) []checker.Verdict { return bank(h, o, true) }

// bank checks each independent bank of a history. Most histories have one.
func bank(h *history.History, o Options, debts bool) []checker.Verdict {
	bankOf := func(op *history.Op) string {
		if name, ok := strings.CutPrefix(op.Kind, history.IndependentBank); ok {
			return name
		}
		return ""
	}
	return judgeEach(h, bankOf, func(part *history.History) []checker.Verdict { return oneBank(part, o, debts) })
}

func oneBank(h *history.History, o Options, debts bool) []checker.Verdict {
	accounts := accountsOf(h)
	total, first := firstTotal(h, len(accounts))
	total = cmp.Or(o.Total, total, new(big.Rat))
	v := txn.Bank(h, txn.BankOptions{Accounts: accounts, ExactTotal: total, NegativeAllowed: debts})
	if v.Valid == checker.Violation && first != nil && o.Total == nil && !slices.Contains(v.Figures[0].Ops, first.ID) {
		v.Details[0] += "\nThe first read of all accounts set the total:\n  " + first.String()
	}
	if first == nil {
		// Reads of some accounts have no total, and still may show one below zero.
		if v.Valid != checker.Violation {
			v.Valid, v.Summary = checker.Vacuous, "nothing to check: no read of all "+checker.Plural(len(accounts), "account")
		}
		return []checker.Verdict{v}
	}
	if o.Partial && v.Valid == checker.Vacuous {
		// The file has reads, and for want of transfers they prove little.
		v.Valid = checker.OK
		v.Summary = fmt.Sprintf("no read contradicts a total of %s; reads of all accounts: %d, transfers: %d", total.RatString(), v.Count("reads of all accounts"), v.Count("transfers"))
	}
	return []checker.Verdict{v}
}

// accountsOf names all accounts, sorted. A scan's key is where it began and no
// account.
func accountsOf(h *history.History) (accounts []string) {
	seen := map[string]bool{}
	add := func(k string) {
		if !seen[k] {
			seen[k] = true
			accounts = append(accounts, k)
		}
	}
	for i := range h.Ops {
		for _, a := range h.Ops[i].Actions {
			if a.F != history.Scan {
				add(a.Key)
			}
			for _, v := range [...]history.Value{a.Arg, a.Result} {
				for _, r := range v.Rows() {
					add(r.Key)
				}
			}
		}
	}
	sort.Strings(accounts)
	return accounts
}

// firstTotal returns the first acknowledged read of all accounts, or nil, and the sum that it found.
func firstTotal(h *history.History, accounts int) (total *big.Rat, first *history.Op) {
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK || first != nil && op.Return >= first.Return {
			continue
		}
		if sum, all := sumOf(op, accounts); all {
			first, total = op, sum
		}
	}
	return total, first
}

// sumOf adds up what an operation found before it wrote, and tells whether it read
// all accounts. A scan that does not say what it covered covered all.
func sumOf(op *history.Op, accounts int) (sum *big.Rat, all bool) {
	sum = new(big.Rat)
	found, own := map[string]bool{}, map[string]bool{}
	add := func(key string, v history.Value) {
		if found[key] || own[key] || v.IsNone() {
			return
		}
		n, _ := v.Number()
		sum.Add(sum, n)
		found[key] = true
	}
	for _, a := range op.Actions {
		switch a.F {
		case history.Read:
			add(a.Key, a.Result)
		case history.Scan:
			all = all || a.Arg.IsNone() && !a.Result.IsNone() && len(own) == 0
			for _, r := range a.Result.Rows() {
				add(r.Key, r.Value)
			}
		case history.CAS:
			add(a.Key, a.Expect)
		}
		if a.F.Writes() {
			own[a.Key] = true
		}
	}
	return sum, all || len(found) == accounts
}

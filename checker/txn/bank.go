package txn

import (
	"cmp"
	"fmt"
	"math/big"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// BankOptions describe the bank.
type BankOptions struct {
	Accounts []string
	// Total is what all accounts hold together, always.
	Total int64
	// ExactTotal, if not nil, replaces Total by a number of any size.
	ExactTotal *big.Rat
	// NegativeAllowed: transfers do not ask whether there is enough.
	NegativeAllowed bool
}

// Bank judges transfers between accounts: every transaction that saw all of them
// saw the total, no account that does not exist, and none below zero unless that is
// allowed. It holds whatever the clocks do, reads of the past included: each sees
// the state of one moment.
func Bank(h *history.History, o BankOptions) checker.Verdict {
	account := map[string]bool{}
	for _, name := range o.Accounts {
		account[name] = true
	}
	v := checker.Verdict{Check: "bank"}
	var fs []checker.Finding
	var whole, partial, transfers int
	total := cmp.Or(o.ExactTotal, big.NewRat(o.Total, 1))
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK {
			continue
		}
		for _, a := range op.Actions {
			if a.F.Writes() {
				transfers++
				break
			}
		}
		sum := new(big.Rat)
		balances := map[string]bool{}
		wrong := func(key, text string) {
			fs = append(fs, checker.Finding{When: op.Return, Key: key, Text: text + "\n  " + title(op), Ops: []int{op.ID}})
		}
		for _, s := range sights(op, o.Accounts) {
			n, isNumber := s.value.Number()
			switch {
			case !account[s.key]:
				wrong(s.key, fmt.Sprintf("Account %s does not exist, but was read with %s.", s.key, s.value))
			case !isNumber:
				wrong(s.key, fmt.Sprintf("Account %s has the invalid balance %s.", s.key, s.value))
			case n.Sign() < 0 && !o.NegativeAllowed:
				wrong(s.key, fmt.Sprintf("Account %s has the negative balance %s.", s.key, s.value))
			}
			if account[s.key] && !balances[s.key] {
				balances[s.key] = true
				sum.Add(sum, n)
			}
		}
		switch {
		case len(balances) == len(o.Accounts) && len(balances) > 0:
			if whole++; sum.Cmp(total) != 0 {
				difference := strings.Replace("+"+new(big.Rat).Sub(sum, total).RatString(), "+-", "-", 1)
				wrong("", fmt.Sprintf("The total of all accounts is %s; this transaction saw %s (%s).", total.RatString(), sum.RatString(), difference))
			}
		case len(balances) > 0:
			partial++
		}
	}
	v.Counts = []checker.Count{{Name: "accounts", N: int64(len(o.Accounts))}, {Name: "reads of all accounts", N: int64(whole)},
		{Name: "reads of some", N: int64(partial)}, {Name: "transfers", N: int64(transfers)}}
	return settle(v, fs, fmt.Sprintf("%s of accounts", checker.Plural(len(fs), "invalid read")),
		fmt.Sprintf("%s of all accounts saw %s", checker.Plural(whole, "read"), total.RatString()),
		fmt.Sprintf("%d reads of all accounts, %d transfers: too few to check", whole, transfers), whole > 0 && transfers > 0)
}

package recorded

import (
	"fmt"
	"math/big"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// hasLargeNumbers reports whether a history has increments, and some value that is no 64-bit integer.
// Adding to the code of such a value would mean nothing.
func hasLargeNumbers(h *history.History) bool {
	isLarge := func(v history.Value) bool {
		n, ok := v.Number()
		code, _ := v.Int()
		return ok && n.Cmp(big.NewRat(code, 1)) != 0
	}
	return hasAction(h, func(a *history.Action) bool { return a.F == history.Increment }) &&
		hasAction(h, func(a *history.Action) bool { return isLarge(a.Arg) || isLarge(a.Result) })
}

// maxSums limits the sums that one read of a large counter is compared with.
const maxSums = 1 << 12

// judgeLargeCounter checks a counter whose numbers exceed 64 bits. Each read must be the sum of the
// increments that were acknowledged before it, and of some that may have taken effect.
func judgeLargeCounter(h *history.History, o Options) []checker.Verdict {
	var fs []checker.Finding
	reads, undecided := 0, 0
	for _, e := range endingsOf(h) {
		certain := new(big.Rat)
		if o.initial != nil {
			certain, _ = o.initial.Number()
		}
		pending := e.writes // the reads are in the order of their calls
		for _, r := range e.reads {
			got, ok := r.Result.Number()
			if r.Outcome != history.OK || !ok && r.Result.Kind() != history.Absent {
				continue
			}
			var optional []*big.Rat
			pending = slices.DeleteFunc(pending, func(w keyAction) bool {
				amount, _ := w.Arg.Number()
				if w.End() < r.Call {
					certain.Add(certain, amount)
				} else if w.Call <= r.Return {
					optional = append(optional, amount)
				}
				return w.End() < r.Call
			})
			reads++
			switch possible, decided := isSumOfSome(new(big.Rat).Sub(got, certain), optional); {
			case !decided:
				undecided++
			case !possible:
				fs = append(fs, finding(e.key, fmt.Sprintf("%s is not the sum of the increments: those before the read give %s.", r.Result, certain.RatString()), r.Op))
			}
		}
	}
	out := conclude(checker.Verdict{Check: "counter"}, fs, checker.Plural(reads, "read")+" are sums of the increments", "no read succeeded", reads > 0)
	if out[0].Valid == checker.OK && undecided > 0 || out[0].Valid == checker.Violation && (o.Skewed || o.missingIncrements) {
		out[0].Valid, out[0].Summary = checker.Unknown, "the reads have too many possible sums beyond 64 bits; use smaller amounts"
	}
	return out
}

// isSumOfSome reports whether some of the amounts add up to want.
func isSumOfSome(want *big.Rat, amounts []*big.Rat) (possible, decided bool) {
	sums, seen := []*big.Rat{new(big.Rat)}, map[string]bool{"0": true}
	for _, amount := range amounts {
		for _, sum := range sums {
			if next := new(big.Rat).Add(sum, amount); !seen[next.RatString()] {
				sums, seen[next.RatString()] = append(sums, next), true
			}
		}
		if len(sums) > maxSums {
			return seen[want.RatString()], seen[want.RatString()]
		}
	}
	return seen[want.RatString()], true
}

package locks

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/workloads/driver"
)

// A run is vacuous with fewer confirmed holds, if no attempt met another session, or if no read of the
// outbox found a row.
const minConfirmed = 50

// write is a row of the table.
type write struct {
	lock            int
	n, hold, ticket int64
}

// parseWrite parses the values of a row, which are separated by spaces.
func parseWrite(row string) (write, error) {
	var v [4]int64
	for i, text := range strings.SplitN(row, " ", len(v)) {
		var err error
		if v[i], err = strconv.ParseInt(text, 10, 64); err != nil {
			return write{}, err
		}
	}
	return write{lock: int(v[0]), n: v[1], hold: v[2], ticket: v[3]}, nil
}

func (w *workload) confirmed() []*hold {
	return slices.DeleteFunc(slices.Clone(w.holds), func(h *hold) bool { return h.confirmed == 0 })
}

// BelowQuota implements driver.Quota.
func (w *workload) BelowQuota(*history.History) bool {
	return len(w.confirmed()) < minConfirmed || w.conflicts == 0 || !w.outbox.tested()
}

// Check implements driver.Workload. With clocks out of bounds a holder can read a stale counter or
// a stale queue, so only the uniqueness of sequence values and transaction IDs is checked.
func (w *workload) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	exclusion := checker.Verdict{Check: "mutual-exclusion", Valid: checker.OK, Details: w.unexpected,
		Summary: fmt.Sprintf("%d confirmed holds did not overlap, and no two of %d writes had the same number", len(w.confirmed()), len(w.writes)),
		Counts: []checker.Count{{Name: "holds", N: int64(len(w.holds))}, {Name: "interrupted holds", N: int64(len(w.holds) - len(w.confirmed()))},
			{Name: "failed attempts", N: int64(w.conflicts)}}}
	tickets := checker.Verdict{Check: "sequence", Valid: checker.OK, Details: w.repeatedTickets(),
		Summary: fmt.Sprintf("%d values of nextval were unique", len(w.writes)+len(w.drawn))}
	if ctx.Skewed {
		exclusion.Summary = "not checked, because clocks were out of bounds"
	} else {
		exclusion.Details = slices.Concat(w.lostUpdates(), overlaps(w.confirmed()), w.unexpected)
		if len(exclusion.Details) == 0 {
			tickets.Details = append(tickets.Details, decreasingTickets(w.writes)...)
		}
	}
	all := []checker.Verdict{exclusion, tickets, w.outbox.verdict(w.verified && !ctx.Skewed)}
	for i := range all {
		if v := &all[i]; len(v.Details) > 0 {
			v.Valid, v.Summary = checker.Violation, v.Details[0]
		} else if !w.verified || w.BelowQuota(h) {
			v.Valid, v.Summary = checker.Vacuous, fmt.Sprintf("%d confirmed holds and %d failed attempts; rows of the outbox found: %t; final rows read: %t",
				len(w.confirmed()), w.conflicts, w.outbox.tested(), w.verified)
		}
	}
	return all
}

// lostUpdates describes the numbers that two holders of a lock have written.
func (w *workload) lostUpdates() (out []string) {
	for i := 1; i < len(w.writes); i++ {
		if a, b := w.writes[i-1], w.writes[i]; a.lock == b.lock && a.n == b.n {
			out = append(out, fmt.Sprintf("both %s and %s wrote number %d", w.holds[a.hold], w.holds[b.hold], a.n))
		}
	}
	return out
}

// overlaps describes the conflicts among confirmed holds, which are in the order of their grants.
func overlaps(holds []*hold) (out []string) {
	for i, a := range holds {
		if a.changed != "" {
			out = append(out, fmt.Sprintf("the counter changed %s during %s", a.changed, a))
		}
		for _, b := range holds[i+1:] {
			if b.granted >= a.confirmed {
				break
			}
			if a.lock == b.lock && !(a.shared && b.shared) {
				out = append(out, fmt.Sprintf("%s began during %s, which lasted until T+%v", b, a, a.confirmed))
			}
		}
	}
	return out
}

func (w *workload) repeatedTickets() (out []string) {
	all := slices.Clone(w.drawn)
	for _, x := range w.writes {
		all = append(all, x.ticket)
	}
	for _, ticket := range repeated(all) {
		out = append(out, fmt.Sprintf("nextval returned %d twice", ticket))
	}
	return out
}

// repeated sorts numbers, and returns each one that equals its predecessor.
func repeated(numbers []int64) (out []int64) {
	slices.Sort(numbers)
	for i := 1; i < len(numbers); i++ {
		if numbers[i] == numbers[i-1] {
			out = append(out, numbers[i])
		}
	}
	return out
}

// decreasingTickets compares consecutive writes under a lock, of which the second began after the first.
func decreasingTickets(writes []write) (out []string) {
	for i := 1; i < len(writes); i++ {
		if a, b := writes[i-1], writes[i]; a.lock == b.lock && b.ticket < a.ticket {
			out = append(out, fmt.Sprintf("nextval returned %d after %d, for number %d of lock %d", b.ticket, a.ticket, b.n, b.lock))
		}
	}
	return out
}

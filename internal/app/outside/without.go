package outside

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Names lists what can be left out of a session: its connections, as c4, and its faults, as #31007 by the event before them.
func Names(inputs []Input) []string {
	var all []string
	for i := range inputs {
		switch in := &inputs[i]; in.Kind {
		case Open, Fault:
			all = append(all, name(in))
		}
	}
	return all
}

func name(in *Input) string {
	if in.Conn > 0 {
		return fmt.Sprintf("c%d", in.Conn)
	}
	return fmt.Sprintf("#%d", in.Events)
}

// Transaction is a transaction of a recorded connection. N counts from 1 on each connection.
type Transaction struct {
	Conn uint64
	N    int
}

// Transactions returns the transactions of a session that the names do not leave out, ordered by
// their connections.
func Transactions(inputs []Input, without []string) []Transaction {
	var all []Transaction
	omitted := parseSpans(without)
	for i, n := range transactionNumbers(inputs) {
		if x := (Transaction{inputs[i].Conn, n}); n > 0 && !omitted.contains(x) && !slices.Contains(without, name(&inputs[i])) {
			all = append(all, x)
		}
	}
	slices.SortFunc(all, compareTransactions)
	return slices.Compact(all)
}

func compareTransactions(a, b Transaction) int {
	return cmp.Or(cmp.Compare(a.Conn, b.Conn), cmp.Compare(a.N, b.N))
}

// WithOnly returns names that leave out the same connections and faults as without, and all
// transactions except the kept ones. kept is ordered as by Transactions. Consecutive transactions
// share a name, such as c4/7-19.
func WithOnly(inputs []Input, without []string, kept []Transaction) []string {
	names := slices.DeleteFunc(slices.Clone(without), IsTransactionName)
	var omitted spans
	for _, x := range Transactions(inputs, names) {
		if _, found := slices.BinarySearchFunc(kept, x, compareTransactions); found {
			continue
		}
		if last := len(omitted) - 1; last >= 0 && omitted[last].conn == x.Conn && omitted[last].last == x.N-1 {
			omitted[last].last = x.N
		} else {
			omitted = append(omitted, span{x.Conn, x.N, x.N})
		}
	}
	for _, s := range omitted {
		if names = append(names, fmt.Sprintf("c%d/%d", s.conn, s.first)); s.last > s.first {
			names[len(names)-1] += fmt.Sprint("-", s.last)
		}
	}
	return names
}

// IsTransactionName reports whether a name stands for transactions, not for a connection or a fault.
func IsTransactionName(name string) bool { return strings.Contains(name, "/") }

// span is a sequence of transactions on one connection.
type span struct {
	conn        uint64
	first, last int
}

type spans []span

var spanName = regexp.MustCompile(`^c(\d{1,9})/(\d{1,9})(?:-(\d{1,9}))?$`)

func parseSpans(names []string) (all spans) {
	for _, name := range names {
		if m := spanName.FindStringSubmatch(name); m != nil {
			conn, _ := strconv.ParseUint(m[1], 10, 64) // the pattern admits only small numbers
			first, _ := strconv.Atoi(m[2])
			last, _ := strconv.Atoi(cmp.Or(m[3], m[2]))
			all = append(all, span{conn, first, last})
		}
	}
	return all
}

func (all spans) contains(x Transaction) bool {
	return slices.ContainsFunc(all, func(s span) bool { return s.conn == x.Conn && s.first <= x.N && x.N <= s.last })
}

// Without leaves out connections (c4), their transactions (c4/7 or c4/7-19) and faults (#31007).
func Without(inputs []Input, names []string) []Input {
	if len(names) == 0 {
		return inputs
	}
	if omitted := parseSpans(names); len(omitted) > 0 {
		inputs = withoutTransactions(inputs, omitted)
	}
	return slices.DeleteFunc(slices.Clone(inputs), func(in Input) bool {
		return (in.Conn > 0 || in.Kind == Fault) && slices.Contains(names, name(&in))
	})
}

// withoutTransactions removes requests. The later inputs of their connections do not wait for
// the answers to them, but for as long as those took, so that the rest keeps its interleaving.
func withoutTransactions(inputs []Input, omitted spans) (kept []Input) {
	type gap struct {
		skipping bool          // the last request was removed
		began    time.Duration // when the answer before the first removed request came
		answers  uint64        // of the last input
		missing  uint64        // answers that will not come
	}
	gaps := map[uint64]gap{}
	for i, n := range transactionNumbers(inputs) {
		in := inputs[i]
		if in.Conn == 0 || in.Kind == Open {
			kept = append(kept, in)
			continue
		}
		g := gaps[in.Conn]
		if g.skipping {
			g.missing += in.Answers - g.answers
		}
		g.answers = in.Answers
		in.Answers -= g.missing
		switch remove := n > 0 && omitted.contains(Transaction{in.Conn, n}); {
		case remove && !g.skipping:
			g.skipping, g.began = true, in.At-in.Since
		case remove, g.skipping && in.Kind == Taken:
		default:
			if g.skipping {
				in.Since, g.skipping = in.At-g.began, false
			}
			kept = append(kept, in)
		}
		gaps[in.Conn] = g
	}
	return kept
}

// Package figures computes the counts, waits and rates of a run from its history. The terminal, JSON, reports,
// analyses, objectives and live sessions only print or compare them. docs/reference/verdicts.md
// defines each.
package figures

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Run is what the figures follow from. All times are virtual nanoseconds.
type Run struct {
	History *history.History
	// KindOf names the kind of an operation. If it is nil, KindOf of this package does.
	KindOf func(*history.Op) string
	// Regions has the region of each client, as far as they are known.
	Regions map[string]string
	// FirstFault is when the first fault began that can delay an answer, or history.Never.
	FirstFault int64
}

// Figures are those of a run.
type Figures struct {
	// FirstAnswer is when a request was first answered, or 0 if none was.
	FirstAnswer int64        `json:"-"`
	Operations  []Operations `json:"-"`
	All         Group        `json:"all_clients"`
	// Regions has those whose clients made requests, if there are several.
	Regions []Group `json:"regions,omitempty"`
}

// Operations counts those of one kind, whatever their purpose.
type Operations struct {
	Kind    string   `json:"kind"`
	OK      int64    `json:"ok"`
	Failed  int64    `json:"failed"`
	Info    int64    `json:"info"` // no answer: it may or may not have happened
	Latency *Latency `json:"-"`
}

// Latency has quantiles of the time that answered requests took.
type Latency struct {
	P50 int64 `json:"p50_ns"`
	P95 int64 `json:"p95_ns"`
	P99 int64 `json:"p99_ns"`
	Max int64 `json:"max_ns"`
}

// Percentile returns the least of the sorted values that the given percentage of them does not exceed.
func Percentile(sorted []int64, percent int) int64 { return sorted[(len(sorted)*percent+99)/100-1] }

func latencyOf(took []int64) *Latency {
	if len(took) == 0 {
		return nil
	}
	slices.Sort(took)
	return &Latency{Percentile(took, 50), Percentile(took, 95), Percentile(took, 99), Percentile(took, 100)}
}

// Transaction is the kind of an operation that has neither a name nor exactly one action.
const Transaction = "transaction"

// KindOf returns the name that a client gave an operation, or else that of its only action.
func KindOf(op *history.Op) string {
	if op.Kind == "" && len(op.Actions) == 1 {
		return op.Actions[0].F.String()
	}
	return cmp.Or(op.Kind, Transaction)
}

// IsRequest reports whether an operation is one of the workload, and no attempt that its client has repeated.
func IsRequest(op *history.Op) bool {
	return op.Purpose == history.ForWorkload && op.Err != history.Undone
}

// Figures computes all figures of the run.
func (r Run) Figures() *Figures {
	f := &Figures{Operations: r.operations(), All: r.Group("")}
	if first := checker.FirstAnswer(r.History, nil); first != history.Never {
		f.FirstAnswer = first
	}
	for _, region := range slices.Compact(slices.Sorted(maps.Values(r.Regions))) {
		if g := r.Group(region); region != "" && g.Clients > 0 {
			f.Regions = append(f.Regions, g)
		}
	}
	if len(f.Regions) == 1 {
		f.Regions = nil
	}
	return f
}

// Start returns the end of the start-up, which is not measured: the first answer, or the first fault if that
// is earlier. It returns 0 for a system that never answers, which is unavailable throughout.
func (r Run) Start() int64 {
	if first := checker.FirstAnswer(r.History, nil); first != history.Never {
		return min(first, r.FirstFault)
	}
	return 0
}

// operations counts by kind: first single actions, then transactions, then the kinds that clients have named.
func (r Run) operations() (all []Operations) {
	const transactionRank, namedRank = 1 << 16, 1<<16 + 1
	index, rank, took := map[string]int{}, map[string]int{}, map[string][]int64{}
	kindOf, start := r.KindOf, r.Start()
	if kindOf == nil {
		kindOf = KindOf
	}
	for i := range r.History.Ops {
		op := &r.History.Ops[i]
		if op.Err == history.Undone {
			continue
		}
		kind := kindOf(op)
		if _, seen := index[kind]; !seen {
			index[kind], rank[kind], all = len(all), transactionRank, append(all, Operations{Kind: kind})
			if op.Kind != "" {
				rank[kind] = namedRank
			} else if len(op.Actions) == 1 {
				rank[kind] = int(op.Actions[0].F)
			}
		}
		switch counts := &all[index[kind]]; op.Outcome {
		case history.OK:
			counts.OK++
		case history.Fail:
			counts.Failed++
		default:
			counts.Info++
		}
		if hasLatency(op, start) {
			took[kind] = append(took[kind], op.Latency())
		}
	}
	for i := range all {
		all[i].Latency = latencyOf(took[all[i].Kind])
	}
	slices.SortFunc(all, func(a, b Operations) int {
		return cmp.Or(cmp.Compare(rank[a.Kind], rank[b.Kind]), strings.Compare(a.Kind, b.Kind))
	})
	return all
}

func hasLatency(op *history.Op, start int64) bool {
	return IsRequest(op) && checker.Answered(op) && op.Return != history.Never && op.Intended() >= start
}

// Groups returns all clients together, and then those of each region.
func (f *Figures) Groups() []Group { return append([]Group{f.All}, f.Regions...) }

// Worst returns the least available region, or all clients if they have only one.
func (f *Figures) Worst() Group {
	if len(f.Regions) == 0 {
		return f.All
	}
	return slices.MinFunc(f.Regions, func(a, b Group) int { return cmp.Compare(a.Available, b.Available) })
}

// LongestOutage returns the longest outage of any group that overlaps one of the periods.
func (f *Figures) LongestOutage(during ...checker.Window) (longest Outage) {
	for _, g := range f.Groups() {
		for _, w := range g.Outages {
			if w.Length() > longest.Length() && overlapsAny(w, during) {
				longest = Outage{w, g.Region}
			}
		}
	}
	return longest
}

// Outage is one of the clients of a region, or of all if that is "".
type Outage struct {
	checker.Window
	Region string `json:"region,omitempty"`
}

// Always is the whole of any run.
var Always = checker.Window{To: history.Never}

func overlapsAny(w checker.Window, periods []checker.Window) bool {
	return slices.ContainsFunc(periods, func(p checker.Window) bool { return w.From <= p.To && p.From <= w.To })
}

// Impact is what the clients saw during some periods.
type Impact struct {
	// Requests counts those that overlap a period, and Answered those of them that were answered.
	Requests int `json:"requests,omitempty"`
	Answered int `json:"answered,omitempty"`
	// LongestWait and LongestOutage are the whole lengths of those that overlap a period.
	LongestWait   int64 `json:"longest_wait_ns,omitempty"`
	LongestOutage int64 `json:"outage_ns,omitempty"`
}

// During returns what the clients saw during some periods, such as those of a fault.
func (f *Figures) During(periods ...checker.Window) (x Impact) {
	for _, w := range f.All.waits {
		if !overlapsAny(w.Window, periods) {
			continue
		}
		if x.LongestWait = max(x.LongestWait, w.Length()); IsRequest(w.Op) {
			if x.Requests++; checker.Answered(w.Op) {
				x.Answered++
			}
		}
	}
	x.LongestOutage = f.LongestOutage(periods...).Length()
	return x
}

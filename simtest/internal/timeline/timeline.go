// Package timeline merges the events that led to an anomaly: faults, restarts, losses of data, changes
// of leader, the operations of the proof, unusual log lines, and probes.
//
// A Recorder listens to a repetition of the failing run. A run has far more such events than a
// person can read, so each kind has a quota, which its most relevant entries fill.
package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/verdict/report"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/simtest/internal/pattern"
)

// Subject is an anomaly, with the faults and losses of its run.
type Subject struct {
	Title, Check, Message string
	// Event is the one in which the anomaly became evident, and At about when. Later events are ignored.
	Event uint64
	At    sim.Time
	// LastCorrect is when the state was last seen to be correct, or 0.
	LastCorrect sim.Time
	// Stalled is set for a violation of liveness.
	Stalled bool
	// Nodes are those that the check blames. If there are none, they follow from Ops and Message.
	Nodes []string
	// Ops are the operations of the proof.
	Ops []history.Op

	Topology nemesis.Topology
	Faults   []nemesis.Report
	Losses   []disk.Loss
}

// The kinds of entries.
const (
	kindFault     = "fault"
	kindProcess   = "process"
	kindDisk      = "disk"
	kindRole      = "role"
	kindOperation = "client"
	kindLog       = "log"
	kindError     = "error"
	kindProbe     = "probe"
	kindAnomaly   = "ANOMALY"
)

// quota returns how many entries of a kind the short form has. The full form has fullFactor times as many.
func quota(kind string) int {
	switch kind {
	case kindOperation:
		return 10
	case kindProbe:
		return 16
	case kindRole:
		return 3
	}
	return 5
}

const (
	fullFactor = 5
	// maxTextRunes limits the text of an entry.
	maxTextRunes = 240
	// maxNamedNodes is how many targets of a fault fit into the column of machines.
	maxNamedNodes = 3
)

// entry is a candidate for the timeline.
type entry struct {
	report.TimelineEntry
	// weight ranks the entries of a kind. Of two with equal weights, the later one is preferred.
	weight int
}

func newEntry(at sim.Time, event uint64, where, kind, text string) entry {
	text, _, _ = strings.Cut(text, "\n")
	if runes := []rune(text); len(runes) > maxTextRunes {
		text = string(runes[:maxTextRunes]) + "…"
	}
	return entry{TimelineEntry: report.TimelineEntry{At: int64(at), Event: event, Where: where, Kind: kind, Text: text}}
}

// Timeline returns the timeline of what the recorder has seen.
func (r *Recorder) Timeline() *report.Timeline {
	nodes, ranges := r.involved()
	t := &report.Timeline{Title: r.Title, Check: r.Check, Message: r.Message, Nodes: nodes}
	// Entries of one instant keep this order, in which causes come before their effects.
	for _, candidates := range [][]entry{
		r.faultEntries(nodes), r.processEntries(nodes), r.lossEntries(nodes), r.roleEntries(ranges),
		r.logEntries(nodes), r.errorEntries(), r.probeEntries(nodes, ranges), r.operationEntries(),
	} {
		addBest(t, candidates)
	}
	slices.SortStableFunc(t.Entries, func(a, b report.TimelineEntry) int { return cmp.Compare(a.At, b.At) })
	place, message := pattern.CutPlace(r.Message)
	t.Entries = append(t.Entries, newEntry(r.At, r.Event, place.Machine, kindAnomaly, message).TimelineEntry)
	return t
}

// addBest adds the best of the candidates of one kind, in their order.
func addBest(t *report.Timeline, candidates []entry) {
	best := make([]int, len(candidates))
	for i := range best {
		best[i] = i
	}
	slices.SortFunc(best, func(i, j int) int {
		return cmp.Or(cmp.Compare(candidates[j].weight, candidates[i].weight), cmp.Compare(candidates[j].At, candidates[i].At), cmp.Compare(j, i))
	})
	var kept []int
	for rank, i := range best {
		short := quota(candidates[i].Kind)
		if rank >= fullFactor*short {
			t.Omitted++
			continue
		}
		candidates[i].Minor = rank >= short
		kept = append(kept, i)
	}
	slices.Sort(kept)
	for _, i := range kept {
		t.Entries = append(t.Entries, candidates[i].TimelineEntry)
	}
}

// involved returns the nodes and the ranges that the anomaly involves. If it names no node, all are involved.
func (r *Recorder) involved() (nodes []string, ranges []int64) {
	named := pattern.Names(r.Message)
	for _, name := range named {
		var id int64
		if _, err := fmt.Sscanf(name, "r%d", &id); err == nil {
			ranges = append(ranges, id)
		}
	}
	for _, op := range r.Ops {
		named = append(named, op.Gateway)
	}
	for _, v := range r.visits {
		if v.op != noOp && v.rangeID != 0 && !slices.Contains(ranges, v.rangeID) {
			ranges = append(ranges, v.rangeID)
		}
	}
	for _, v := range r.visits {
		if v.op != noOp || slices.Contains(ranges, v.rangeID) {
			named = append(named, v.machine)
		}
	}
	if len(r.Nodes) > 0 {
		named = r.Nodes
	}
	nodes = slices.DeleteFunc(slices.Clone(r.nodes), func(node string) bool { return !slices.Contains(named, node) })
	// An outage is seldom the fault of the node that was asked.
	if len(nodes) == 0 || r.Stalled {
		nodes = r.nodes
	}
	return nodes, ranges
}

// faultEntries returns each repetition of a fault that had an effect, unless it hit only other nodes.
func (r *Recorder) faultEntries(nodes []string) (entries []entry) {
	for _, f := range r.Faults {
		for _, each := range f.Each() {
			targets := each.Struck(r.Topology)
			hitsOthers := overlap(targets, r.nodes) && !overlap(targets, nodes)
			if each.Count == 0 || sim.Time(each.Start) > r.At || hitsOthers && each.Fault.Kind.Family() != nemesis.Network {
				continue
			}
			where := strings.Join(targets[:min(len(targets), maxNamedNodes)], ",")
			if len(targets) > maxNamedNodes {
				where += ",..."
			}
			e := newEntry(sim.Time(each.Start), 0, where, kindFault, describeFault(each))
			// Damage lasts, however old it is. A hold only reorders what could happen anyway.
			if each.Fault.Kind.LosesData() {
				e.weight = 1
			} else if each.Fault.Kind == nemesis.HoldTask {
				e.weight = -1
			}
			entries = append(entries, e)
		}
	}
	return entries
}

// describeFault returns a fault's line without its time, and when it ended.
func describeFault(each nemesis.Report) string {
	text := each.Fault.Unmarked().String()
	if rest, isTimed := strings.CutPrefix(text, "at T+"); isTimed {
		_, text, _ = strings.Cut(rest, " ")
	}
	if each.End > each.Start {
		text += fmt.Sprintf(", until T+%v", each.End.Round(time.Millisecond))
	}
	return text
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(name string) bool { return slices.Contains(b, name) })
}

// lossEntries returns an entry for each file that a power loss has changed.
func (r *Recorder) lossEntries(nodes []string) (entries []entry) {
	for _, loss := range r.Losses {
		if loss.Event > r.Event || !overlap(append(pattern.Names(loss.Disk), loss.Disk), nodes) {
			continue
		}
		for _, file := range loss.Files {
			e := newEntry(loss.At, loss.Event, loss.Disk, kindDisk, file.String())
			// Programs expect to lose the end of a file, but seldom its name.
			if file.Name != disk.NameKept {
				e.weight++
			}
			if loss.At >= r.LastCorrect {
				e.weight++
			}
			entries = append(entries, e)
		}
	}
	return entries
}

// operationEntries returns the call and the response of each operation of the proof.
func (r *Recorder) operationEntries() (entries []entry) {
	for i := range r.Ops {
		op := &r.Ops[i]
		if sim.Time(op.Call) > r.At {
			continue
		}
		if sim.Time(op.Return) > r.At {
			entries = append(entries, newEntry(sim.Time(op.Call), 0, op.Client, kindOperation, "calls "+op.String()))
			continue
		}
		entries = append(entries,
			newEntry(sim.Time(op.Call), 0, op.Client, kindOperation, fmt.Sprint("calls op ", op.ID)),
			newEntry(sim.Time(op.Return), 0, op.Client, kindOperation, op.String()))
	}
	return entries
}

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
	Ops     []history.Op
	History *history.History
	// Key is the one whose story was asked for, or "".
	Key string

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
	kindStep      = "txn"
	kindChange    = "CHANGED"
	kindAnomaly   = "ANOMALY"
)

// quota returns how many entries of a kind the short form has. The full form has fullFactor times as many.
// The steps of transactions displace the lower layers.
func quota(kind string, hasSteps bool) int {
	switch {
	case kind == kindStep:
		return 18
	case kind == kindOperation:
		return 20
	case kind == kindChange:
		return 6
	case kind == kindProbe && !hasSteps:
		return 16
	case kind == kindRole, hasSteps && kind != kindFault:
		return 3
	}
	return 5
}

const (
	fullFactor = 5
	// maxShort limits the entries of the short form, besides the anomaly.
	maxShort = 39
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
	steps := r.storyEntries()
	operations := r.operationEntries(len(steps) == 0)
	// Entries of one instant keep this order, in which causes come before their effects.
	kinds := [][]entry{r.faultEntries(nodes), r.processEntries(nodes), r.lossEntries(nodes), r.roleEntries(ranges),
		r.logEntries(nodes), r.errorEntries(), r.probeEntries(nodes, ranges), r.changeEntries(ranges), steps, operations}
	room := maxShort
	for _, i := range []int{9, 7, 0, 8, 1, 2, 5, 4, 3, 6} { // in this order, they get their places in the short form
		kinds[i] = best(t, kinds[i], len(steps) > 0, &room)
	}
	for _, e := range slices.Concat(kinds...) {
		t.Entries = append(t.Entries, e.TimelineEntry)
	}
	slices.SortStableFunc(t.Entries, func(a, b report.TimelineEntry) int { return cmp.Compare(a.At, b.At) })
	if place, message := pattern.CutPlace(r.Message); message != "" {
		t.Entries = append(t.Entries, newEntry(r.At, r.Event, place.Machine, kindAnomaly, message).TimelineEntry)
	}
	return t
}

// best returns the best of the candidates of one kind, in their order. Those of the short form use up room.
func best(t *report.Timeline, candidates []entry, hasSteps bool, room *int) (kept []entry) {
	ranked := make([]int, len(candidates))
	for i := range ranked {
		ranked[i] = i
	}
	slices.SortFunc(ranked, func(i, j int) int {
		return cmp.Or(cmp.Compare(candidates[j].weight, candidates[i].weight), cmp.Compare(candidates[j].At, candidates[i].At), cmp.Compare(j, i))
	})
	for rank, i := range ranked {
		short := quota(candidates[i].Kind, hasSteps)
		if rank >= fullFactor*short {
			t.Omitted, ranked = t.Omitted+len(ranked)-rank, ranked[:rank]
			break
		}
		if candidates[i].Minor = candidates[i].Minor || rank >= short || *room == 0; !candidates[i].Minor {
			*room--
		}
	}
	slices.Sort(ranked)
	for _, i := range ranked {
		kept = append(kept, candidates[i])
	}
	return kept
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

// faultEntries returns each repetition of a fault that had an effect, unless it hit only other nodes. Of those after
// the anomaly, it returns the losses of data, since a lost write is dated by its acknowledgement.
func (r *Recorder) faultEntries(nodes []string) (entries []entry) {
	const maxFollowing = 3 // the first faults after a proof's write matter, however old they are
	followsStart := 0
	for _, f := range r.Faults {
		for _, each := range f.Each() {
			targets := each.Struck(r.Topology)
			hitsOthers := overlap(targets, r.nodes) && !overlap(targets, nodes)
			if each.Count == 0 || sim.Time(each.Start) > r.At && !each.Fault.Kind.LosesData() || hitsOthers && each.Fault.Kind.Family() != nemesis.Network {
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
			if e.weight >= 0 && sim.Time(each.End) >= r.proofStart() && followsStart < maxFollowing {
				e.weight, followsStart = e.weight+2, followsStart+1
			}
			entries = append(entries, e)
		}
	}
	return entries
}

// proofStart returns when the first operation of the proof began, or a time after all others if there is none.
func (r *Recorder) proofStart() sim.Time {
	start := sim.Time(history.Never)
	for _, op := range r.Ops {
		start = min(start, sim.Time(op.Call))
	}
	return start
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

// operationEntries returns the response and the call of each operation of the proof. The short form has the
// calls only if withCalls is set.
func (r *Recorder) operationEntries(withCalls bool) (entries []entry) {
	for i := range r.Ops {
		op := &r.Ops[i]
		if sim.Time(op.Call) > r.At {
			continue
		}
		if sim.Time(op.Return) > r.At {
			entries = append(entries, newEntry(sim.Time(op.Call), 0, op.Client, kindOperation, "calls "+op.String()))
			continue
		}
		call := newEntry(sim.Time(op.Call), 0, op.Client, kindOperation, fmt.Sprint("calls op ", op.ID))
		call.weight, call.Minor = -1, !withCalls
		entries = append(entries, call, newEntry(sim.Time(op.Return), 0, op.Client, kindOperation, op.String()))
	}
	return entries
}

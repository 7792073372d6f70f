package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/liveness"
	"simulacrum/db/placement"
	"simulacrum/db/server"
	"simulacrum/sim/env"
)

// Health is what a node knows of its own state and of some ranges. It needs no quorum.
type Health struct {
	// OK is set if the node has started, is not stopping, and none of the ranges is unavailable.
	OK              bool         `json:"ok"`
	Unavailable     []kv.RangeID `json:"unavailable_ranges,omitempty"`
	UnderReplicated []kv.RangeID `json:"under_replicated_ranges,omitempty"`
	// Waits has a sentence for each thing that the node waits for.
	Waits []string `json:"waits,omitempty"`
	// Partial is set in a status that shows only what the node knows by itself.
	Partial bool `json:"partial,omitempty"`
}

const (
	watchInterval = time.Second
	// quietWait is how long a wait may last without being reported.
	quietWait = 2 * time.Second
	// repeatWaitEvery is the time between two log lines about the same wait.
	repeatWaitEvery = time.Minute
	// maxListed limits the ranges or nodes in one sentence.
	maxListed = 20
)

// ListIDs returns a list such as "r1, r2 and 7 more".
func ListIDs[ID kv.RangeID | kv.NodeID](prefix string, ids []ID) string {
	var names []string
	for _, id := range ids[:min(len(ids), maxListed)] {
		names = append(names, fmt.Sprintf("%s%d", prefix, id))
	}
	if len(ids) > maxListed {
		return fmt.Sprintf("%s and %d more", strings.Join(names, ", "), len(ids)-maxListed)
	}
	return strings.Join(names, ", ")
}

// localHealth returns the health of the node and its own ranges. Any goroutine may call it.
func (n *Node) localHealth(ctx context.Context) (h Health, err error) {
	if !n.startup.succeeded() {
		return Health{Waits: []string{n.startup.describe()}}, nil
	}
	err = n.call(ctx, func(env.Task) error {
		h = n.health(n.server.Health().LocalRanges())
		return nil
	})
	return h, err
}

// health returns the health of the node and of some ranges. A wait for a quorum comes first.
func (n *Node) health(ranges []*kv.RangeDescriptor) Health {
	view := n.server.Health()
	p := view.Check(ranges)
	h := Health{OK: len(p.Unavailable) == 0 && !n.draining, Unavailable: p.Unavailable, UnderReplicated: p.UnderReplicated}
	wait := func(format string, args ...any) {
		h.Waits = append(h.Waits, "waiting for "+fmt.Sprintf(format, args...))
	}
	if len(p.Unavailable) > 0 {
		wait("a quorum of %s: no answer from %s; start those nodes, or repair the network", ListIDs("r", p.Unavailable), ListIDs("n", p.Missing))
	}
	active := slices.DeleteFunc(view.Members(), func(m server.Member) bool { return m.Membership != liveness.Active })
	var unconfirmed []kv.NodeID
	for _, m := range active {
		if !m.Live && m.Address != "" && view.Unconfirmed(m.NodeID) {
			unconfirmed = append(unconfirmed, m.NodeID)
		}
		if !m.Live && !slices.Contains(p.Missing, m.NodeID) && len(rangesOn(m.NodeID, ranges)) > 0 {
			wait("n%[1]d, which does not answer: if another node can take its replicas, they move after %[2]v, or at once with simulate node decommission n%[1]d",
				m.NodeID, placement.ReadSettings(n.proc).DeadAfter)
		}
	}
	if len(unconfirmed) > 0 {
		wait("an answer: could not check with %s whether this store is current", ListIDs("n", unconfirmed))
	}
	if len(active) == 2 {
		wait("a third node: two nodes cannot replicate a range so that it survives the loss of either")
	}
	if space := view.DiskSpace(); space.Needed > space.Available {
		wait("space on the disk: a compaction needs %d MiB free", space.Needed>>20+1)
	} else if view.NearlyFull() {
		wait("space on the disk: only its reserve is free, so the node takes no new replicas or rows")
	}
	for _, id := range slices.Sorted(maps.Keys(n.leaving)) {
		wait("%s", n.leaving[id])
	}
	if n.draining {
		wait("sessions to end and leases to move, for at most %v: the node is stopping", server.DrainLimit)
	}
	return h
}

// rangesOn returns those of the ranges that have a replica on a node.
func rangesOn(id kv.NodeID, ranges []*kv.RangeDescriptor) []*kv.RangeDescriptor {
	return slices.DeleteFunc(slices.Clone(ranges), func(d *kv.RangeDescriptor) bool {
		_, has := d.ReplicaOnNode(id)
		return !has
	})
}

// watch logs what the node waits for, and notifies SQL clients of a missing quorum.
func (n *Node) watch(t env.Task) {
	var due map[string]time.Duration // when each wait is logged next
	logged := false
	for t.Sleep(watchInterval) == nil && !n.draining {
		h, now := n.health(n.server.Health().LocalRanges()), n.proc.Mono()
		next := map[string]time.Duration{}
		for _, wait := range h.Waits {
			at, known := due[wait]
			if !known {
				at = now + quietWait
			} else if at <= now {
				n.log.print(wait)
				at, logged = now+repeatWaitEvery, true
			}
			next[wait] = at
		}
		due = next
		if logged && len(due) == 0 {
			n.log.print("all waits have ended")
			logged = false
		}
		if len(h.Unavailable) > 0 {
			for r := range n.relays {
				r.explainWait(h.Waits[0])
			}
		}
	}
}

// watchDecommission keeps a description of a node's remaining replicas in n.leaving, until the task
// is canceled.
func (n *Node) watchDecommission(t env.Task, id kv.NodeID) {
	defer delete(n.leaving, id)
	for t.Sleep(watchInterval) == nil {
		ranges, _ := n.server.Ranges(t) // Decommission reports the error
		if left := rangesOn(id, ranges); len(left) > 0 {
			n.leaving[id] = fmt.Sprintf("the replicas of n%d to move, %d left; next is %s", id, len(left), n.server.Health().NextRepair(left[0]))
		}
	}
}

// warnOfStop logs the ranges that the other nodes cannot serve without this one.
func (n *Node) warnOfStop() {
	view := n.server.Health()
	if p := view.Check(view.LocalRanges(), n.ID()); len(p.Unavailable) > 0 && len(view.Members()) > 1 {
		n.log.printf("warning: without this node there is no quorum of %s", ListIDs("r", p.Unavailable))
	}
}

// ReportWaits calls report for each new thing that the node at an address waits for, until the
// context ends. It is meant to run beside a slow Ask.
func ReportWaits(ctx context.Context, address, certs string, report func(wait string)) {
	var known []string
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(quietWait):
		}
		r, _ := Ask(ctx, address, certs, Request{Op: opHealth}) // the other request reports errors
		for _, wait := range r.Health.Waits {
			if !slices.Contains(known, wait) {
				report(wait)
			}
		}
		known = r.Health.Waits
	}
}

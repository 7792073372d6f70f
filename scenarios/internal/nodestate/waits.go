package nodestate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// Limits of DescribeWaits.
const (
	maxWaitingRanges = 3
	maxWaitLines     = 8 // of the latches of a replica, of its locks, and of its pushes
)

// rangeState is a range with its replicas on the running nodes.
type rangeState struct {
	desc     *kv.RangeDescriptor // the newest
	replicas []nodeReplica
}

type nodeReplica struct {
	*replica.Replica
	node *cluster.Node
}

// DescribeWaits describes the ranges that are most likely to
// block the operation: their quorum, leader and lease, and who holds contended latches and locks.
// op is nil if its keys are unknown.
func DescribeWaits(c *cluster.Cluster, op *history.Op) (lines []string) {
	ranges := slices.DeleteFunc(rangeStates(c), func(r *rangeState) bool { return r.relevance(op) == 0 })
	slices.SortStableFunc(ranges, func(a, b *rangeState) int { return cmp.Compare(b.relevance(op), a.relevance(op)) })
	shown := min(len(ranges), maxWaitingRanges)
	for _, r := range ranges[:shown] {
		title := fmt.Sprintf("Range r%d %s", r.desc.RangeID, r.desc.Span())
		if r.contains(op) {
			title += ", which the operation uses"
		}
		lines = append(lines, title+":", "  quorum: "+describeQuorum(c, r), "  lease: "+r.describeLease())
		for _, rep := range r.replicas {
			lines = append(lines, fmt.Sprintf("  %s: %s", rep.node.Name(), rep.Replica))
			for _, line := range rep.contention() {
				lines = append(lines, "      "+line)
			}
		}
	}
	if more := len(ranges) - shown; more > 0 {
		lines = append(lines, fmt.Sprintf("... and %s with waiting requests or no leader: simulate sql -at shows all", checker.Plural(more, "other range")))
	}
	return lines
}

// rangeStates returns the ranges of the running nodes, ordered by their IDs.
func rangeStates(c *cluster.Cluster) (all []*rangeState) {
	for _, n := range c.Nodes() {
		if n.Server() == nil {
			continue
		}
		n.Server().VisitReplicas(func(r *replica.Replica) bool {
			i, found := slices.BinarySearchFunc(all, r.RangeID(), func(s *rangeState, id kv.RangeID) int { return cmp.Compare(s.desc.RangeID, id) })
			if !found {
				all = slices.Insert(all, i, &rangeState{desc: r.Desc()})
			} else if r.Desc().Generation > all[i].desc.Generation {
				all[i].desc = r.Desc()
			}
			all[i].replicas = append(all[i].replicas, nodeReplica{r, n})
			return true
		})
	}
	return all
}

// relevance ranks a range as the cause of a hang. It is 0 if nothing points to it.
func (r *rangeState) relevance(op *history.Op) (score int) {
	// Each sign outweighs all earlier ones together.
	for i, sign := range []bool{
		slices.ContainsFunc(r.replicas, func(rep nodeReplica) bool { return rep.Pending() > 0 }),
		!slices.ContainsFunc(r.replicas, nodeReplica.IsLeader),
		slices.ContainsFunc(r.replicas, func(rep nodeReplica) bool { return len(rep.contention()) > 0 }),
		r.contains(op),
	} {
		if sign {
			score += 1 << i
		}
	}
	return score
}

// contains reports whether the range holds a key of a key-value operation.
func (r *rangeState) contains(op *history.Op) bool {
	return op != nil && slices.ContainsFunc(op.Actions, func(a history.Action) bool {
		return a.Key != "" && r.desc.ContainsKey(slices.Concat(keys.ClientStart, keys.Key(a.Key)))
	})
}

// describeVoters returns how many of one configuration's voters are running.
func describeVoters(c *cluster.Cluster, r *rangeState, voters []kv.ReplicaDescriptor) string {
	var missing []string
	for _, rd := range voters {
		i := slices.IndexFunc(r.replicas, func(rep nodeReplica) bool { return rep.Self().ReplicaID == rd.ReplicaID })
		switch n := c.MachineOf(rd.NodeID); {
		case n == nil:
			missing = append(missing, fmt.Sprintf("node %d is gone", rd.NodeID))
		case !n.Running():
			missing = append(missing, n.Name()+" is down")
		case n.Paused():
			missing = append(missing, n.Name()+" is paused")
		case i < 0 && c.ReplicaAt(r.desc.RangeID, rd) == nil:
			missing = append(missing, n.Name()+" has no replica")
		}
	}
	text := fmt.Sprintf("%d of %d voters are running, %d are needed", len(voters)-len(missing), len(voters), len(voters)/2+1)
	if len(missing) > 0 {
		text += " (" + strings.Join(missing, ", ") + ")"
	}
	return text
}

func describeQuorum(c *cluster.Cluster, r *rangeState) string {
	text := describeVoters(c, r, r.desc.Voters(0))
	if r.desc.Joint() { // it needs both majorities
		text = "in the old configuration " + text + "; in the new one " + describeVoters(c, r, r.desc.Voters(1))
	}
	if !slices.ContainsFunc(r.replicas, nodeReplica.IsLeader) {
		return text + "; there is no leader"
	}
	for _, rep := range r.replicas {
		if rep.IsLeader() {
			text += "; " + rep.node.Name() + " is the leader"
		}
	}
	return text
}

func (r *rangeState) describeLease() string {
	if i := slices.IndexFunc(r.replicas, nodeReplica.HoldsLease); i >= 0 {
		return "held by " + r.replicas[i].node.Name()
	}
	var views []string
	for _, rep := range r.replicas {
		views = append(views, fmt.Sprintf("%s on %s", rep.LeaseStatus(rep.node.Server().Clock().Present()), rep.node.Name()))
	}
	return "no node holds a valid one (" + strings.Join(views, ", ") + ")"
}

// contention returns the latches, locks and transactions that requests wait for at a replica.
func (r nodeReplica) contention() (lines []string) {
	add := func(prefix string, entries []string) {
		for i, entry := range entries {
			if i == maxWaitLines {
				lines = append(lines, fmt.Sprintf("%s: ... and %d more", prefix, len(entries)-i))
				break
			}
			lines = append(lines, prefix+": "+entry)
		}
	}
	add("latch", r.Requests().Latches().Contention())
	add("lock", contendedLocks(r.Requests().Locks().String()))
	var pushes []string
	r.Requests().Waits().Visit(func(pusher, pushee kv.TxnID) {
		pushes = append(pushes, fmt.Sprintf("%s waits for %s to end", kv.FormatTxnID(pusher), kv.FormatTxnID(pushee)))
	})
	r.VisitFrozen(func(waiter, merge kv.TxnID) {
		pushes = append(pushes, fmt.Sprintf("%s waits for the merge %s", kv.FormatTxnID(waiter), kv.FormatTxnID(merge)))
	})
	add("transaction", pushes)
	return lines
}

// contendedLocks returns the lines of a printed lock table that concern keys with waiters.
func contendedLocks(table string) (lines []string) {
	var entries [][]string // a key, and its indented holders and waiters
	for line := range strings.Lines(table) {
		if !strings.HasPrefix(line, " ") || len(entries) == 0 {
			entries = append(entries, nil)
		}
		entries[len(entries)-1] = append(entries[len(entries)-1], strings.TrimSpace(line))
	}
	for _, entry := range entries {
		if slices.ContainsFunc(entry[1:], func(line string) bool { return !strings.HasPrefix(line, "held by") }) {
			for _, line := range entry[1:] {
				lines = append(lines, entry[0]+" "+line)
			}
		}
	}
	return lines
}

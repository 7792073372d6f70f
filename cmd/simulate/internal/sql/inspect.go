package sql

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/cluster"
	"simulacrum/db/batcheval"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/replica"
	"simulacrum/sim"
)

// maxInspectedRows limits what one of the commands in this file prints.
const maxInspectedRows = 1000

// placedReplica is a replica on a running node.
type placedReplica struct {
	*replica.Replica
	node *cluster.Node
	sim  *sim.Sim
}

// replicaView is a command that prints the state of replicas. It reads the nodes' memory and
// storage directly, so no virtual time passes and it works on ranges that are unavailable.
type replicaView struct {
	columns []string // after the range and the node
	// onePerRange restricts the view to the leaseholder, or else the replica that has applied most.
	onePerRange bool
	rows        func(r placedReplica) ([][]string, error)
}

var (
	leasesView = replicaView{columns: []string{"status", "lease"}, rows: leaseRows}
	raftView   = replicaView{columns: []string{"state"}, rows: raftRows}
	locksView  = replicaView{columns: []string{"where", "key", "lock"}, onePerRange: true, rows: lockRows}
	txnsView   = replicaView{columns: []string{"transaction", "state"}, onePerRange: true, rows: txnRows}
)

// show prints the view for the range that arg names, or for all.
func (v replicaView) show(s *shell, arg string) {
	var id uint64
	if arg = strings.TrimSuffix(arg, ";"); arg != "" {
		var err error
		if id, err = strconv.ParseUint(strings.TrimPrefix(arg, "r"), 10, 63); err != nil || id == 0 {
			s.complain("%q is not a range: write r7, for example; .ranges lists them", arg)
			return
		}
	}
	replicas := s.world.replicas(kv.RangeID(id), v.onePerRange)
	if len(replicas) == 0 && id != 0 {
		s.complain("no running node has a replica of r%d: .ranges lists the ranges", id)
		return
	}
	columns, all, err := v.collect(replicas)
	if err != nil {
		s.complain("%v", err)
	}
	s.print(table("", columns, all[:min(len(all), maxInspectedRows)]))
	if more := len(all) - maxInspectedRows; more > 0 {
		fmt.Fprintf(s.out, "%d more rows are not shown.\n", more)
	}
}

// collect returns the view's table for some replicas, and the errors of those that cannot be read.
func (v replicaView) collect(replicas []placedReplica) (columns []string, all [][]string, errs error) {
	for _, r := range replicas {
		rows, err := v.rows(r)
		if err != nil {
			errs = errors.Join(errs, fmt.Errorf("r%d on %s: %w", r.RangeID(), r.node.Name(), err))
		}
		for _, row := range rows {
			all = append(all, append([]string{fmt.Sprintf("r%d", r.RangeID()), r.node.Name()}, row...))
		}
	}
	return append([]string{"range", "node"}, v.columns...), all, errs
}

// replicas returns the replicas of one range, or of all if id is 0, sorted by range and node.
func (w *world) replicas(id kv.RangeID, onePerRange bool) []placedReplica {
	var all []placedReplica
	for _, n := range w.stage.Cluster.Nodes() {
		if n.Server() == nil {
			continue
		}
		n.Server().VisitReplicas(func(r *replica.Replica) bool {
			if id == 0 || r.RangeID() == id {
				all = append(all, placedReplica{r, n, w.stage.Sim})
			}
			return true
		})
	}
	slices.SortStableFunc(all, func(a, b placedReplica) int {
		switch byRange := cmp.Compare(a.RangeID(), b.RangeID()); {
		case byRange != 0 || !onePerRange:
			return byRange
		case a.HoldsLease() && !b.HoldsLease():
			return -1
		case b.HoldsLease() && !a.HoldsLease():
			return 1
		}
		return cmp.Compare(b.State().AppliedIndex, a.State().AppliedIndex)
	})
	return slices.CompactFunc(all, func(a, b placedReplica) bool { return onePerRange && a.RangeID() == b.RangeID() })
}

func leaseRows(r placedReplica) ([][]string, error) {
	status := r.LeaseStatus(r.node.Server().Clock().Present())
	return [][]string{{status.String(), r.State().Lease.String()}}, nil
}

func raftRows(r placedReplica) ([][]string, error) {
	state := r.String()
	if r.IsLeader() {
		state += "\n" + strings.TrimSpace(r.ProgressString())
	}
	return [][]string{{state}}, nil
}

// lockRows lists the lock table, which has only contended and unreplicated locks, and then the
// intents and locks in storage.
func lockRows(r placedReplica) (rows [][]string, err error) {
	if locks := r.Requests().Locks(); locks.Len() > 0 {
		key := ""
		for line := range strings.Lines(locks.String()) {
			if text := strings.TrimSpace(line); strings.HasPrefix(line, " ") {
				rows = append(rows, []string{"lock table", key, text})
			} else {
				key = text
			}
		}
	}
	span := r.Desc().Span()
	if span.Key.Less(keys.Meta1) { // the first range spans the local keys, which are encoded differently
		span.Key = keys.Meta1
	}
	err = r.scanUnversioned(span, func(k keys.Key, engineKey, value []byte) error {
		record, err := mvcc.DecodeRecord(engineKey, value)
		if err == nil {
			rows = append(rows, []string{"storage", k.String(), record.String()})
		}
		return err
	})
	return rows, err
}

// txnRows lists the transaction records of a range, and the pushes that wait at them.
func txnRows(r placedReplica) (rows [][]string, err error) {
	err = r.scanUnversioned(keys.RangeLocalSpan(r.Desc().Span()), func(k keys.Key, engineKey, value []byte) error {
		if _, _, ok := keys.DecodeTxnRecordKey(k); !ok {
			return nil
		}
		txn, err := batcheval.DecodeRecord(engineKey, value)
		if err == nil {
			rows = append(rows, []string{kv.FormatTxnID(txn.ID), txn.String()})
		}
		return err
	})
	r.Requests().Waits().Visit(func(pusher, pushee kv.TxnID) {
		rows = append(rows, []string{kv.FormatTxnID(pusher), "waits for " + kv.FormatTxnID(pushee)})
	})
	return rows, err
}

// scanUnversioned calls fn for the stored keys of a span that have no timestamp.
func (r placedReplica) scanUnversioned(span keys.Span, fn func(k keys.Key, engineKey, value []byte) error) (err error) {
	engine := r.node.Server().StoreOf(r.RangeID()).Engine()
	if engine.Closed() {
		return errors.New("the node is shutting down")
	}
	scan := func() {
		it := engine.NewIter(mvcc.EncodeSpan(span))
		defer it.Close()
		for ok := it.First(); ok && err == nil; ok = it.Next() {
			k, ts, invalid := mvcc.DecodeKey(it.Key())
			if err = invalid; err == nil && ts.IsEmpty() {
				err = fn(k, it.Key(), it.Value())
			}
		}
		err = cmp.Or(err, it.Err())
	}
	r.sim.Aside(func() { engine.Aside(scan) })
	return err
}

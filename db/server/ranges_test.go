package server

import (
	"fmt"
	"strings"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/replica"
	"simulacrum/sim/env"
)

// splitAt is a key of a client, or of meta2 if it begins with @.
func splitAt(s string) keys.Key {
	if after, ok := strings.CutPrefix(s, "@"); ok {
		return keys.Meta2Key(dialogueKey(after))
	}
	return dialogueKey(s)
}

// ranges tells which replicas nodes have, and who leads, has the lease, and how far the
// index agrees.
func (d *dialogue) ranges() {
	for _, n := range d.w.nodes {
		if n.server == nil {
			d.say("  n%d is down", n.id)
			continue
		}
		n.server.Store().VisitReplicas(func(r *replica.Replica) bool {
			what := ""
			if r.IsLeader() {
				what += ", leads"
			}
			if r.HoldsLease() {
				what += ", has the lease"
			}
			r.VisitFrozen(func(waiter, merge kv.TxnID) {
				what += fmt.Sprintf(", %s waits there for %s", d.names[kv.FormatTxnID(waiter)], d.names[kv.FormatTxnID(merge)])
			})
			counted := d.count(n, r)
			if counted != r.State().Stats {
				what += fmt.Sprintf(", counts %+v where there are %+v", r.State().Stats, counted)
			}
			d.say("  n%d  r%d [%s, %s) generation %d%s%s", n.id, r.RangeID(), shortKey(r.Desc().StartKey), shortKey(r.Desc().EndKey), r.Desc().Generation,
				formatPlaces(r.Desc()), what)
			return true
		})
	}
}

// move asks the holder of a lease, once, to hand it over.
func (d *dialogue) move(id kv.RangeID, to kv.NodeID, background bool) {
	n, r := d.w.replica(id)
	if n == nil {
		d.say("  nobody has the lease")
		return
	}
	d.step(n, "move", background, func(t env.Task) (string, error) {
		if _, err := r.TransferLease(t, kv.StoreID(to)); err != nil {
			return "", err
		}
		return "ok", nil
	})
}

// leases tells what each node takes the leases of ranges for, and what is known of whoever
// holds them.
func (d *dialogue) leases(names []string) {
	for _, name := range names {
		for _, n := range d.w.nodes[:replicas] {
			if n.server == nil {
				d.say("  n%d is down", n.id)
				continue
			}
			r := n.server.Store().Replica(rangeID(name))
			l := r.State().Lease
			d.say("  n%d  %s: lease %d of n%d: %s", n.id, name, l.Sequence, l.Replica.NodeID, r.LeaseStatus(n.server.clock.Present()))
		}
	}
}

func shortKey(k keys.Key) string {
	switch {
	case k.HasPrefix(keys.ClientStart) && len(k) > 1:
		return string(k[1:])
	case k.HasPrefix(keys.Meta2) && len(k) > 2:
		return "@" + string(k[2:])
	}
	return k.String()
}

// count counts what the replica's range holds.
func (d *dialogue) count(n *node, r *replica.Replica) mvcc.Stats {
	s := r.Desc().Span()
	if s.Key.Less(keys.LocalEnd) {
		s.Key = keys.LocalEnd
	}
	all, err := mvcc.ComputeStats(n.server.Engine(), s)
	if err != nil {
		d.t.Fatal(err)
	}
	it := n.server.Engine().NewIter(mvcc.EncodeSpan(keys.RangeLocalSpan(r.Desc().Span())))
	defer it.Close()
	for ok := it.First(); ok; {
		k, _, err := mvcc.DecodeKey(it.Key())
		if err != nil {
			d.t.Fatal(err)
		}
		if _, _, record := keys.DecodeTxnRecordKey(k); !record {
			one, err := mvcc.ComputeStats(n.server.Engine(), keys.Span{Key: k})
			if err != nil {
				d.t.Fatal(err)
			}
			all.Add(one)
		}
		_, end := mvcc.EncodeSpan(keys.Span{Key: k})
		ok = it.SeekGE(end)
	}
	return all
}

// descriptorIn is the descriptor that a request writes where one belongs, or nil.
func descriptorIn(q kv.Request) *kv.RangeDescriptor {
	var val []byte
	switch q := q.(type) {
	case *kv.PutRequest:
		val = q.Value
	case *kv.ConditionalPutRequest:
		val = q.Value
	}
	if start, _, ok := keys.DecodeRangeLocal(q.Span().Key); !ok || !q.Span().Key.Equal(keys.RangeDescriptorKey(start)) {
		return nil
	}
	d, err := kv.ParseDescriptor(val)
	if err != nil {
		return nil
	}
	return d
}

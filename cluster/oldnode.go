package cluster

import (
	"simulacrum/cluster/internal/oldbuild"
	"simulacrum/db/codec"
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
	"simulacrum/db/server"
	"simulacrum/db/version"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
)

// OldBuild is the database of another commit.
type OldBuild = oldbuild.Build

// LinkedBuild returns the second build in this executable, or nil. simulate -from links one.
func LinkedBuild() *OldBuild { return linkedBuild() }

// operated is what faults and operators need of a running node of either build.
type operated interface {
	Drain(env.Task)
	Stop(env.Task)
	Guard(func()) bool
	Decommission(env.Task, kv.NodeID) error
	Configure(env.Task, func(*placement.Layout) error) error
	Wanted() (*placement.Layout, hlc.Timestamp)
}

// operated returns the running node, or nil.
func (n *Node) operated() operated {
	switch {
	case n.server != nil:
		return n.server
	case n.old != nil:
		return oldNode{n.old, n}
	}
	return nil
}

// startOld starts the code of another commit.
func (n *Node) startOld(t env.Task, e env.Env, cfg server.Config) (err error) {
	old := oldbuild.Config{
		NodeID: int32(cfg.NodeID), Cluster: uint64(cfg.Cluster), MaxOffset: cfg.MaxOffset, Join: cfg.Join, Locality: cfg.Locality.String(),
		Placement: cfg.Placement, MoreDisks: cfg.MoreDisks, RequirePasswords: cfg.RequirePasswords, Decommissioned: cfg.Decommissioned,
		HonorLevels: cfg.Isolation.Honor, UpgradeAll: cfg.Isolation.Upgrade, DefaultLevel: uint8(cfg.Isolation.Default),
		JoinVersion: int(cfg.JoinVersion), Observer: (*oldEvents)(n),
	}
	for _, d := range cfg.Ranges {
		old.Ranges = append(old.Ranges, d.Encode(nil))
	}
	for _, key := range cfg.StoreKeys {
		old.StoreKeys = append(old.StoreKeys, key)
	}
	stored, err := version.Stored(e.FS()) // the first disk is marked first
	if err != nil {
		return err
	}
	old.DiskVersion = int(stored)
	n.old, err = n.cluster.upgrade.Old.Start(t, e, old)
	return err
}

// readsOld reports whether this build could decode a value of the node's old build. If not, it ends the
// run with a violation, since the checks cannot continue.
func (n *Node) readsOld(what string, err error) bool {
	if err != nil {
		n.cluster.upgrade.problem("the new build cannot decode a %s of the old build on %s: %v", what, n.Name(), err)
		n.cluster.sim.Halt()
	}
	return err == nil
}

func decodeOld[T any](n *Node, what string, encoded []byte, decode func(*codec.Reader) T) (T, bool) {
	r := codec.NewReader(encoded)
	value := decode(r)
	return value, n.readsOld(what, r.Done())
}

// oldNode implements operated.
type oldNode struct {
	oldbuild.Node
	node *Node
}

func (o oldNode) Decommission(t env.Task, id kv.NodeID) error {
	return o.Node.Decommission(t, int32(id))
}

func (o oldNode) Configure(t env.Task, change func(*placement.Layout) error) error {
	return o.Node.Configure(t, func(text string) (string, error) {
		layout, err := placement.ParseLayout(text)
		if !o.node.readsOld("placement", err) {
			return "", err
		}
		err = change(layout)
		return layout.String(), err
	})
}

func (o oldNode) Wanted() (layout *placement.Layout, since hlc.Timestamp) {
	if text, at := o.Node.Wanted(); text != "" {
		var err error
		layout, err = placement.ParseLayout(text)
		o.node.readsOld("placement", err)
		since, _ = decodeOld(o.node, "timestamp", at, hlc.Decode)
	}
	return layout, since
}

// oldReplica implements Replica with the state at the time of its creation.
type oldReplica struct {
	oldbuild.Replica
	self  kv.ReplicaDescriptor
	state replica.State
}

func (r *oldReplica) RangeID() kv.RangeID        { return r.state.Desc.RangeID }
func (r *oldReplica) Self() kv.ReplicaDescriptor { return r.self }
func (r *oldReplica) Desc() *kv.RangeDescriptor  { return r.state.Desc }
func (r *oldReplica) State() *replica.State      { return &r.state }

func (n *Node) decodeReplica(r oldbuild.Replica) (_ *oldReplica, ok bool) {
	s := r.State()
	self, selfOK := decodeOld(n, "replica descriptor", s.Self, kv.DecodeReplicaDescriptor)
	desc, descOK := decodeOld(n, "range descriptor", s.Desc, kv.DecodeRangeDescriptor)
	lease, leaseOK := decodeOld(n, "lease", s.Lease, kv.DecodeLease)
	state := replica.State{Desc: desc, Lease: lease, AppliedIndex: s.AppliedIndex, LeaseAppliedIndex: s.LeaseAppliedIndex}
	state.Stats.LiveBytes = s.LiveBytes
	return &oldReplica{r, self, state}, selfOK && descOK && leaseOK
}

const anyRange kv.RangeID = 0

// oldReplicas returns the node's replicas of a range, if it runs the old build.
func (n *Node) oldReplicas(id kv.RangeID) (all []*oldReplica) {
	if n.old == nil {
		return nil
	}
	for _, r := range n.old.Replicas() {
		if id != anyRange && r.RangeID() != int64(id) {
			continue
		}
		if decoded, ok := n.decodeReplica(r); ok {
			all = append(all, decoded)
		}
	}
	return all
}

// carryOutOnOld is carryOut for a range whose leaseholder runs the old build.
func (c *Cluster) carryOutOnOld(ask asked, to string) (*Node, func(env.Task) bool) {
	for _, n := range c.nodes {
		for _, r := range n.oldReplicas(ask.id) {
			if !r.Online() || !r.HasValidLease() {
				continue
			}
			switch ask.kind {
			case nemesis.MoveLease:
				return n, c.moveLease(r, to, n, func(t env.Task, store kv.StoreID) bool { return r.TransferLease(t, int32(store)) })
			case nemesis.Divide:
				return n, r.Split
			case nemesis.CutLog:
				return n, r.TruncateLog
			}
			if q := c.rearrangement(ask, r.Desc(), to, n); q != nil {
				return n, func(t env.Task) bool { return r.Send(t, n.batchOf(ask.id, q).Encode(nil)) == nil }
			}
		}
	}
	return nil, nil
}

// oldEvents is a node as the oldbuild.Observer of its old build.
type oldEvents Node

func (o *oldEvents) observe(r oldbuild.Replica, fn func(OldObserver, Replica)) {
	if observer, ok := o.cluster.cfg.Observer.(OldObserver); ok {
		if decoded, ok := (*Node)(o).decodeReplica(r); ok {
			fn(observer, decoded)
		}
	}
}

func (o *oldEvents) Applied(r oldbuild.Replica, index uint64, command []byte, why uint8) {
	if c := new(replica.Command); (*Node)(o).readsOld("command", c.Decode(command)) {
		o.observe(r, func(to OldObserver, r Replica) { to.OldApplied(r, index, c, replica.Rejection(why)) })
	}
}

func (o *oldEvents) Synced(r oldbuild.Replica, index uint64) {
	o.observe(r, func(to OldObserver, r Replica) { to.OldSynced(r, index) })
}

func (o *oldEvents) Closes(r oldbuild.Replica, timestamp []byte) {
	if ts, ok := decodeOld((*Node)(o), "timestamp", timestamp, hlc.Decode); ok {
		o.observe(r, func(to OldObserver, r Replica) { to.OldCloses(r, ts) })
	}
}

func (o *oldEvents) Connected(node, client string) func(batch, txn []byte) {
	if o.cluster.cfg.Clients == nil {
		return nil
	}
	follower := o.cluster.cfg.Clients.Connected(node, client)
	if follower == nil {
		return nil
	}
	return func(batch, txn []byte) {
		ba, batchOK := decodeOld((*Node)(o), "batch", batch, kv.DecodeBatchRequest)
		x, txnOK := decodeOld((*Node)(o), "transaction", txn, kv.DecodeTxn)
		if observer := follower.Begin(); observer != nil && batchOK && txnOK {
			observer.Sends(ba, x)
		}
	}
}

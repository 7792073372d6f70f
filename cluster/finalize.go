package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/version"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

const (
	finalizePause   = 500 * time.Millisecond // between two attempts
	finalizeTimeout = 15 * time.Second       // of one attempt
)

// finalization is an operator who repeats SET CLUSTER SETTING version on one node after another. The
// operator stops after an attempt that fails while some node has the old build.
type finalization struct {
	*upgrade
	next    int       // the index of the node for the next attempt
	attempt *sim.Proc // on which an attempt is running, or nil
	ended   int64
}

var _ nemesis.Finalizer = (*Cluster)(nil)

// Heal implements nemesis.Effect.
func (*finalization) Heal() {}

// Count implements nemesis.Effect. It is 1 once the finalization has succeeded or was refused.
func (f *finalization) Count() int64 { return f.ended }

// Finalize implements nemesis.Finalizer. It replaces an earlier operator, whose last attempt continues.
func (c *Cluster) Finalize(name string) nemesis.Effect {
	f := &finalization{upgrade: c.upgrade, next: slices.Index(c.nodes, c.node(name))}
	if c.upgrade != nil {
		c.upgrade.operator, c.upgrade.Pending = f, errors.New("no attempt has ended")
		f.poll()
	}
	return f
}

func (f *finalization) poll() {
	if f.ended > 0 || f.operator != f {
		return
	}
	f.noteFence() // the last member without it may have left
	for range f.cluster.nodes {
		if f.attempt != nil && f.attempt.Alive() {
			break
		}
		n := f.cluster.nodes[f.next%len(f.cluster.nodes)]
		if f.next++; n.Running() && n.Joined() {
			f.attempt = n.machine.Proc()
			f.attempt.Go("nemesis: finalizes", func(t env.Task) { f.try(t, n) })
		}
	}
	f.cluster.sim.Schedule(finalizePause, "nemesis: finalization", f.poll)
}

// try makes one attempt on a node.
func (f *finalization) try(t env.Task, n *Node) {
	t.SetDeadline(n.env.Mono() + finalizeTimeout)
	err := f.decommissionLost(t, n)
	if err == nil {
		err = setVersion(t, n, version.Newest.String())
	}
	finalized := err == nil
	switch f.attempt = nil; {
	case finalized:
		f.checkFinalized(n)
		f.ended, f.FinalizedIn = 1, cmp.Or(f.FinalizedIn, f.cluster.sim.Events())
	case f.isPremature():
		n.env.Log("the finalization is premature: %v", err)
		f.ended, f.Premature, err = 1, f.Premature+1, nil
	default:
		n.env.Log("finalizing: %v", err)
	}
	if f.operator == f {
		f.Pending = err
	}
	if finalized {
		f.checkIrreversible(t, n)
	}
}

// checkIrreversible checks that a finalized cluster refuses to return to the oldest version, and to
// take one that no build has. Before that, it must accept the version of a release of CockroachDB.
func (f *finalization) checkIrreversible(t env.Task, n *Node) {
	if err := setVersion(t, n, "20.1"); err != nil && sqlstate.CodeOf(err) == sqlstate.InvalidParameterValue {
		f.problem("%s has refused the version of a release of CockroachDB: %v", n.Name(), err)
	}
	for _, v := range []string{version.Oldest.String(), "999"} {
		if setVersion(t, n, v) == nil {
			f.problem("%s has accepted version %s after the finalization", n.Name(), v)
		}
	}
}

func setVersion(t env.Task, n *Node, v string) error {
	return n.exec(t, fmt.Sprintf("SET CLUSTER SETTING version = '%s'", v))
}

// isPremature reports whether some node is on the old build, and will not be refused by it.
func (f *finalization) isPremature() bool {
	return f.OldVersion() < version.Newest && slices.ContainsFunc(f.members, func(m *member) bool {
		n := f.cluster.NodeOf(m.id)
		return n != nil && n.Joined() && cmp.Or(f.Only, n.build) == BuildOld && m.ran == BuildOld
	})
}

// decommissionLost removes the members whose disks are lost, since they block a finalization.
func (f *finalization) decommissionLost(t env.Task, n *Node) error {
	for _, m := range f.members {
		if f.cluster.NodeOf(m.id) != nil || n.server == nil {
			continue
		}
		if err := n.server.Decommission(t, m.id); err != nil {
			return err
		}
	}
	return nil
}

// checkFinalized checks that all members have the newest version.
func (f *finalization) checkFinalized(gateway *Node) {
	for _, m := range f.staying() {
		active := max(m.active, m.joined)
		if s := f.cluster.ServerOf(m.id); s != nil {
			active = s.Version()
		}
		if active < version.Newest {
			f.problem("the finalization has succeeded on %s, but n%d has version %s", gateway.Name(), m.id, active)
		}
	}
}

// exec runs a statement as root on a running node.
func (n *Node) exec(t env.Task, sql string) error {
	if n.old != nil {
		return n.old.Exec(t, sql)
	}
	c, err := client.Open(t, n.server.RPC(), n.Name(), conn.Options{})
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Exec(t, sql)
	return err
}

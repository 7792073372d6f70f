package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"simulacrum/cluster/internal/oldbuild"
	"simulacrum/db/kv"
	"simulacrum/db/server"
	"simulacrum/db/version"
	"simulacrum/sim/env"
)

// Build is one of the two builds of a cluster, as the fault upgrade numbers them.
type Build int

// The builds.
const (
	BuildOld Build = iota + 1
	BuildNew
)

// Upgrade configures a cluster whose initial nodes start on the old build. Spares have the new one.
type Upgrade struct {
	// Old is the old build. If it is nil, this build stands in, without its newest version. Of its SQL
	// connections, Config.Clients sees only the batches that end transactions.
	Old *OldBuild
	// Only, if not 0, makes all nodes run one build at its newest version. Upgrades are then restarts.
	Only Build
}

// OldVersion returns the newest version of the old build.
func (u *Upgrade) OldVersion() version.Version {
	if u.Old != nil {
		return version.Version(u.Old.Newest)
	}
	return version.OfRelease(version.Newest.Release() - 1)
}

// UpgradeLog records the changes of the builds and versions of a cluster.
type UpgradeLog struct {
	Upgrades, Rollbacks int64 // starts on the other build
	Refusals            int64 // by the old build, of a store or of the cluster
	Premature           int64 // finalizations that found a node on the old build
	// FencedIn is the event in which the last member began to store a version beyond the old build, and
	// FinalizedIn that in which a finalization first succeeded. Both may be 0.
	FencedIn, FinalizedIn uint64
	// Pending is the last error of a finalization that is still being tried, or nil.
	Pending error
	// Problems are the first violations, and Event is the event of the very first.
	Problems []string
	Event    uint64
}

// maxUpgradeProblems limits UpgradeLog.Problems.
const maxUpgradeProblems = 5

// upgrade is the state of a cluster with Config.Upgrade.
type upgrade struct {
	Upgrade
	UpgradeLog
	cluster  *Cluster
	members  []*member       // in the order of their first starts
	highest  version.Version // that any node has begun to store
	operator *finalization   // the latest, or nil
}

// member is the state of one node ID.
type member struct {
	id      kv.NodeID
	joined  version.Version
	offered version.Version // the highest that it has begun to store
	active  version.Version // when its last process ended
	ran     Build           // at its last start
}

func (c *Cluster) enableUpgrade(cfg Upgrade) {
	u := &upgrade{Upgrade: cfg, cluster: c, highest: cfg.OldVersion()}
	if c.upgrade = u; cfg.Only == BuildNew {
		u.highest = version.Newest
	}
	for _, n := range c.nodes {
		if n.build = BuildNew; n.joined {
			n.build = BuildOld
		}
	}
	c.Network().OnUndecodable(func(from, to string, err error) {
		u.problem("%s cannot decode a message from %s: %v", u.describe(to), u.describe(from), err)
	})
}

// UpgradeLog returns the log so far. The cluster must have Config.Upgrade.
func (c *Cluster) UpgradeLog() UpgradeLog { return c.upgrade.UpgradeLog }

func (u *upgrade) problem(format string, args ...any) {
	s := u.cluster.sim
	if u.Event = cmp.Or(u.Event, s.Events()); len(u.Problems) < maxUpgradeProblems {
		u.Problems = append(u.Problems, s.Now().String()+": "+fmt.Sprintf(format, args...))
	}
}

// describe returns the name of an endpoint with its build. Clients have the new one.
func (u *upgrade) describe(name string) string {
	if n, ok := u.cluster.byName[name].(*Node); ok && u.member(n).ran == BuildOld {
		return name + " (old build)"
	}
	return name + " (new build)"
}

// member returns the member on a node's present disk. It admits one that has not started before.
func (u *upgrade) member(n *Node) *member {
	if i := slices.IndexFunc(u.members, func(m *member) bool { return m.id == n.id }); i >= 0 {
		return u.members[i]
	}
	m := &member{id: n.id, joined: u.highest, offered: u.highest}
	u.members = append(u.members, m)
	return m
}

// admitted implements server.Config.Admitted.
func (u *upgrade) admitted(env.Task) (ids []kv.NodeID, _ error) {
	for _, m := range u.members {
		ids = append(ids, m.id)
	}
	return ids, nil
}

// staying returns the members that have their disks, and were not asked to leave.
func (u *upgrade) staying() []*member {
	return slices.DeleteFunc(slices.Clone(u.members), func(m *member) bool {
		n := u.cluster.NodeOf(m.id)
		return n == nil || n.Leaves() || n.Left() || n.Rotten()
	})
}

// SetVersion implements nemesis.Target.
func (c *Cluster) SetVersion(name string, number int) bool {
	n, isNode := c.byName[name].(*Node)
	build := cmp.Or(Build(number), BuildNew)
	if c.upgrade == nil || !isNode || build > BuildNew || build == n.build {
		return false
	}
	n.build = build
	return true
}

// boot starts the node's build. If the old build refuses, it starts the new one, as an operator would.
func (u *upgrade) boot(t env.Task, n *Node, cfg server.Config) error {
	m := u.member(n)
	cfg.JoinVersion, cfg.Admitted = m.joined, u.admitted
	cfg.Activating = func(v version.Version) error {
		u.noteActivation(m, v)
		return nil
	}
	if cmp.Or(u.Only, n.build) == BuildOld {
		before := n.hashFiles()
		err := u.start(t, n, BuildOld, cfg)
		if !errors.Is(err, oldbuild.ErrRefused) && !errors.As(err, new(*version.UnsupportedError)) {
			return err
		}
		if m.offered <= u.OldVersion() {
			u.problem("the old build refused the store of %s, which no finalization had reached", n.Name())
		} else if n.hashFiles() != before && !n.Rotten() {
			u.problem("the old build changed the files of %s before it refused them", n.Name())
		} else if u.Old == nil && !strings.Contains(err.Error(), " to "+u.OldVersion().String()) {
			u.problem("the old build refused the store of %s, and did not name the versions that it supports: %v", n.Name(), err)
		}
		n.env.Log("the old build refuses to start: %v", err)
		u.Refusals, n.build = u.Refusals+1, BuildNew
	}
	return u.start(t, n, BuildNew, cfg)
}

// start starts one build, and checks the version with which it comes up.
func (u *upgrade) start(t env.Task, n *Node, build Build, cfg server.Config) (err error) {
	if build == BuildOld {
		cfg.NewestVersion = u.OldVersion()
	}
	if build == BuildOld && u.Old != nil {
		err = n.startOld(t, n.env, cfg)
	} else {
		n.server, err = server.Start(t, n.env, cfg)
	}
	if err != nil {
		return err
	}
	m := u.member(n)
	switch {
	case n.Rotten(): // its disk may lose what it has synced
	case build == BuildOld && max(m.active, m.joined) > u.OldVersion():
		u.problem("%s has started on the old build, although it had version %s", n.Name(), max(m.active, m.joined))
	case n.server != nil && n.server.Version() < m.active:
		u.problem("the version of %s has decreased from %s to %s", n.Name(), m.active, n.server.Version())
	}
	if m.ran == BuildOld && build == BuildNew {
		u.Upgrades++
	} else if m.ran == BuildNew && build == BuildOld {
		u.Rollbacks++
	}
	m.ran = build
	return nil
}

// noteActivation checks that a release becomes active only after all members have its fence, which
// proves that their builds support it.
func (u *upgrade) noteActivation(m *member, v version.Version) {
	if v > u.highest && u.operator == nil {
		u.problem("n%d activates version %s without a finalization", m.id, v)
	}
	m.offered, u.highest = max(m.offered, v), max(u.highest, v)
	if v > u.OldVersion() && !u.noteFence() && !v.IsFence() {
		u.problem("n%d activates version %s before all members have excluded the old build", m.id, v)
	}
}

// noteFence reports whether all members are beyond the old build's versions, and sets FencedIn.
func (u *upgrade) noteFence() bool {
	if u.FencedIn == 0 && !slices.ContainsFunc(u.staying(), func(m *member) bool { return m.offered <= u.OldVersion() }) {
		u.FencedIn = u.cluster.sim.Events()
	}
	return u.FencedIn != 0
}

// hashFiles returns a hash of the names and contents of all files of the node.
func (n *Node) hashFiles() uint64 {
	h := xxhash.New()
	for _, d := range n.Disks() {
		for f := range d.Walk() {
			if _, _ = h.WriteString(f.Path); !f.Dir {
				_, _ = h.Write(f.Bytes())
			}
		}
	}
	return h.Sum64()
}

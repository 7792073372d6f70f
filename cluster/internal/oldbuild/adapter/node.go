package adapter

import (
	"simulacrum/cluster/internal/forced"
	"simulacrum/cluster/internal/oldbuild"
	"simulacrum/db/gossip"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
	"simulacrum/db/server"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/sim/env"
)

// Build returns the database as the build of a commit.
func Build(commit string) *oldbuild.Build {
	return &oldbuild.Build{Commit: commit, Newest: newest, Start: start, CheckRecord: checkRecord}
}

// node implements oldbuild.Node.
type node struct{ *server.Server }

func start(t env.Task, e env.Env, c oldbuild.Config) (_ oldbuild.Node, err error) {
	n := &node{}
	watcher := observer{n, c.Observer}
	cfg := server.Config{
		NodeID: kv.NodeID(c.NodeID), Cluster: gossip.ClusterID(c.Cluster), MaxOffset: c.MaxOffset, Join: c.Join, Placement: c.Placement,
		MoreDisks: c.MoreDisks, RequirePasswords: c.RequirePasswords, Decommissioned: c.Decommissioned, Observer: watcher, Clients: watcher,
		Isolation: kv.IsolationPolicy{Honor: c.HonorLevels, Upgrade: c.UpgradeAll, Default: kv.Isolation(c.DefaultLevel)},
	}
	if cfg.Locality, err = placement.ParseLocality(c.Locality); err != nil {
		return nil, err
	}
	for _, key := range c.StoreKeys {
		cfg.StoreKeys = append(cfg.StoreKeys, key)
	}
	for _, encoded := range c.Ranges {
		d, err := kv.ParseDescriptor(encoded)
		if err != nil {
			return nil, err
		}
		cfg.Ranges = append(cfg.Ranges, d)
	}
	forced.Install(&cfg)
	if n.Server, err = startServer(t, e, cfg, c); err != nil {
		return nil, err
	}
	return n, nil
}

func (n *node) Replicas() (all []oldbuild.Replica) {
	for _, s := range n.Stores() {
		s.Store.VisitReplicas(func(r *replica.Replica) bool {
			all = append(all, nodeReplica{n, r})
			return true
		})
	}
	return all
}

func (n *node) Exec(t env.Task, sql string) error {
	c, err := client.Open(t, n.RPC(), n.Env().Name(), conn.Options{})
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Exec(t, sql)
	return err
}

func (n *node) Decommission(t env.Task, id int32) error {
	return n.Server.Decommission(t, kv.NodeID(id))
}

func (n *node) Configure(t env.Task, change func(string) (string, error)) error {
	return n.Server.Configure(t, func(l *placement.Layout) error {
		text, err := change(l.String())
		if err != nil {
			return err
		}
		changed, err := placement.ParseLayout(text)
		if err == nil {
			*l = *changed
		}
		return err
	})
}

func (n *node) Wanted() (string, []byte) {
	layout, since := n.Server.Wanted()
	if layout == nil {
		return "", nil
	}
	return layout.String(), since.Encode(nil)
}

func (n *node) ClockWall() int64 { return n.Clock().Last().Wall }

package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/version"
	"simulacrum/internal/node/socket"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

// errOtherCluster is the refusal of a node whose store belongs to another cluster.
const errOtherCluster = socket.RefusedError("the nodes belong to different clusters")

const (
	joinPause   = 200 * time.Millisecond
	joinTimeout = 15 * time.Second // of one attempt
	// peerCheckTime is short, because peers that are starting too do not answer.
	peerCheckTime = 300 * time.Millisecond
)

// join asks the peers in turn for a node ID, until one answers or refuses.
func (n *Node) join(ctx context.Context, peers []string) (Response, error) {
	defer n.startup.wait.Store(nil)
	for i := 0; ctx.Err() == nil; i++ {
		peer := peers[i%len(peers)]
		attempt, cancel := context.WithTimeout(ctx, joinTimeout)
		go ReportWaits(attempt, peer, n.cfg.Certs, func(wait string) { n.waitingToJoin(peer, wait) })
		r, err := n.security.ask(attempt, peer, Request{Op: opJoin, Format: version.Oldest.Release(), Newest: version.Newest.Release()})
		cancel()
		switch {
		case err == nil:
			return r, nil
		case r.Mistake != nil:
			return r, r.Mistake
		case isRefusal(err):
			return r, &run.UsageError{What: fmt.Sprintf("cannot join %s: %v", peer, err), Remedy: remedyFor(err)}
		}
		n.waitingToJoin(peer, err.Error()+" (the first node of a cluster starts without -join)")
		time.Sleep(joinPause)
	}
	return Response{}, ctx.Err()
}

// waitingToJoin reports to the log and to clients why a peer has not admitted the node.
func (n *Node) waitingToJoin(peer, reason string) {
	const format = "waiting to join %s: %s"
	wait := fmt.Sprintf(format, peer, reason)
	n.startup.wait.Store(&wait)
	n.log.limited(format, peer, reason)
}

// admit issues the ID of a joining node. It reads the version after counting the ID, so a concurrent
// finalization either finds the ID or has already reached this node.
func (n *Node) admit(t env.Task, q Request) (Response, error) {
	if err := n.checkJoiner(q); err != nil { // so that its retries leave no unused IDs
		return Response{}, err
	}
	count, err := n.server.DB().Inc(t, keys.NodeIDCounterKey, 1)
	if err == nil {
		err = n.checkJoiner(q)
	}
	return Response{Node: n.store.Cluster.Founders + kv.NodeID(count), Cluster: n.store.Cluster, Version: n.server.Version()}, err
}

// checkJoiner returns an error unless the build of a joining node supports the cluster's version.
func (n *Node) checkJoiner(q Request) error {
	active, newest := n.server.Version(), max(q.Format, q.Newest)
	if active < version.OfRelease(q.Format) || active > version.OfRelease(newest) {
		return &run.UsageError{What: fmt.Sprintf("the cluster has version %s, and the joining build supports %d to %d", active, q.Format, newest), Remedy: "use the build of the other nodes"}
	}
	return nil
}

// admitted implements server.Config.Admitted.
func (n *Node) admitted(t env.Task) (ids []kv.NodeID, _ error) {
	counter, err := n.server.DB().Get(t, keys.NodeIDCounterKey)
	last := n.store.Cluster.Founders
	if counter.Exists {
		last += kv.NodeID(binary.BigEndian.Uint64(counter.Bytes))
	}
	for id := range last {
		ids = append(ids, id+1)
	}
	return ids, err
}

// checkPeers returns an error if all peers belong to other clusters. They would refuse every
// connection in any case; this only reports the mistake at once.
func (n *Node) checkPeers(peers []string, limit time.Duration) error {
	if len(peers) == 0 || n.cfg.Routes != nil {
		return nil
	}
	foreign := make(chan bool, len(peers))
	for _, peer := range peers {
		go func() {
			c, err := n.dial(peer)
			if err == nil {
				c.Close()
			}
			foreign <- errors.Is(err, errOtherCluster)
		}()
	}
	timeout := time.After(limit)
	for range peers {
		select {
		case isForeign := <-foreign:
			if !isForeign {
				return nil
			}
		case <-timeout:
			return nil
		}
	}
	return n.store.refuse("the store belongs to another cluster than "+peers[0], "correct -join, or join with an empty -store")
}

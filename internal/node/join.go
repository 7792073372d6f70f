package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"simulacrum/internal/socket"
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
	for i := 0; ctx.Err() == nil; i++ {
		peer := peers[i%len(peers)]
		attempt, cancel := context.WithTimeout(ctx, joinTimeout)
		r, err := n.security.ask(attempt, peer, Request{Op: opJoin, Format: Format})
		cancel()
		switch {
		case err == nil:
			return r, nil
		case isRefusal(err):
			return r, &run.UsageError{What: fmt.Sprintf("cannot join %s: %v", peer, err), Remedy: certificateRemedy}
		}
		n.log.limited("waiting to join %s: %v (the first node of a cluster starts without -join)", peer, err)
		time.Sleep(joinPause)
	}
	return Response{}, ctx.Err()
}

// checkPeers returns an error if all peers belong to other clusters. They would refuse every
// connection in any case; this only reports the mistake at once.
func (n *Node) checkPeers(peers []string) error {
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
	timeout := time.After(peerCheckTime)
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

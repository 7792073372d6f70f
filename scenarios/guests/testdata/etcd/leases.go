package main

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

const leasedPrefix = "held/"

// minTTL is the shortest lease that etcd grants with its default election timeout, in seconds.
const minTTL = 2

// retryPause keeps a client from spinning while members refuse connections.
const retryPause = 200 * time.Millisecond

// newestLease is the lease that this client was granted last. Other workloads attach keys to it too.
var newestLease atomic.Int64

// holdLease takes a lease and attaches keys to it. It keeps the lease alive for a while, at times
// too late, and then revokes or abandons it.
func holdLease() {
	id, ttl := unique(), minTTL+rand.Int64N(2)
	if grant(anyNode(), id, ttl) != nil {
		return
	}
	newestLease.Store(id)
	for range 1 + rand.IntN(2) {
		attach(anyNode(), id)
	}
	for range rand.IntN(pick(3, 20)) {
		pause := time.Duration(ttl) * time.Second / 3
		if oneIn(12) {
			pause *= 4
		}
		time.Sleep(rand.N(pause))
		switch {
		case oneIn(8):
			attach(anyNode(), id)
		case oneIn(8):
			inspect(anyNode(), id, ttl)
		}
		if gone, _ := keepAlive(anyNode(), id); gone {
			return
		}
	}
	if oneIn(3) {
		revoke(anyNode(), id)
	}
}

// holdSession keeps a lease alive for as long as it can, as the holder of a lock does. Like etcd's
// client library, it stays with one member until a renewal fails.
func holdSession() {
	n, id := anyNode(), unique()
	if grant(n, id, minTTL) != nil {
		return
	}
	attach(n, id)
	for {
		gone, err := keepAlive(n, id)
		switch {
		case gone:
			return
		case err != nil:
			n = anyNode()
			time.Sleep(retryPause)
		default:
			time.Sleep(minTTL * time.Second / 3)
		}
	}
}

// abandonLease leaves a key to expire. The other workloads may renew or revoke all their leases,
// and the check of expiry would then have nothing to judge.
func abandonLease() {
	n, id := anyNode(), unique()
	for grant(n, id, minTTL) != nil {
		time.Sleep(retryPause)
		n, id = anyNode(), unique()
	}
	attach(n, id)
}

func grant(n *node, id, ttl int64) error {
	return record(n, "lease", []action{{"w", "lease/ids", id}}, func(ctx context.Context) ([]any, error) {
		response, err := n.LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: id, TTL: ttl})
		return []any{1000 * response.GetTTL()}, err
	})
}

// keepAlive renews a lease, and reports whether it has ended.
func keepAlive(n *node, id int64) (gone bool, err error) {
	err = record(n, "keep-alive", []action{{"w", "lease/ids", id}}, func(ctx context.Context) ([]any, error) {
		stream, err := n.LeaseKeepAlive(n.withToken(ctx))
		if err != nil {
			return nil, err
		}
		if err := stream.Send(&pb.LeaseKeepAliveRequest{ID: id}); err != nil {
			return nil, err
		}
		response, err := stream.Recv()
		gone = err == nil && response.TTL <= 0
		if gone {
			return []any{nil}, nil
		}
		return []any{1000 * response.GetTTL()}, err
	})
	return gone, err
}

func inspect(n *node, id, ttl int64) {
	response, err := n.LeaseTimeToLive(context.Background(), &pb.LeaseTimeToLiveRequest{ID: id, Keys: oneIn(2)})
	// A new leader extends all leases by an election timeout, which is less than any TTL.
	if err == nil && response.TTL > 0 && (response.GrantedTTL != ttl || response.TTL > 2*ttl) {
		violation("a lease reports a TTL that was not granted", "%s answered {%v} for a lease of %d s", n.name, response, ttl)
	}
}

func attach(n *node, id int64) {
	value := uniqueValue()
	_ = record(n, "lease", []action{{"add", "lease/keys", []int64{id, number(value)}}}, func(ctx context.Context) ([]any, error) {
		_, err := n.Put(ctx, &pb.PutRequest{Key: append([]byte(leasedPrefix), value...), Value: value, Lease: id})
		if is(err, rpctypes.ErrLeaseNotFound) {
			return []any{nil}, nil
		}
		return nil, err
	})
}

// revoke ends a lease. If the lease is not found, it has ended too.
func revoke(n *node, id int64) {
	_ = record(n, "lease", []action{{"del", "lease/ids", id}}, func(ctx context.Context) ([]any, error) {
		_, err := n.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: id})
		if is(err, rpctypes.ErrLeaseNotFound) {
			return nil, nil
		}
		return nil, err
	})
}

func readLeasedKeys() { _ = readLeasedKeysAt(anyNode()) }

func readLeasedKeysAt(n *node) error {
	return record(n, "read", []action{{F: "r", Key: "lease/keys"}}, func(ctx context.Context) ([]any, error) {
		response, err := n.Range(ctx, &pb.RangeRequest{Key: []byte(leasedPrefix), RangeEnd: prefixEnd(leasedPrefix)})
		found := []int64{}
		for _, kv := range response.GetKvs() {
			found = append(found, number(kv.Value))
		}
		return []any{found}, err
	})
}

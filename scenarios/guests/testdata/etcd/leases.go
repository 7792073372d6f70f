package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"strconv"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// leases holds two leases at a time, and reads which keys of all clients are there.
func leases() {
	for range 2 {
		go func() {
			for ; ; time.Sleep(rand.N(time.Second)) {
				hold(unique())
			}
		}()
	}
	for ; ; time.Sleep(rand.N(400 * time.Millisecond)) {
		read(anyNode())
	}
}

// hold takes a lease and attaches keys to it. It keeps the lease alive for a while, at times too late, and then revokes or abandons it.
func hold(id int64) {
	ttl := 2 + rand.Int64N(2) // seconds; 2 is the least with the default election timeout
	if grant(anyNode(), id, ttl) != nil {
		return
	}
	for range 1 + rand.IntN(3) {
		attach(anyNode(), id)
	}
	for range rand.IntN(12) {
		pause := time.Duration(ttl) * time.Second / 2
		if rand.IntN(8) == 0 {
			pause *= 3
		}
		time.Sleep(rand.N(pause))
		if rand.IntN(6) == 0 {
			attach(anyNode(), id)
		} else if gone := keepAlive(anyNode(), id); gone {
			return
		}
	}
	if rand.IntN(2) == 0 {
		revoke(anyNode(), id)
	}
}

// grant goes past the library, which would let etcd choose the id, and would repeat the request.
func grant(n node, id, ttl int64) error {
	return operation(n, "grant", []action{{"w", "leases", id}}, func(ctx context.Context) ([]any, error) {
		answer, err := etcdserverpb.NewLeaseClient(n.ActiveConnection()).LeaseGrant(ctx, &etcdserverpb.LeaseGrantRequest{ID: id, TTL: ttl})
		return []any{1000 * answer.GetTTL()}, err
	})
}

func keepAlive(n node, id int64) (gone bool) {
	_ = operation(n, "keep-alive", []action{{"w", "leases", id}}, func(ctx context.Context) ([]any, error) {
		answer, err := n.KeepAliveOnce(ctx, clientv3.LeaseID(id))
		if gone = errors.Is(err, rpctypes.ErrLeaseNotFound); gone {
			return []any{nil}, nil
		} else if err != nil {
			return nil, err
		}
		return []any{1000 * answer.TTL}, nil
	})
	return gone
}

func attach(n node, id int64) {
	key := unique()
	_ = operation(n, "attach", []action{{"add", "keys", []int64{id, key}}}, func(ctx context.Context) ([]any, error) {
		name := strconv.FormatInt(key, 10)
		_, err := n.Put(ctx, "held/"+name, name, clientv3.WithLease(clientv3.LeaseID(id)))
		if errors.Is(err, rpctypes.ErrLeaseNotFound) {
			return []any{nil}, nil
		}
		return nil, err
	})
}

// revoke leaves the outcome unknown if the lease is not found: the library repeats the request, and an earlier try may have revoked it.
func revoke(n node, id int64) {
	_ = operation(n, "revoke", []action{{"del", "leases", id}}, func(ctx context.Context) ([]any, error) {
		_, err := n.Revoke(ctx, clientv3.LeaseID(id))
		return nil, err
	})
}

func read(n node) {
	_ = operation(n, "read", []action{{F: "r", Key: "keys"}}, func(ctx context.Context) ([]any, error) {
		answer, err := n.Get(ctx, "held/", clientv3.WithPrefix())
		if err != nil {
			return nil, err
		}
		found := []int64{}
		for _, kv := range answer.Kvs {
			found = append(found, number(kv.Value))
		}
		return []any{found}, nil
	})
}

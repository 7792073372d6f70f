package main

import (
	"cmp"
	"context"
	"errors"
	"log"
	"math/rand/v2"
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var keys = []string{"k/a/0", "k/a/1", "k/b/0", "k/b/1"}

// kept is how many revisions a compaction leaves. Watchers go back by up to twice as many, so that some meet it.
const kept = 40

// watches changes keys, watches all of them and a part of them, and compacts now and then.
func watches() {
	go watch("k/")
	go watch("k/a/")
	for {
		if revision := change(anyNode()); revision > kept && rand.IntN(100) == 0 {
			ctx, cancel := context.WithTimeout(context.Background(), timeout)
			if _, err := anyNode().Compact(ctx, revision-kept); err != nil {
				log.Print("compaction: ", err)
			}
			cancel()
		}
		time.Sleep(rand.N(200 * time.Millisecond))
	}
}

// change puts or deletes one to three keys in a transaction, and returns its revision; 0: unknown.
func change(n node) (revision int64) {
	var actions []action
	var ops []clientv3.Op
	for _, k := range rand.Perm(len(keys))[:1+rand.IntN(3)] {
		if key, value := keys[k], unique(); rand.IntN(4) == 0 {
			actions, ops = append(actions, action{F: "del", Key: key}), append(ops, clientv3.OpDelete(key))
		} else {
			actions, ops = append(actions, action{"w", key, value}), append(ops, clientv3.OpPut(key, strconv.FormatInt(value, 10)))
		}
	}
	_ = operation(n, "change", actions, func(ctx context.Context) (results []any, err error) {
		answer, err := n.Txn(ctx).Then(ops...).Commit()
		if err != nil {
			return nil, err
		}
		revision = answer.Header.Revision
		for _, r := range answer.Responses {
			if deletion := r.GetResponseDeleteRange(); deletion != nil && deletion.Deleted == 0 {
				results = append(results, nil)
			} else {
				results = append(results, revision)
			}
		}
		return results, nil
	})
	return revision
}

// watch follows a prefix from the first revision on. After an error, and after some answers, it resumes on any node.
func watch(prefix string) {
	for seen := int64(0); ; time.Sleep(rand.N(100 * time.Millisecond)) {
		seen = follow(anyNode(), prefix, seen)
		if rand.IntN(8) == 0 {
			seen = max(0, seen-rand.Int64N(2*kept))
		}
	}
}

// follow reads one stream of the events after a revision, and returns the revision up to which it has seen them.
func follow(n node, prefix string, seen int64) int64 {
	stream, cancel := context.WithCancel(context.Background())
	defer cancel()
	// Watch itself waits until the node has created the watch.
	patience := time.AfterFunc(timeout, cancel)
	answers := n.Watch(stream, prefix, clientv3.WithPrefix(), clientv3.WithRev(seen+1), clientv3.WithProgressNotify())
	patience.Stop()
	for range 1 + rand.IntN(100) {
		err := operation(n, "watch", []action{{"r", prefix, seen}}, func(ctx context.Context) ([]any, error) {
			select {
			case <-ctx.Done():
				return nil, ctx.Err()
			case answer, open := <-answers:
				if answer.CompactRevision != 0 {
					seen = answer.CompactRevision - 1
				}
				if !open || answer.Err() != nil {
					return nil, cmp.Or(answer.Err(), errors.New("the stream has ended"))
				}
				var rows [][]any
				rows, seen = events(prefix, answer)
				return []any{map[string]any{"rows": rows}}, nil
			}
		})
		if err != nil {
			break
		}
	}
	return seen
}

// events are the rows of an answer, and the revision that it reaches.
func events(prefix string, answer clientv3.WatchResponse) (rows [][]any, revision int64) {
	if len(answer.Events) == 0 { // a notice of progress
		return [][]any{{prefix, answer.Header.Revision}}, answer.Header.Revision
	}
	for _, e := range answer.Events {
		revision = e.Kv.ModRevision
		event := []int64{revision}
		if e.Type == clientv3.EventTypePut {
			event = append(event, number(e.Kv.Value))
		}
		rows = append(rows, []any{string(e.Kv.Key), event})
	}
	return rows, revision
}

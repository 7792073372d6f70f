package store

import (
	"strings"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// A split that lost a race waits for the winner's descriptor. If that does not arrive, the wait
// ends with the request's deadline, the lease or the replica.
func TestSplitStopsWaitingForDescriptor(t *testing.T) {
	for _, tc := range []struct {
		name  string
		event func(r *ruleCluster)
		want  string
	}{
		{"deadline", func(r *ruleCluster) { r.run(time.Second) }, "deadline exceeded"},
		{"lease transferred", func(r *ruleCluster) {
			r.ok(nil, &kv.TransferLeaseRequest{Key: key(""), Target: kv.StoreID(r.follower().id)})
		}, kv.NotLeaseholder.String()},
		{"replica removed", func(r *ruleCluster) { r.at.store.Replica(1).Remove(4) }, kv.NotLeaseholder.String()},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := newRules(t, 3, nil)
			s := r.at.store
			var done env.Promise[*kv.Error]
			r.at.proc.Go("split", func(task env.Task) {
				task.SetDeadline(r.at.proc.Mono() + time.Second)
				done.Resolve(s.awaitChange(task, s.Replica(1), s.Replica(1).Desc()), nil)
			})
			if r.run(100 * time.Millisecond); done.Ready() {
				t.Fatal("the split did not wait")
			}
			tc.event(r)
			r.until(100*time.Millisecond, done.Ready)
			if err, _ := done.Value(); err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("got %v, want %q", err, tc.want)
			}
		})
	}
}

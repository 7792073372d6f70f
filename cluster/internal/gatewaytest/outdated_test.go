package gatewaytest

import (
	"testing"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/sim/env"
)

func userKey(name string) keys.Key { return append(keys.ClientStart.Clone(), name...) }

// withOutdatedRecord returns a cluster on n1 in which r2 = [a, max) has split at f. The meta records of that
// split and of later changes remain intents, so the last record still says [a, max).
func withOutdatedRecord(prefetch int64) *routerTest {
	x := newRouterTest(1)
	x.knobs["kvclient.prefetch"] = prefetch
	x.unresolvedRate, x.abortRate, x.leftOverRate = 0, 0, 0
	x.relocate(0, x.nodes[:1])
	x.splitAt(userKey("a"))
	x.unresolvedRate = 100
	x.splitAt(userKey("f"))
	return x
}

// wantServed sends each request through one new router, which must meet an outdated record.
func wantServed(t *testing.T, x *routerTest, h kv.Header, requests ...kv.Request) {
	t.Helper()
	err := x.run(func(task env.Task) {
		g := x.newGateway()
		for _, q := range requests {
			g.sendUntilServed(task, kv.BatchRequest{Header: h, Requests: []kv.Request{q}})
		}
	})
	if err != nil {
		t.Error(err)
	}
	if x.sim.ProbeCount(kvclient.ProbeBehind) == 0 {
		t.Error("the cache has refused no meta record")
	}
}

// The record at the scan's end covers the scan, and the one at its start does not.
func TestScanBetweenOutdatedRecords(t *testing.T) {
	x := withOutdatedRecord(1)
	x.splitAt(userKey("e"))
	x.splitAt(userKey("d"))
	wantServed(t, x, kv.Header{}, &kv.GetRequest{Key: userKey("a")}, &kv.ReverseScanRequest{Key: userKey("e"), EndKey: userKey("g")})
}

// One lookup returns two records that claim the key e. Only the first names its node.
func TestFirstOutdatedRecordIsUsed(t *testing.T) {
	x := withOutdatedRecord(8)
	x.relocate(1, x.nodes[1:2])
	x.splitAt(userKey("e"))
	x.splitAt(userKey("d"))
	wantServed(t, x, kv.Header{}, &kv.GetRequest{Key: userKey("a")}, &kv.GetRequest{Key: userKey("e")})
}

// The record at the scan's end names n1, which knows nothing of the range at the scan's start.
func TestReverseScanAfterLeftSideMoved(t *testing.T) {
	x := withOutdatedRecord(1)
	x.relocate(1, x.nodes[1:2])
	wantServed(t, x, kv.Header{MaxKeys: 1}, &kv.ReverseScanRequest{Key: userKey("0"), EndKey: userKey("g")})
}

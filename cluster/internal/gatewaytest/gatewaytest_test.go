package gatewaytest

import (
	"fmt"
	"strings"
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/rules"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// runHistories runs histories, which must pass and together reach the probes.
func runHistories(t *testing.T, start func(seed uint64) (*history, func(env.Task)), probes ...env.Probe) {
	reached := map[env.Probe]int64{}
	for seed := range uint64(soak.Size(300, 30_000)) {
		h, main := start(seed)
		if err := h.run(main); err != nil {
			t.Fatal(err)
		}
		for _, p := range probes {
			reached[p] += h.sim.ProbeCount(p)
		}
	}
	for _, p := range probes {
		if reached[p] == 0 {
			t.Errorf("no history has reached %q", p)
		}
	}
}

func TestRouters(t *testing.T) {
	runHistories(t, func(seed uint64) (*history, func(env.Task)) {
		x := newRouterTest(seed)
		return x.history, x.main
	}, rules.FirstRangeCorrected, rules.RangeFoundByIntent, rules.RangeInTwoGroups, kvclient.ProbeCoalesced, kvclient.ProbeAmbiguous)
}

func TestCoordinators(t *testing.T) {
	runHistories(t, func(seed uint64) (*history, func(env.Task)) {
		x := newCoordinatorTest(seed)
		return x.history, x.main
	}, rules.OracleUnavailable, kvclient.ProbeTxnCondensed, kvclient.ProbeTxnRefreshFailed, kvclient.ProbeTxnAborted, kvclient.ProbeTxnCommitWait)
}

func wantViolation(t *testing.T, err error, kind string) {
	t.Helper()
	if !strings.HasPrefix(fmt.Sprint(err), kind+"\n") {
		t.Errorf("got %v, want %q", err, kind)
	}
}

func TestWrongRoutersAreReported(t *testing.T) {
	scan := &kv.ScanRequest{Key: keys.ClientStart, EndKey: keys.Max}
	for _, c := range []struct {
		want     string
		request  kv.Request
		response *kv.BatchResponse
	}{
		{unreachable, scan, kv.ErrorResponse(kv.Errorf(kv.Timeout, "no replica"))},
		{wrongRows, scan, &kv.BatchResponse{Responses: []kv.Response{&kv.ScanResponse{}}}},
		{wrongEffect, &kv.IncrementRequest{Key: keys.ClientStart}, &kv.BatchResponse{}},
	} {
		x := newRouterTest(1)
		x.rows = []kv.KeyValue{{Key: x.keys[0]}}
		wantViolation(t, x.run(func(task env.Task) {
			g := x.newGateway()
			g.router = kv.SenderFunc(func(env.Task, *kv.BatchRequest) *kv.BatchResponse { return c.response })
			g.sendUntilServed(task, kv.BatchRequest{Requests: []kv.Request{c.request}})
		}), c.want)
	}
}

func TestWrongCoordinatorsAreReported(t *testing.T) {
	unknownKey := keys.Key("z")
	for want, script := range map[string]func(*transaction){
		wrongOrder: func(c *transaction) {
			c.acknowledged, c.published = hlc.Max, hlc.Max
			_ = c.read(c.tx)
		},
		forgottenLock: func(c *transaction) {
			c.store.locked = []keys.Key{unknownKey}
			_ = c.write()
			_ = c.tx.Commit(c.task)
		},
		missedConflict: func(c *transaction) {
			c.options.Isolation = kv.Serializable
			c.reads = []read{{span: keys.Span{Key: unknownKey}}, {ts: hlc.Max}}
			c.store.write(unknownKey)
			c.checkCommit()
		},
		needlessRestart: func(c *transaction) {
			c.tx.SetDeadline(hlc.Timestamp{Wall: 1})
			c.options.Isolation = kv.ReadCommitted // which no write excuses
			c.run()
		},
		"a gateway has crashed": func(*transaction) { panic("bug") },
	} {
		x := newCoordinatorTest(1)
		wantViolation(t, x.run(func(task env.Task) { script(x.begin(task)) }), want)
	}
}

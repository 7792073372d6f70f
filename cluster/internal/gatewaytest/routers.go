package gatewaytest

import (
	"slices"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/rpc"
	"simulacrum/sim/env"
)

// The kinds of violations of routers.
const (
	unreachable = "a router does not reach an available range"
	wrongRows   = "a router returns the wrong rows"
	wrongEffect = "a router's result does not match the executions of a write"
)

// silenceTimeout is how long a call of a node that is gone takes to fail.
const silenceTimeout = 3 * time.Second

// routerTest is a history of batches and changes of ranges.
type routerTest struct {
	*layout
	keys       []keys.Key
	rows       []kv.KeyValue // never change, so that concurrent reads have one right result
	mix        []func()
	executions []int // by the ID of the batch
	// faultRate is the percentage of attempts that meet a change, and of those that are lost.
	faultRate int
}

// CheckRouters runs one history of routers, and returns its first violation.
func CheckRouters(seed uint64) error {
	x := newRouterTest(seed)
	return x.run(x.main)
}

func newRouterTest(seed uint64) *routerTest {
	h, x := newHistory(seed), &routerTest{}
	h.knobs["kvclient.prefetch"] = oneOf[int64](h, 1, 2, 8)
	for i := range 3 + h.rng.IntN(6) {
		k := append(keys.ClientStart.Clone(), byte('a'+i))
		x.keys = append(x.keys, k)
		if h.chance(80) {
			x.rows = append(x.rows, kv.KeyValue{Key: k, Value: k})
		}
	}
	x.layout = newLayout(h, x.keys)
	x.mix = drawMix(h, x.changes()...)
	return x
}

// main alternates between changes and clients. A cache ages while its gateway is not drawn.
func (x *routerTest) main(t env.Task) {
	if x.chance(75) { // as in a real cluster, no change of a user's range can then resolve its own intents
		x.splitAt(keys.Meta2End)
	}
	for range x.rng.IntN(len(x.keys)) {
		x.split()
	}
	gateways := []*routingGateway{x.newGateway(), x.newGateway(), x.newGateway()}
	for n := 2 + x.rng.IntN(6); n > 0 && x.err == nil; n-- {
		for range oneOf(x.history, 0, 1, 2, 4) {
			oneOf(x.history, x.mix...)()
		}
		i := x.rng.IntN(len(gateways))
		if x.chance(20) {
			x.log("gateway %d restarts", i)
			gateways[i] = x.newGateway()
		}
		x.faultRate = oneOf(x.history, 0, 0, 0, 20)
		x.log("gateway %d sends, with %d %% faults", i, x.faultRate)
		gateways[i].runClients(t)
	}
}

// routingGateway is a router with its view of the network. It implements kvclient.Transport.
type routingGateway struct {
	*routerTest
	router    kv.Sender
	gossiped  *kv.RangeDescriptor // of the first range
	distances []time.Duration     // in the order of nodes
}

func (x *routerTest) newGateway() *routingGateway {
	g := &routingGateway{routerTest: x, gossiped: x.ranges[0].desc}
	for _, rank := range x.rng.Perm(maxNodes) {
		g.distances = append(g.distances, latency+time.Duration(rank))
	}
	g.router = kvclient.NewRouter(x.sim.World(), g, kvclient.Config{
		Self: maxNodes + 1, FirstRange: func() *kv.RangeDescriptor { return g.gossiped },
	})
	return g
}

// runClients runs concurrent clients, which share the router's lookups, and waits for them.
func (g *routingGateway) runClients(t env.Task) {
	if g.faultRate == 0 {
		g.gossiped = g.ranges[0].desc
	}
	done := make([]env.Promise[struct{}], oneOf(g.history, 1, 1, 2))
	for i := range done {
		g.sim.Go("client", func(t env.Task) {
			for range 1 + g.rng.IntN(3) {
				g.sendUntilServed(t, g.drawBatch())
			}
			done[i].Resolve(struct{}{}, nil)
		})
	}
	for i := range done {
		_, _ = done[i].Wait(t, "clients", -1) // the task has no deadline
	}
}

func (x *routerTest) drawBatch() (ba kv.BatchRequest) {
	ba.Deadline = oneOf(x.history, 0, time.Second)
	if x.chance(20) {
		ba.Requests = []kv.Request{&kv.IncrementRequest{Key: oneOf(x.history, x.keys...), By: 1}}
		return ba
	}
	ba.MaxKeys = oneOf[int64](x.history, 0, 0, 0, 1, 3)
	for range oneOf(x.history, 1, 1, 2, 3) {
		ba.Requests = append(ba.Requests, x.drawRead(x.keys))
	}
	return ba
}

// sendUntilServed sends a batch, and checks each result. Without faults it retries until the batch succeeds.
func (g *routingGateway) sendUntilServed(t env.Task, ba kv.BatchRequest) {
	// A node that is gone can use up one deadline for each cached descriptor that names it.
	retries := 0
	for _, n := range g.nodes {
		if n.decommissioned && n.silent {
			retries += int(g.lastID)
		}
	}
	for ; g.err == nil; retries-- {
		sent := ba
		sent.ID = uint64(len(g.executions))
		g.executions = append(g.executions, 0)
		br := g.router.Send(t, &sent)
		g.log("%s returns: %v", &sent, br.Err)
		g.check(&sent, br)
		if br.Err == nil || g.faultRate > 0 {
			return
		}
		if retries == 0 {
			g.fail(unreachable, "%s: %v", &sent, br.Err)
		}
	}
}

// check compares a result with that of a single range that has all rows.
func (x *routerTest) check(ba *kv.BatchRequest, br *kv.BatchResponse) {
	if ba.Writes() {
		n := x.executions[ba.ID]
		isDefinite := br.Err == nil || !br.Err.Ambiguous()
		if n > 1 || isDefinite && (n == 1) != (br.Err == nil) {
			x.fail(wrongEffect, "%s was executed %d times, with the error %v", ba, n, br.Err)
		}
		return
	}
	if br.Err != nil {
		return
	}
	sameKey := func(a, b kv.KeyValue) bool { return a.Key.Equal(b.Key) }
	for i, want := range evaluate(ba, x.rows) {
		gotRows, gotRest := x.contents(br.Responses[i])
		wantRows, wantRest := x.contents(want)
		if !slices.EqualFunc(gotRows, wantRows, sameKey) || !slices.EqualFunc(gotRest, wantRest, sameKey) {
			x.fail(wrongRows, "response %d to %s is %+v, want %+v", i, ba, br.Responses[i], want)
		}
	}
}

// contents returns the rows of a response and those in its resume span, whose bounds depend on the ranges.
func (x *routerTest) contents(response kv.Response) (rows, rest []kv.KeyValue) {
	if get, ok := response.(*kv.GetResponse); ok {
		return []kv.KeyValue{{Key: get.Value}}, nil // each value is its key
	}
	rows, resume := kv.ScanResult(response)
	return rows, within(x.rows, resume)
}

// Distance implements kvclient.Transport.
func (g *routingGateway) Distance(to kv.NodeID) time.Duration { return g.distances[to-1] }

// Send implements kvclient.Transport.
func (g *routingGateway) Send(t env.Task, to kv.NodeID, ba *kv.BatchRequest, timeout time.Duration) (*kv.BatchResponse, error) {
	if g.chance(g.faultRate) {
		g.gossiped = g.ranges[0].desc // gossip lags behind the change
		oneOf(g.history, g.mix...)()
	}
	n, delay := g.nodes[to-1], latency
	if n.decommissioned && n.silent {
		delay = silenceTimeout
	}
	_ = t.Sleep(min(delay, timeout)) // the router checks the task's error
	if n.decommissioned {
		g.log("n%d does not answer %s", to, ba)
		g.distances[to-1] = time.Hour // a real transport also ranks failing peers last
		return nil, &rpc.Error{Peer: "a decommissioned node", Cause: env.ErrRefused}
	}
	br := g.serve(n, ba)
	if g.chance(g.faultRate) {
		g.log("the response is lost")
		return nil, &rpc.Error{Peer: "a replica", Sent: true, Cause: env.ErrTimeout}
	}
	return br, nil
}

func (x *routerTest) serve(n *node, ba *kv.BatchRequest) *kv.BatchResponse {
	err := x.refusal(n, ba)
	x.log("n%d receives %s: %v", n.id, ba, err)
	switch {
	case err != nil:
		return kv.ErrorResponse(err)
	case ba.Writes():
		x.executions[ba.ID]++
		return &kv.BatchResponse{Responses: []kv.Response{&kv.IncrementResponse{}}}
	case ba.Span().Key.Less(keys.Meta2End):
		return &kv.BatchResponse{Responses: evaluate(ba, x.metaRows(ba))}
	}
	return &kv.BatchResponse{Responses: evaluate(ba, x.rows)}
}

func within(rows []kv.KeyValue, span keys.Span) []kv.KeyValue {
	return slices.DeleteFunc(slices.Clone(rows), func(row kv.KeyValue) bool { return !span.ContainsKey(row.Key) })
}

// evaluate returns the responses to a batch of reads. The rows must be sorted.
func evaluate(ba *kv.BatchRequest, all []kv.KeyValue) (responses []kv.Response) {
	left := int(ba.MaxKeys)
	for _, q := range ba.Requests {
		rows := within(all, q.Span())
		if q.Method() == kv.Get {
			get := &kv.GetResponse{Exists: len(rows) > 0}
			if get.Exists {
				get.Value = rows[0].Value
			}
			responses = append(responses, get)
			continue
		}
		var resume keys.Span
		isCut := ba.MaxKeys > 0 && len(rows) > left
		if q.Method() == kv.Scan {
			if isCut {
				rows, resume = rows[:left], keys.Span{Key: rows[left].Key, EndKey: q.Span().EndKey}
			}
			responses = append(responses, &kv.ScanResponse{Rows: rows, Resume: resume})
		} else {
			slices.Reverse(rows)
			if isCut {
				rows, resume = rows[:left], keys.Span{Key: q.Span().Key, EndKey: rows[left].Key.Next()}
			}
			responses = append(responses, &kv.ReverseScanResponse{Rows: rows, Resume: resume})
		}
		left -= len(rows)
	}
	return responses
}

package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/antithesishq/antithesis-sdk-go/assert"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/protobuf/proto"
)

// patientTimeout lets a request outlast a pause or an election, so that late responses are checked.
const patientTimeout = 6 * time.Second

// kvWorkload sends requests with random options, and checks them against the mirror. It reads all
// keys, and is the only writer of those with its prefix.
type kvWorkload struct {
	mirror         *mirror
	prefix         string
	largeValues    bool
	historicalTxns bool         // transactions also read at earlier revisions
	compacted      atomic.Int64 // the last compaction that this client has heard of

	mu           sync.Mutex // taken after mirror.mu
	newest       int64      // the highest revision of any response
	acknowledged map[int64]bool
	attempts     []*attempt // the writes that are not acknowledged
}

type attempt struct {
	request *pb.RequestOp
	after   int64 // a revision that existed before it began
	refusal error // nil: it may take effect
}

// newKVWorkload draws the options of a client. Historical reads in transactions are rare, because
// they soon make the members of many versions diverge, which hides all later failures.
func newKVWorkload(m *mirror) *kvWorkload {
	w := &kvWorkload{mirror: m, prefix: fmt.Sprintf("m/%d/", unique()), largeValues: oneIn(4), historicalTxns: oneIn(25), acknowledged: map[int64]bool{}}
	log.Printf("prefix %s, large values: %t, historical reads in transactions: %t", w.prefix, w.largeValues, w.historicalTxns)
	m.onChange = func(revision int64) {
		// The event can arrive before the response to its request.
		time.AfterFunc(timeout, func() { m.at(revision, func() { w.checkOrigin(revision) }) })
	}
	return w
}

// newestRevision returns the highest revision that is known to be committed.
func (w *kvWorkload) newestRevision() int64 {
	watched, _ := w.mirror.latest()
	w.mu.Lock()
	defer w.mu.Unlock()
	return max(w.newest, watched)
}

// startPatiently runs a request, and waits only briefly for it. A member that hangs thus collects
// requests, while the others are still served.
func startPatiently(request func(context.Context)) {
	ctx, cancel := context.WithTimeout(context.Background(), patientTimeout)
	go func() {
		defer cancel()
		request(ctx)
	}()
	select {
	case <-ctx.Done():
	case <-time.After(timeout / 4):
	}
}

func (w *kvWorkload) read() {
	r := w.drawRange(oneIn(4))
	r.Serializable = oneIn(5)
	request := rangeOp(r)
	if oneIn(6) {
		request = w.drawTxn(nil)
	}
	startPatiently(func(ctx context.Context) { _ = w.perform(ctx, request) })
}

func (w *kvWorkload) write() {
	a := &attempt{request: w.drawWrite(rand.Perm(groups)[:pick(1, 1, 2, 3)]), after: w.newestRevision()}
	w.mu.Lock()
	w.attempts = append(w.attempts, a)
	w.mu.Unlock()
	startPatiently(func(ctx context.Context) {
		err := w.perform(ctx, a.request)
		w.mu.Lock()
		defer w.mu.Unlock()
		if err == nil {
			w.attempts = slices.DeleteFunc(w.attempts, func(other *attempt) bool { return other == a })
		}
		if is(err, rpctypes.ErrKeyNotFound, rpctypes.ErrLeaseNotFound, rpctypes.ErrCompacted, rpctypes.ErrFutureRev, rpctypes.ErrPermissionDenied) {
			a.refusal = err
		}
	})
}

func (w *kvWorkload) compact() {
	revision := max(1, w.newestRevision()-rand.Int64N(pick[int64](3, 40)))
	if _, err := anyNode().Compact(context.Background(), &pb.CompactionRequest{Revision: revision, Physical: oneIn(2)}); err == nil {
		log.Print("compacted revision ", revision)
		w.compacted.Store(revision)
	}
}

// perform sends a request to any member, and checks the response.
func (w *kvWorkload) perform(ctx context.Context, request *pb.RequestOp) error {
	n, committed, began := anyNode(), w.newestRevision(), time.Now()
	response, header, err := send(ctx, n, request)
	if is(err, rpctypes.ErrPermissionDenied) {
		violation("a granted permission is denied", "%s denies %v", n.name, request)
	}
	if err != nil {
		return err
	}
	revision, wrote := header.GetRevision(), hasWritten(response)
	base, anomaly := revision, "a linearizable read is stale"
	if wrote {
		base, anomaly = revision-1, "a write reuses a revision"
	}
	if base < committed && !request.GetRequestRange().GetSerializable() {
		violation(anomaly, "%s answered after %v at revision %d, but %d was committed before: %v", n.name, time.Since(began), revision, committed, request)
	}
	w.mu.Lock()
	w.newest = max(w.newest, revision)
	w.acknowledged[revision] = w.acknowledged[revision] || wrote
	w.mu.Unlock()
	w.mirror.at(revision, func() { w.checkResponse(n, base, revision, request, response) })
	return nil
}

// checkResponse checks a request that has led from the revision base to the same or the next one.
func (w *kvWorkload) checkResponse(n *node, base, revision int64, request *pb.RequestOp, response *pb.ResponseOp) {
	_, knownBefore := w.mirror.states[base]
	after, knownAfter := w.mirror.states[revision]
	if !knownBefore || !knownAfter {
		return
	}
	assert.Reachable("a response is compared with the mirror", nil)
	switch x := execute(w.mirror.states, base, request, response); {
	case x.wrongResponse:
		violation("a response differs from the state at its revision", "%s answered %v with %v; revision %d has %v", n.name, request, response, base, x.before)
	case !slices.Equal(x.after, after):
		violation("a write differs from the events of its revision", "%s acknowledged %v; revision %d has %v", n.name, request, revision, w.mirror.events[revision])
	}
}

// checkOrigin checks that a request or the end of a lease explains a change of this client's keys.
func (w *kvWorkload) checkOrigin(revision int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	events, states := w.mirror.events[revision], w.mirror.states
	own := slices.ContainsFunc(events, func(e entry) bool { return strings.HasPrefix(e.key, w.prefix) })
	if !own || w.acknowledged[revision] || isEndOfLease(states[revision-1], events) {
		return
	}
	var refused *attempt
	for _, a := range slices.Backward(w.attempts) {
		if a.after >= revision || !slices.Equal(execute(states, revision-1, a.request, nil).after, states[revision]) {
			continue
		}
		if a.refusal == nil {
			return
		}
		refused = a
	}
	if refused != nil {
		violation("a refused write takes effect", "the error was %q, but revision %d has %v of %v", refused.refusal, revision, events, refused.request)
		return
	}
	violation("no request explains a change", "revision %d has %v after %v", revision, events, states[revision-1])
}

// isEndOfLease reports whether the events delete exactly the keys of one lease.
func isEndOfLease(before state, events []entry) bool {
	lease := before.get(events[0].key).lease
	attached := slices.DeleteFunc(slices.Clone(before), func(e entry) bool { return e.lease != lease })
	unrelated := func(e entry) bool { return e.version != 0 || attached.get(e.key).version == 0 }
	return lease != 0 && len(events) == len(attached) && !slices.ContainsFunc(events, unrelated)
}

// send makes the call that corresponds to an operation of a transaction.
func send(ctx context.Context, n *node, request *pb.RequestOp) (*pb.ResponseOp, *pb.ResponseHeader, error) {
	switch q := request.Request.(type) {
	case *pb.RequestOp_RequestRange:
		r, err := readRange(ctx, n, q.RequestRange)
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponseRange{ResponseRange: r}}, r.GetHeader(), err
	case *pb.RequestOp_RequestPut:
		r, err := n.Put(ctx, q.RequestPut)
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponsePut{ResponsePut: r}}, r.GetHeader(), err
	case *pb.RequestOp_RequestDeleteRange:
		r, err := n.DeleteRange(ctx, q.RequestDeleteRange)
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: r}}, r.GetHeader(), err
	}
	r, err := n.Txn(ctx, request.GetRequestTxn())
	return &pb.ResponseOp{Response: &pb.ResponseOp_ResponseTxn{ResponseTxn: r}}, r.GetHeader(), err
}

// readRange sometimes uses RangeStream, which versions before 3.7 refuse.
func readRange(ctx context.Context, n *node, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	if !oneIn(8) {
		return n.Range(ctx, r)
	}
	stream, err := n.RangeStream(n.withToken(ctx), r)
	if err != nil {
		return nil, err
	}
	merged := &pb.RangeResponse{}
	for {
		chunk, err := stream.Recv()
		if err == io.EOF {
			return merged, nil
		}
		if err != nil {
			return nil, err
		}
		proto.Merge(merged, chunk.RangeResponse)
	}
}

package kvclient

import (
	"slices"
	"testing"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rpc"
	"simulacrum/sim/env"
)

// reply is the result of one attempt to send a batch.
type reply struct {
	br  *kv.BatchResponse
	err error
}

var (
	replyNotSent = reply{err: &rpc.Error{Cause: env.ErrRefused}}
	replyLost    = reply{err: &rpc.Error{Sent: true, Cause: env.ErrReset}}
)

// scriptedTransport returns prepared replies in order, and records the nodes that were asked.
// Nodes with lower IDs are nearer.
type scriptedTransport struct {
	replies []reply
	asked   []kv.NodeID
}

func (*scriptedTransport) Distance(to kv.NodeID) time.Duration { return time.Duration(to) }

func (s *scriptedTransport) Send(_ env.Task, to kv.NodeID, _ *kv.BatchRequest, _ time.Duration) (*kv.BatchResponse, error) {
	s.asked = append(s.asked, to)
	if len(s.replies) == 0 {
		return kv.ErrorResponse(kv.Errorf(kv.BadRequest, "unexpected attempt")), nil
	}
	next := s.replies[0]
	s.replies = s.replies[1:]
	return next.br, next.err
}

// newScriptedCluster returns a cluster whose router has cached the only range, on n1, n2 and n3,
// and receives the given replies.
func newScriptedCluster(t *testing.T, replies ...reply) (*fakeCluster, *scriptedTransport) {
	f, tr := newFakeCluster(t, 1), &scriptedTransport{replies: replies}
	f.router.tr = tr
	f.router.insert(f.ranges[0].desc)
	return f, tr
}

func getBatch(key string) *kv.BatchRequest {
	return &kv.BatchRequest{Requests: []kv.Request{&kv.GetRequest{Key: keys.Key(key)}}}
}

// The router tracks the leaseholder from refusals and from responses, so that the next batch goes
// there first. It ignores hints that are outdated or name an unknown replica.
func TestLeaseholderTracking(t *testing.T) {
	lease := func(sequence int64, n kv.NodeID) *kv.Lease {
		return &kv.Lease{Sequence: sequence, Start: hlc.Timestamp{Wall: sequence},
			Replica: kv.ReplicaDescriptor{NodeID: n, StoreID: kv.StoreID(n), ReplicaID: kv.ReplicaID(n)}}
	}
	refuse := func(l *kv.Lease) reply {
		return reply{br: kv.ErrorResponse(&kv.Error{Kind: kv.NotLeaseholder, Index: -1, Lease: l})}
	}
	serve := func(l *kv.Lease, d *kv.RangeDescriptor) reply {
		return reply{br: &kv.BatchResponse{Responses: []kv.Response{&kv.GetResponse{}}, Lease: l, Desc: d}}
	}
	served := serve(nil, nil)
	grown := descriptor(1, keys.Min, keys.Max, 2, 1, 2, 3, 4)
	for _, c := range []struct {
		name      string
		replies   []reply
		asked     []kv.NodeID
		next      kv.NodeID // receives the next batch
		redirects int64
	}{
		{"no hint", []reply{refuse(nil), replyNotSent, served}, []kv.NodeID{1, 2, 3}, 3, 0},
		{"hint in a refusal", []reply{refuse(lease(2, 3)), served}, []kv.NodeID{1, 3}, 3, 1},
		{"newer hint", []reply{refuse(lease(2, 3)), refuse(lease(3, 1)), served}, []kv.NodeID{1, 3, 1}, 1, 2},
		{"outdated hint", []reply{refuse(lease(2, 3)), refuse(lease(1, 1)), served}, []kv.NodeID{1, 3, 2}, 2, 1},
		{"unknown replica", []reply{refuse(lease(2, 4)), served}, []kv.NodeID{1, 2}, 2, 0},
		{"replica names itself", []reply{refuse(lease(2, 1)), served}, []kv.NodeID{1, 1}, 1, 0},
		{"hint in a response", []reply{serve(lease(2, 3), nil)}, []kv.NodeID{1}, 3, 0},
		{"hint with a new descriptor", []reply{serve(lease(2, 4), grown)}, []kv.NodeID{1}, 4, 0},
		{"new descriptor without a hint", []reply{refuse(nil), serve(nil, grown)}, []kv.NodeID{1, 2}, 2, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			f, tr := newScriptedCluster(t, append(c.replies, served)...)
			for range 2 {
				if br, _ := f.do(getBatch("a")); br.Err != nil {
					t.Fatal(br.Err)
				}
			}
			if want := append(c.asked, c.next); !slices.Equal(tr.asked, want) {
				t.Errorf("asked %v, want %v", tr.asked, want)
			}
			if got := f.s.ProbeCount(ProbeRedirected); got != c.redirects {
				t.Errorf("counted %d redirects, want %d", got, c.redirects)
			}
		})
	}
}

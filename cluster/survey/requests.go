package survey

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/store"
	"simulacrum/internal/verdict/availability"
)

// Requests records how long the batches of each gateway waited for each range.
type Requests struct {
	survey *Survey
	units  []*unit
	byKey  map[unitKey]*unit // looked up only
	open   []*openRequest    // may include some that have ended since the last look
}

type unitKey struct {
	rangeID kv.RangeID
	gateway *cluster.Node
	writes  bool
}

type unit struct {
	unitKey
	requests []availability.Request
}

type openRequest struct {
	unitKey
	span   keys.Span
	since  time.Duration
	deaths int // of the gateway, when the request began
	ended  bool
}

// RecordRequests starts to record the batches that gateways send.
func (s *Survey) RecordRequests() *Requests {
	s.requests = &Requests{survey: s, byKey: map[unitKey]*unit{}}
	s.c.ObserveBatches(s.requests.begin)
	return s.requests
}

func (r *Requests) now() time.Duration { return time.Duration(r.survey.c.Sim().Now()) }

// begin notes a batch, and returns the function that notes its response, or nil.
func (r *Requests) begin(gateway *cluster.Node, ba *kv.BatchRequest, span keys.Span) func(*kv.BatchResponse) {
	d := r.rangeOf(span.Key)
	if d == nil || !gateway.Running() || ba.Admin() || hasMethod(ba, kv.PushTxn, kv.QueryTxn) {
		return nil // these wait for other transactions, however healthy the range is
	}
	// A pipelined write is acknowledged before its replication, for which its QueryIntent waits.
	writes := ba.Writes() && !ba.AsyncConsensus || hasMethod(ba, kv.QueryIntent)
	q := &openRequest{unitKey: unitKey{d.RangeID, gateway, writes}, span: span, since: r.now(), deaths: len(gateway.Deaths())}
	r.open = append(r.open, q)
	return func(br *kv.BatchResponse) {
		q.ended = true
		if br != nil { // or else it is divided, and its parts are noted
			r.record(q, r.now(), isAnswer(br.Err))
		}
	}
}

func hasMethod(ba *kv.BatchRequest, methods ...kv.Method) bool {
	return slices.ContainsFunc(ba.Requests, func(q kv.Request) bool { return slices.Contains(methods, q.Method()) })
}

// isAnswer reports whether a replica has evaluated a batch that ended with err.
func isAnswer(err *kv.Error) bool {
	return err == nil || !err.Refused() && !err.Ambiguous() && err.Kind != kv.Timeout
}

// rangeOf returns the range that had a key at the last look, or nil.
func (r *Requests) rangeOf(key keys.Key) *kv.RangeDescriptor {
	tree := r.survey.Tree
	i := sort.Search(len(tree), func(i int) bool { return key.Less(tree[i].Desc.EndKey) })
	if i == len(tree) {
		return nil
	}
	return tree[i].Desc
}

func (r *Requests) record(q *openRequest, until time.Duration, served bool) {
	u := r.byKey[q.unitKey]
	if u == nil {
		u = &unit{unitKey: q.unitKey}
		r.byKey[q.unitKey] = u
		r.units = append(r.units, u)
	}
	// Quick answers in close succession show nothing new, and would fill the memory of a long run.
	const resolution = 10 * time.Millisecond
	if n := len(u.requests); served && n > 0 && u.requests[n-1].Served && until-min(q.since, u.requests[n-1].To) < resolution {
		return
	}
	u.requests = append(u.requests, availability.Request{Period: availability.Period{From: q.since, To: until}, Served: served})
}

// look updates the open requests. One that waits for another transaction has reached its range, so
// its wait starts again.
func (r *Requests) look() {
	var open []*openRequest
	for _, q := range r.open {
		if q.ended {
			continue
		}
		if deaths := q.gateway.DeathTimes(); len(deaths) > q.deaths {
			r.record(q, time.Duration(deaths[q.deaths]), false)
			continue
		}
		open = append(open, q)
		switch d := r.rangeOf(q.span.Key); {
		case d == nil:
		case r.isContended(d, q.span):
			q.rangeID, q.since = d.RangeID, r.now()
		case d.RangeID != q.rangeID:
			r.record(q, r.now(), false)
			q.rangeID, q.since = d.RangeID, r.now()
		}
	}
	r.open = open
}

// isContended reports whether requests for a span wait for a transaction at some replica of a range.
// It cannot see into a node of another build, and then assumes that they do.
func (r *Requests) isContended(d *kv.RangeDescriptor, span keys.Span) bool {
	return slices.ContainsFunc(d.Replicas, func(rd kv.ReplicaDescriptor) bool {
		running := r.survey.replica(d, rd)
		own, isOwnBuild := running.(*replica.Replica)
		return running != nil && (!isOwnBuild || own.WaitsForTxn(span) && r.survey.c.HasValidLease(own))
	})
}

// Demand returns all ranges with their voters, and the requests so far. isFault reports whether a
// fault explains that a node was not running at a time. If not, the node still counts as a voter.
func (r *Requests) Demand(isFault func(node string, at time.Duration) bool) (ranges []*availability.Range, units []*availability.Unit) {
	byID := map[kv.RangeID]*availability.Range{}
	for i := range r.survey.copies {
		c := &r.survey.copies[i]
		byID[c.id] = c.history(isFault)
		ranges = append(ranges, byID[c.id])
	}
	for _, q := range r.open {
		if !q.ended && len(q.gateway.Deaths()) == q.deaths {
			r.record(q, r.now(), false)
		}
	}
	for _, u := range r.units {
		byID[u.rangeID].Idle = false
		units = append(units, &availability.Unit{Range: byID[u.rangeID], Gateway: u.gateway.Name(), Writes: u.writes, Requests: u.requests})
	}
	return ranges, units
}

// history returns the voters of a range over time. A change between two looks counts as made at either.
func (c *copies) history(isFault func(node string, at time.Duration) bool) *availability.Range {
	r := &availability.Range{Name: fmt.Sprint("r", c.id), System: c.stands[0].desc.StartKey.Less(keys.TablePrefix(keys.FirstUserTable))}
	r.Idle = !r.System
	for _, st := range c.stands {
		for half := range 2 {
			v := availability.Voters{Period: availability.Period{From: time.Duration(st.after), To: time.Duration(st.until)}}
			for i, rd := range st.desc.Replicas {
				if !rd.Type.VotesIn(half) {
					continue
				}
				v.Nodes = append(v.Nodes, st.on[i])
				if slices.Contains(st.full, st.on[i]) || !st.up[i] && isFault(st.on[i], time.Duration(st.from)) {
					v.Absent = append(v.Absent, st.on[i])
				}
			}
			if half == 0 || !slices.Equal(v.Nodes, r.Voters[len(r.Voters)-1].Nodes) {
				r.Voters = append(r.Voters, v)
			}
		}
	}
	return r
}

// isFull reports whether the store of a running replica has only the reserve of its disk left.
func (s *Survey) isFull(d *kv.RangeDescriptor, rd kv.ReplicaDescriptor) bool {
	n := s.c.NodeOf(rd.NodeID)
	if n == nil || n.Server() == nil {
		return false
	}
	own := n.Server().StoreOf(d.RangeID)
	return own != nil && own.Fullness() > store.HasSpace
}

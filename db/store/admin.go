package store

import (
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/sim/env"
)

// SendAdmin serves a request about a range itself: what it is made of, where its replicas and
// its lease are. No such request is evaluated. Most become transactions of the store, or
// commands that a replica proposes. It implements replica.Host.
func (s *Store) SendAdmin(t env.Task, r *replica.Replica, ba *kv.BatchRequest) *kv.BatchResponse {
	defer env.SetRange(s.cfg.Env, env.SetRange(s.cfg.Env, int64(r.RangeID())))
	s.cfg.Env.Charge(env.ClassRequest, 1)
	err := r.Check(ba)
	var response kv.Response
	if err == nil {
		response, err = s.admin(t, r, ba)
	}
	if err != nil {
		if err.RangeID == 0 {
			err.RangeID = r.RangeID()
		}
		return kv.ErrorResponse(err)
	}
	br := &kv.BatchResponse{Responses: []kv.Response{response}}
	switch response := response.(type) {
	case *kv.TransferLeaseResponse:
		br.Lease = &response.Lease
	case *kv.RequestLeaseResponse:
		br.Lease = &response.Lease
	}
	return br
}

// admin serves the only request of a batch, whose key was in the range when it arrived.
func (s *Store) admin(t env.Task, r *replica.Replica, ba *kv.BatchRequest) (kv.Response, *kv.Error) {
	q := ba.Requests[0]
	switch q := q.(type) { // those that see to the lease themselves
	case *kv.TransferLeaseRequest:
		l, err := r.TransferLease(t, q.Target)
		if err == nil {
			s.allocator.events.stopSpreading(r.RangeID())
		}
		return &kv.TransferLeaseResponse{Lease: l}, err
	case *kv.SubsumeRequest:
		response, err := r.Subsume(t, q)
		return response, err
	}
	if err := r.AwaitLease(t); err != nil {
		return nil, err
	}
	// A new leaseholder first catches up with the log, in which a split may have moved the key.
	if err := r.Check(ba); err != nil {
		return nil, err
	}
	switch q := q.(type) {
	case *kv.RequestLeaseRequest:
		return &kv.RequestLeaseResponse{Lease: r.State().Lease}, nil
	case *kv.AdminSplitRequest:
		at, err := s.Split(t, r, q.SplitKey)
		return &kv.AdminSplitResponse{SplitKey: at}, err
	case *kv.AdminMergeRequest:
		d, err := s.Merge(t, r)
		if err != nil {
			return nil, err
		}
		return &kv.AdminMergeResponse{Desc: *d}, nil
	case *kv.AdminChangeReplicasRequest:
		d, err := s.ChangeReplicas(t, r, q)
		if err != nil {
			return nil, err
		}
		return &kv.AdminChangeReplicasResponse{Desc: *d}, nil
	case *kv.RangeStatsRequest:
		return &kv.RangeStatsResponse{Desc: *r.Desc(), Bytes: r.State().Stats.Total(), Requests: r.Load().Requests, Live: r.State().Stats.Live}, nil
	}
	return nil, kv.Errorf(kv.BadRequest, "%s is not served here", q.Method())
}

package kvclient

import (
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// Weak transactions cannot restart when they meet an uncertain value, so their snapshots must have
// no uncertainty. The clock of one leaseholder serves as a timestamp oracle, as in Percolator: it
// passes each commit timestamp before the commit is acknowledged, and snapshots are its readings.
// The oracle only saves time. If it does not answer, either side waits out the maximum clock offset.

// oracleKey addresses the range whose leaseholder is the oracle. It has no value.
var oracleKey = keys.TablePrefix(0)

// awaitClock waits until the gateway's clock has passed ts.
func (s *Txns) awaitClock(t env.Task, ts hlc.Timestamp) *kv.Error {
	if s.clock.Now().Less(ts) {
		if err := s.clock.WaitUntil(t, ts); err != nil {
			return kv.Errorf(kv.Timeout, "waiting until %s: %v", ts, err)
		}
	}
	return nil
}

// askOracle returns a reading of the oracle's clock, which the request forwards to the gateway's.
// ok is false if none arrives within the maximum offset.
func (s *Txns) askOracle(t env.Task) (ts hlc.Timestamp, ok bool) {
	now := s.clock.Now()
	br := s.below.Send(t, &kv.BatchRequest{
		Header:   kv.Header{Gateway: s.gateway, WaitPolicy: kv.WaitCommitted, Deadline: max(s.clock.MaxOffset(), 1)},
		Requests: []kv.Request{&kv.GetRequest{Key: oracleKey}},
	})
	if br.Err != nil || br.Timestamp.Less(now) {
		s.p.Probe(rules.OracleUnavailable)
		return hlc.Timestamp{}, false
	}
	return br.Timestamp, true
}

// publish makes later snapshots include a commit, and reports whether that has succeeded.
func (s *Txns) publish(t env.Task, commit hlc.Timestamp) bool {
	s.p.Probe(rules.CommitPublished)
	if s.awaitClock(t, commit) != nil {
		return false
	}
	_, ok := s.askOracle(t)
	return ok
}

// Publish makes later weak snapshots include a commit that the caller has read without a transaction,
// and reports whether that has succeeded. It sends nothing if all clocks have passed the commit.
func (s *Txns) Publish(t env.Task, commit hlc.Timestamp) bool {
	return commit.Add(s.clock.MaxOffset()).Wall < s.clock.PhysicalNow() || s.publish(t, commit)
}

// newSnapshot returns a timestamp that is at least floor, and above all published commits.
// isPublished reports whether later snapshots are certain to be at or above it.
func (s *Txns) newSnapshot(t env.Task, floor hlc.Timestamp) (_ hlc.Timestamp, isPublished bool, _ *kv.Error) {
	if err := s.awaitClock(t, floor); err != nil {
		return hlc.Timestamp{}, false, err
	}
	limit := s.clock.Now().Add(s.clock.MaxOffset())
	if ts, ok := s.askOracle(t); ok {
		return ts, true, nil
	}
	return limit, false, s.awaitClock(t, limit)
}

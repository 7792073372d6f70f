package server

import (
	"errors"
	"fmt"
	"time"

	"simulacrum/db/codec"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/rules"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// clockBoundKey has the timestamp below which all lies that the node has ever served. The
// disk has it before the node serves up to there.
var clockBoundKey = keys.StoreKey("clock-bound")

// waitForClock returns when the clock has passed all that an earlier incarnation served.
func (s *Server) waitForClock(t env.Task) error {
	var bound hlc.Timestamp
	for _, d := range s.disks {
		v, ok, err := d.engine.Get(clockBoundKey)
		if err != nil {
			return err
		}
		if ok {
			r := codec.MakeReader(v)
			if bound = bound.Forward(hlc.Decode(&r)); r.Done() != nil {
				return fmt.Errorf("server: the bound of the clock: %w", r.Done())
			}
		}
	}
	if s.clock.PhysicalNow() <= bound.Wall {
		s.env.Probe(rules.WaitedForClockBound)
		if report := s.cfg.WaitingForClock; report != nil {
			report(time.Duration(bound.Wall - s.clock.PhysicalNow()))
		}
	}
	if err := s.clock.RestartWait(t, bound); err != nil {
		return err
	}
	return s.moveClockBound(t, 0)
}

// maxBoundWrite limits how much a slow disk lengthens the bound.
const maxBoundWrite = 4 * time.Second

// keepClockBound keeps the bound ahead of the clock. If the disk stalls, the node stops serving when
// its clock reaches the bound.
func (s *Server) keepClockBound(t env.Task) {
	var last, beforeLast time.Duration
	for t.Sleep(env.Duration(s.env, knobClockBound)/2) == nil && !s.closing {
		// A bound must outlast its own write and the next one, or a node with a slow disk could not
		// even transfer its leases. One long write is ignored, since a restart waits for the bound.
		writeTime := min(last, beforeLast, maxBoundWrite)
		began := s.env.Mono()
		if err := s.moveClockBound(t, 2*writeTime); err != nil && !errors.Is(err, env.ErrTimeout) {
			return
		}
		beforeLast = last
		last = s.env.Mono() - began
	}
}

// moveClockBound stores a bound that lasts for clock.bound plus extra. The stored bound never decreases.
func (s *Server) moveClockBound(t env.Task, extra time.Duration) error {
	bound := s.clock.NextBound(env.Duration(s.env, knobClockBound) + extra).Forward(s.clockBound)
	var b storage.Batch
	b.Put(clockBoundKey, bound.Encode(nil))
	// One disk is enough, because a start reads all of them. The bound counts even if the caller has stopped waiting.
	var synced env.Promise[struct{}]
	s.commitToAll(&b, func() {
		s.clockBound = s.clockBound.Forward(bound)
		s.clock.SetBound(s.clockBound)
		if !synced.Ready() {
			synced.Resolve(struct{}{}, nil)
		}
	})
	_, err := synced.Wait(t, "server: clock bound", s.clockBoundPatience())
	return err
}

// clockBoundPatience returns how long moveClockBound waits for a sync. With several disks it must
// try again, because the stores that got the write may have failed while others have returned.
func (s *Server) clockBoundPatience() time.Duration {
	if len(s.disks) > 1 && s.started {
		return reopenPause
	}
	return -1
}

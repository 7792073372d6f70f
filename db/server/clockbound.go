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
	return s.moveClockBound(t)
}

// keepClockBound keeps the bound ahead of the clock. While the disk does not answer it stays
// where it is, and when the clock comes there nothing is served any more.
func (s *Server) keepClockBound(t env.Task) {
	for t.Sleep(env.Duration(s.env, knobClockBound)/2) == nil && !s.closing {
		if err := s.moveClockBound(t); err != nil && !errors.Is(err, env.ErrTimeout) {
			return
		}
	}
}

func (s *Server) moveClockBound(t env.Task) error {
	bound := s.clock.NextBound(env.Duration(s.env, knobClockBound))
	var b storage.Batch
	b.Put(clockBoundKey, bound.Encode(nil))
	// One disk is enough, because a start reads all of them.
	var synced env.Promise[struct{}]
	s.commitToAll(&b, func() {
		if !synced.Ready() {
			synced.Resolve(struct{}{}, nil)
		}
	})
	if _, err := synced.Wait(t, "server: clock bound", s.clockBoundPatience()); err != nil {
		return err
	}
	s.clockBound = bound
	s.clock.SetBound(bound)
	return nil
}

// clockBoundPatience returns how long moveClockBound waits for a sync. With several disks it must
// try again, because the stores that got the write may have failed while others have returned.
func (s *Server) clockBoundPatience() time.Duration {
	if len(s.disks) > 1 && s.started {
		return reopenPause
	}
	return -1
}

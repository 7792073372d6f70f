package kvclient

import (
	"testing"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

func TestReadsStopWhileTheRecordIsUnavailable(t *testing.T) {
	f := newToy(t, 1, []time.Duration{0}, nil, "b")
	g, anchor := f.gateways[0], keys.Key("a")
	task := g.p.Go("client", func(task env.Task) {
		tx, err := g.db.Begin(task, kv.TxnOptions{})
		if err == nil {
			err = tx.Put(task, anchor, []byte("x"))
		}
		if err != nil {
			t.Error(err)
			return
		}
		_ = task.Sleep(2 * maxUnconfirmed)
		f.mishap = func(ba *kv.BatchRequest) string {
			if ba.Requests[0].Span().Key.Equal(anchor) {
				return "notsent"
			}
			return ""
		}
		if _, err := tx.Get(task, keys.Key("b")); err != nil {
			t.Errorf("soon after a heartbeat: %v", err)
		}
		_ = task.Sleep(maxUnconfirmed)
		if _, err := tx.Get(task, keys.Key("b")); err == nil || kv.AsError(err).Kind != kv.TransactionAborted {
			t.Errorf("long after a heartbeat: got %v, want an abort", err)
		}
	})
	for !task.Done() && f.s.Step() {
	}
}

package kvclient

import (
	"testing"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// TestPatientBatchesOutlastALostRegion claims that a batch which is patient waits for a leaseholder that comes after the default time, and another
// does not.
func TestPatientBatchesOutlastALostRegion(t *testing.T) {
	for _, patient := range []bool{true, false} {
		f := newToy(t, 1, []time.Duration{0}, nil)
		back := f.s.Now() + sim.Time(15*time.Second)
		f.mishap = func(*kv.BatchRequest) string {
			if f.s.Now() < back {
				return "notsent"
			}
			return ""
		}
		var err error
		over := false
		g := f.gateways[0]
		g.p.Go("client", func(task env.Task) {
			tx, _ := g.db.Begin(task, kv.TxnOptions{})
			if patient {
				tx.BePatient()
			}
			_, err = tx.Get(task, keys.Key("a"))
			over = true
		})
		f.s.RunUntil(f.s.Now() + sim.Time(30*time.Second))
		if n := f.s.Findings(); len(n) > 0 {
			t.Fatal(n)
		}
		if !over || (err == nil) != patient {
			t.Errorf("patient %t: over %t, %v", patient, over, err)
		}
	}
}

func TestDroppedCommitIsSentAgain(t *testing.T) {
	for _, writes := range [][]kv.Request{nil, {&kv.PutRequest{Key: keys.Key("b"), Value: []byte("2")}}} {
		f := newToy(t, 1, []time.Duration{0}, map[string]int64{knobTimeout.Name: knobTimeout.Max})
		dropped, committed := false, false
		f.mishap = func(ba *kv.BatchRequest) string {
			if dropped || ba.EndTxn() == nil {
				return ""
			}
			dropped = true
			return "silent"
		}
		g := f.gateways[0]
		g.p.Go("client", func(task env.Task) {
			tx, _ := g.db.Begin(task, kv.TxnOptions{})
			tx.BePatient()
			if err := tx.Put(task, keys.Key("a"), []byte("1")); err != nil {
				t.Error(err)
			}
			_, err := tx.CommitWith(task, kv.Header{}, writes...)
			committed = err == nil
		})
		f.s.RunUntil(f.s.Now().Add(time.Duration(knobTimeout.Default) + time.Second))
		if !dropped || !committed {
			t.Errorf("commit with %d writes: dropped %t, committed %t", len(writes), dropped, committed)
		}
	}
}

// A weak transaction creates its record in the batch of a single write. Several writes follow in a second batch.
func TestDroppedRecordCreationIsSentAgain(t *testing.T) {
	dropRecordCreation(t, &kv.PutRequest{Key: keys.Key("a")})
	dropRecordCreation(t, &kv.PutRequest{Key: keys.Key("a")}, &kv.PutRequest{Key: keys.Key("b")})
}

func dropRecordCreation(t *testing.T, writes ...kv.Request) {
	f := newToy(t, 1, []time.Duration{0}, map[string]int64{knobTimeout.Name: knobTimeout.Max})
	dropped, written := false, false
	f.mishap = func(ba *kv.BatchRequest) string {
		if dropped || ba.Requests[0].Method() != kv.HeartbeatTxn {
			return ""
		}
		dropped = true
		return "silent"
	}
	g := f.gateways[0]
	g.p.Go("client", func(task env.Task) {
		tx, _ := g.db.Begin(task, kv.TxnOptions{Isolation: kv.ReadCommitted, WriteLatest: true})
		tx.BePatient()
		_, err := tx.Batch(task, kv.Header{}, writes...)
		written = err == nil
	})
	f.s.RunUntil(f.s.Now().Add(time.Duration(knobTimeout.Default) + time.Second))
	if !dropped || !written {
		t.Errorf("%d writes: dropped %t, written %t", len(writes), dropped, written)
	}
}

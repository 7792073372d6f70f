package mvcc

import (
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// frontCounter counts the searches of a reader.
type frontCounter struct {
	storage.Reader
	calls int
}

func (c *frontCounter) Front(lo, hi []byte) (k, v []byte, ok bool, err error) {
	c.calls++
	return c.Reader.Front(lo, hi)
}

func TestRewriteCostsTheSameEachTime(t *testing.T) {
	withEngine(t, 1, func(_ env.Task, eng *storage.Engine) {
		b, k, ts := eng.NewBatch(), keys.Key("a"), hlc.Timestamp{Wall: 3}
		reader := &frontCounter{Reader: eng.NewOverlay(b)}
		w := Writer{Reader: reader, Batch: b, Txn: kv.NewTxn(kv.TxnID{1}, "", 5, ts, ts)}
		w.Txn.Key = k
		for seq := range int32(20) {
			w.Settled.Below, w.Txn.Sequence, w.Txn.WriteTS, reader.calls = seq, seq+1, w.Txn.WriteTS.Next(), 0
			if err := w.Put(k, ts, []byte{byte(seq)}); err != nil {
				t.Error(err)
			}
		}
		if reader.calls != 2 {
			t.Errorf("the last write made %d searches, want those for the intent and its value", reader.calls)
		}
		st, err := lookFront(reader, k)
		if h := st.rec.Intent.History; err != nil || len(h) != 1 || h[0].Sequence != w.Settled.Below {
			t.Errorf("the history is %v, want only the value of write %d; error: %v", h, w.Settled.Below, err)
		}
	})
}

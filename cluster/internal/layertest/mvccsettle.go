package layertest

import (
	"slices"

	"simulacrum/db/kv"
)

// txnEpoch names one epoch of a transaction.
type txnEpoch struct {
	id    kv.TxnID
	epoch int32
}

func txnEpochOf(t *kv.Txn) txnEpoch { return txnEpoch{t.ID, t.Epoch} }

// settle lets a transaction promise that it will neither read nor roll back below some write, with a few
// exceptions. The model still keeps all values. Earlier requests are not repeated, since a copy of one
// may now be refused.
func (m *machine) settle() {
	n := m.draw(len(m.txns), "txn")
	a := txnEpochOf(m.txns[n])
	before := m.settled[a]
	s := kv.Settled{Below: max(before.Below, m.seqs[n]-int32(m.draw(3, "unsettled")))}
	for i := range m.draw(len(s.Except)+1, "exceptions") {
		s.Except[i] = m.drawUnsettled(before, m.seqs[n], "exception")
	}
	m.settled[a] = s
	m.copies, m.done, m.by = nil, nil, nil
	m.log("txn %d settles %+v", n+1, s)
}

// drawUnsettled draws a sequence number up to last to which a transaction may return despite its promise.
func (m *machine) drawUnsettled(s kv.Settled, last int32, name string) int32 {
	var allowed []int32
	for seq := range last {
		if seq >= s.Below || slices.Contains(s.Except[:], seq) {
			allowed = append(allowed, seq)
		}
	}
	allowed = append(allowed, last)
	return allowed[m.draw(len(allowed), name)]
}

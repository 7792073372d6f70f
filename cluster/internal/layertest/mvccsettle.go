package layertest

import "simulacrum/db/kv"

// txnEpoch names one epoch of a transaction.
type txnEpoch struct {
	id    kv.TxnID
	epoch int32
}

func txnEpochOf(t *kv.Txn) txnEpoch { return txnEpoch{t.ID, t.Epoch} }

// settle lets a transaction promise that it will neither read nor roll back below some write. The model
// still keeps all values. Earlier requests are not repeated, since a copy of one may now be refused.
func (m *machine) settle() {
	n := m.draw(len(m.txns), "txn")
	a := txnEpochOf(m.txns[n])
	m.settled[a] = max(m.settled[a], m.seqs[n]-int32(m.draw(3, "unsettled")))
	m.copies, m.done, m.by = nil, nil, nil
	m.log("txn %d settles up to %d", n+1, m.settled[a])
}

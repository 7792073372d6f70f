package invariants

import (
	"strings"
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

func TestClaims(t *testing.T) {
	at := func(wall int64) hlc.Timestamp { return hlc.Timestamp{Wall: wall} }
	key, txn := keys.Key("k"), keys.TxnID{1}
	span := keys.Span{Key: keys.Key("a"), EndKey: keys.Key("z")}
	for _, c := range []struct {
		name  string
		claim func(w *Watcher, l *rangeLog)
		want  string
	}{
		{"applied command is denied", func(w *Watcher, l *rangeLog) { w.commandDenied(l, proposed{5, 1, 9}) }, "but it has applied"},
		{"another command took its index", func(w *Watcher, l *rangeLog) { w.commandDenied(l, proposed{5, 1, 8}) }, ""},
		{"denied command applies", func(w *Watcher, l *rangeLog) {
			w.commandDenied(l, proposed{6, 1, 10})
			w.commandApplied(l, &replica.Command{MaxLeaseIndex: 6, LeaseSequence: 1, ID: 10})
		}, "applied after its proposer"},
		{"intent without a commit", func(w *Watcher, l *rangeLog) {
			w.versionsCommitted(l, &replica.Command{}, []stand{{key: key, ts: at(20), by: keys.TxnID{2}}})
		}, "no log has that commit"},
		{"intent at another timestamp", func(w *Watcher, l *rangeLog) {
			w.versionsCommitted(l, &replica.Command{}, []stand{{key: key, ts: at(21), by: txn}})
		}, "no log has that commit"},
		{"version of another node", func(w *Watcher, _ *rangeLog) { w.checkCertain(2, txn, key, at(19), at(20)) }, "ignored the version"},
		{"version below the reader's intent", func(w *Watcher, l *rangeLog) {
			w.ledger.touched, w.ledger.provisional["k"] = []touch{{key: "k", at: key}}, provisional{by: keys.TxnID{3}}
			w.versionsCommitted(l, &replica.Command{}, nil)
			w.checkCertain(2, keys.TxnID{3}, key, at(19), at(20))
		}, ""},
		{"version below another intent", func(w *Watcher, l *rangeLog) {
			w.ledger.touched, w.ledger.provisional["k"] = []touch{{key: "k", at: key}}, provisional{by: keys.TxnID{4}}
			w.versionsCommitted(l, &replica.Command{}, nil)
			w.checkCertain(2, keys.TxnID{3}, key, at(19), at(20))
		}, "ignored the version"},
		{"version written after the limit", func(w *Watcher, l *rangeLog) {
			w.ledger.touched, w.ledger.local = []touch{{key: "k", at: key}}, at(31)
			w.versionsCommitted(l, &replica.Command{}, []stand{{key: key, ts: at(25)}})
			w.checkCertain(2, txn, key, at(19), at(30))
		}, ""},
		{"refresh over a version", func(w *Watcher, _ *rangeLog) { w.checkUnchanged(1, span, at(19), at(20)) }, "missed the version"},
		{"refresh from a version", func(w *Watcher, _ *rangeLog) { w.checkUnchanged(1, span, at(20), at(30)) }, ""},
		{"refresh of another key", func(w *Watcher, _ *rangeLog) { w.checkUnchanged(1, keys.Span{Key: span.Key}, at(19), at(20)) }, ""},
		{"collected history", func(w *Watcher, _ *rangeLog) { w.checkRetained(1, span, at(19), at(20)) }, "below the GC threshold"},
		{"retained history", func(w *Watcher, _ *rangeLog) { w.checkRetained(1, span, at(21), at(20)) }, ""},
		{"own version", func(w *Watcher, _ *rangeLog) { w.checkCertain(1, txn, key, at(19), at(20)) }, ""},
		{"version beyond the interval", func(w *Watcher, _ *rangeLog) { w.checkCertain(2, txn, key, at(10), at(19)) }, ""},
		{"visible version", func(w *Watcher, _ *rangeLog) { w.checkCertain(2, txn, key, at(20), at(30)) }, ""},
	} {
		w := New()
		l := w.rangeLog(1)
		l.leases = []leaseSpan{{Lease: kv.Lease{Replica: kv.ReplicaDescriptor{NodeID: 1}}}}
		commit := &replica.Command{MaxLeaseIndex: 5, LeaseSequence: 1, ID: 9, Commits: []replica.Commit{{ID: txn, At: at(20)}}}
		w.commandApplied(l, commit)
		w.versionsCommitted(l, commit, []stand{{key: key, ts: at(20), by: txn}})
		c.claim(w, l)
		if got := strings.Join(w.problems, "\n"); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

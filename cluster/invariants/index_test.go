package invariants_test

import (
	"testing"

	"simulacrum/cluster"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
)

// now is after all that a cluster has done.
var now = hlc.Timestamp{Wall: 2e18}

// rewrite changes one node's copy of the index.
func rewrite(t *testing.T, c *cluster.Cluster, txn *kv.Txn, k keys.Key, d *kv.RangeDescriptor) {
	t.Helper()
	eng := c.Nodes()[1].Server().Engine()
	var b storage.Batch
	w := mvcc.Writer{Reader: eng.NewOverlay(&b), Batch: &b, Txn: txn, Local: now}
	var err error
	if d == nil {
		_, err = w.Delete(k, now)
	} else {
		err = w.Put(k, now, d.Encode(nil))
	}
	if err != nil {
		t.Fatal(err)
	}
	eng.Commit(&b, false, nil)
}

// The index has an entry for each range and no other, in meta1 as in meta2. What a merge left
// behind is found, and so is an entry that is gone or tells of what is past.
func TestIndexIsCompared(t *testing.T) {
	first, clients := func(c *cluster.Cluster) *kv.RangeDescriptor { return c.Ranges()[0] }, func(c *cluster.Cluster) *kv.RangeDescriptor { return c.Ranges()[1] }
	left := clientKey("m") // where a range ended before it was merged
	for name, test := range map[string]struct {
		at   keys.Key
		says func(*cluster.Cluster) *kv.RangeDescriptor
		want string
	}{
		"left over in meta2": {keys.Meta2Key(left), clients, "where no range ends"},
		"left over in meta1": {keys.Meta1Key(left), first, "where no range ends"},
		"gone":               {keys.Meta2Key(keys.Max), nil, "but the range is r2"},
		"another range's":    {keys.Meta2Key(keys.Max), first, "but the range is r2"},
		"gone, of the first": {keys.Meta1Key(keys.Max), nil, "but the range is r1"},
	} {
		t.Run(name, func(t *testing.T) {
			c, w := watched(t)
			if n := w.CheckIndex(); n < 9 { // three entries on three nodes
				t.Errorf("only %d entries were compared", n)
			}
			if v := w.Verdicts()[0]; len(v.Details) > 0 {
				t.Fatalf("before anything was changed: %s", v)
			}
			var d *kv.RangeDescriptor
			if test.says != nil {
				d = test.says(c)
			}
			rewrite(t, c, nil, test.at, d)
			w.CheckIndex()
			wantProblem(t, w, test.want)
		})
	}
}

// While a transaction that changes the index is under way, an entry may be what it was or
// what it will be.
func TestIndexInChange(t *testing.T) {
	c, w := watched(t)
	txn := kv.NewTxn(kv.TxnID{1}, "", 1, now, now)
	txn.Sequence = 1
	rewrite(t, c, txn, keys.Meta2Key(clientKey("m")), c.Ranges()[1])
	rewrite(t, c, txn, keys.Meta2Key(keys.Max), c.Ranges()[0])
	w.CheckIndex()
	if v := w.Verdicts()[0]; len(v.Details) > 0 {
		t.Error(v)
	}
}

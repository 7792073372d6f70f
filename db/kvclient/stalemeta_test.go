package kvclient

import (
	"testing"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
)

// Two outdated meta2 records can describe one range with different bounds. The parts of a scan that
// they cover must be sent separately: as one group they fit neither descriptor, and the router would
// divide the scan in the same way until it times out.
func TestScanWithTwoDescriptorsOfOneRange(t *testing.T) {
	f := newFakeCluster(t, 1)
	f.router.set.prefetch = 1 // each lookup reads one record
	f.split(keys.Key("b"), 2)
	last, middle := string(keys.Meta2Key(keys.Max)), string(keys.Meta2Key(keys.Key("m")))
	toMax := f.data[last]
	f.split(keys.Key("m"), 3)
	toM := f.data[middle]
	f.split(keys.Key("c"), 4)
	// r2 is [b, c) now, but the records of both right-hand sides still describe r2.
	f.data[last], f.data[middle] = toMax, toM
	f.router.insert(f.find(keys.Key("b")).desc)
	for _, k := range []string{"e", "q"} {
		f.data[k] = kv.KeyValue{Key: keys.Key(k)}
	}

	br, _ := f.do(&kv.BatchRequest{Header: kv.Header{Deadline: time.Second},
		Requests: []kv.Request{&kv.ScanRequest{Key: keys.Key("d"), EndKey: keys.Key("z")}}})
	if br.Err != nil {
		t.Fatalf("the scan failed: %v", br.Err)
	}
	if got, want := describe(br), `["e" "q"]`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	wantProbes(t, f.s, rules.RangeInTwoGroups)
}

// After a split, the meta2 record of the left-hand side may remain an intent. If the right-hand side
// has moved to other nodes, that intent is the only way to find the left-hand side.
func TestLookupByIntentAfterNeighborMoved(t *testing.T) {
	f := newFakeCluster(t, 1)
	f.split(keys.Key("c"), 2)
	f.split(keys.Key("m"), 3)
	right := f.find(keys.Key("m"))
	right.desc, right.holder = descriptor(3, keys.Key("m"), keys.Max, right.desc.Generation+1, 4, 5, 6), 4
	f.writeMeta()
	record := string(keys.Meta2Key(keys.Key("m")))
	intent := f.data[record]
	f.fault = func(_ kv.NodeID, ba *kv.BatchRequest) string {
		delete(f.data, record)
		if ba.WaitPolicy == kv.WaitProvisional {
			f.data[record] = intent
		}
		return ""
	}

	ba := getBatch("d")
	ba.Deadline = time.Second
	if br, _ := f.do(ba); br.Err != nil {
		t.Fatalf("the left-hand side was not found: %v", br.Err)
	}
	wantProbes(t, f.s, rules.RangeFoundByIntent)
}

// Two outdated meta2 records claim the key n. The cache refuses the newer one, which overlaps a cached
// range. It has room for the older one, whose nodes know nothing of the key.
func TestSupersededRecordIsNotCached(t *testing.T) {
	f := newFakeCluster(t, 1)
	f.split(keys.Key("b"), 2)
	f.split(keys.Key("z"), 3)
	middle, last := keys.Meta2Key(keys.Key("z")), keys.Meta2Key(keys.Max)
	beforeSplit := f.data[string(middle)]
	f.split(keys.Key("m"), 4)
	f.data[string(middle)] = beforeSplit
	f.data[string(last)] = kv.KeyValue{Key: last, Value: descriptor(9, keys.Key("m"), keys.Max, 1, 4, 5, 6).Encode(nil)}
	f.router.insert(f.find(keys.Key("b")).desc)

	ba := getBatch("n")
	ba.Deadline = time.Second
	if br, _ := f.do(ba); br.Err != nil {
		t.Fatalf("the range was not found: %v", br.Err)
	}
}

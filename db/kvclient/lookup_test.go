package kvclient

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// The meta2 records of a split become visible one at a time. The router must reach a range whose
// record is outdated, missing or still an intent, because resolving the record may need that range.
func TestLookupWithIncompleteMeta(t *testing.T) {
	record := keys.Meta2Key(keys.Key("m")) // of r2
	for _, c := range []struct {
		name   string
		known  bool // the router has cached r3, and meta2 predates the split of r2 and r3
		intent bool
		want   []kv.RangeID
		probe  env.Probe
	}{
		{name: "outdated record", known: true, want: []kv.RangeID{2}, probe: ProbeBehind},
		{name: "missing record", want: []kv.RangeID{3, 2}, probe: rules.NextRangeAsked},
		{name: "record is an intent", intent: true, want: []kv.RangeID{2}, probe: rules.RangeFoundByIntent},
	} {
		for _, request := range []kv.Request{
			&kv.GetRequest{Key: keys.Key("d")},
			&kv.ScanRequest{Key: keys.Key("d"), EndKey: keys.Key("m")},
		} {
			t.Run(c.name+"/"+request.Method().String(), func(t *testing.T) {
				f := newFakeCluster(t, 1)
				f.split(keys.Key("c"), 2)
				last := string(keys.Meta2Key(keys.Max))
				beforeSplit := f.data[last]
				f.split(keys.Key("m"), 3)
				provisional := f.data[string(record)]
				if c.known {
					f.router.insert(f.find(keys.Key("m")).desc)
					f.data[last] = beforeSplit
				}
				var asked []kv.RangeID
				resolved := false
				f.fault = func(_ kv.NodeID, ba *kv.BatchRequest) string {
					delete(f.data, string(record))
					switch s := ba.Span(); {
					case !s.Key.Less(keys.Meta2End):
						asked = append(asked, ba.RangeID)
					case c.intent && ba.WaitPolicy == kv.WaitProvisional:
						f.data[string(record)] = provisional
					case s.IsPoint() && s.Key.Equal(record):
						resolved = true
					}
					return ""
				}
				if br, _ := f.do(&kv.BatchRequest{Requests: []kv.Request{request}}); br.Err != nil {
					t.Fatal(br.Err)
				}
				if !slices.Equal(asked, c.want) {
					t.Errorf("sent to ranges %v, want %v", asked, c.want)
				}
				if resolved != c.intent {
					t.Errorf("read the record to resolve it: %t, want %t", resolved, c.intent)
				}
				wantProbes(t, f.s, c.probe)
			})
		}
	}
}

// If meta2 has no usable record, the lookup retries with backoff until one appears or the batch
// times out.
func TestLookupRetriesEmptyMeta(t *testing.T) {
	f := newFakeCluster(t, 1)
	clear(f.data)
	lookups := 0
	f.fault = func(kv.NodeID, *kv.BatchRequest) string { lookups++; return "" }
	ba := getBatch("a")
	ba.Deadline = time.Second
	br, took := f.do(ba)
	if br.Err == nil || br.Err.Kind != kv.Timeout || !strings.Contains(br.Err.Error(), "no descriptor") || took > ba.Deadline {
		t.Errorf("after %s: got %v, want a timeout that names the missing descriptor", took, br.Err)
	}
	// A lookup takes 1ms, so there would be 1,000 without backoff.
	if lookups < 2 || lookups > 50 {
		t.Errorf("%d lookups in %s", lookups, took)
	}

	f.p.Go("repair", func(task env.Task) {
		task.Sleep(100 * time.Millisecond)
		f.writeMeta()
	})
	if br, _ := f.do(ba); br.Err != nil {
		t.Errorf("after the record appeared: %v", br.Err)
	}
}

// A lookup needs two calls of 3 ms each. An attempt has time for one, and evicts its result when the
// second times out.
func TestLookupOutlivesShortDeadline(t *testing.T) {
	f := newFakeCluster(t, 1)
	f.split(keys.Key("m"), 2)
	f.split(keys.Meta2Key(keys.Key("a")), 3)
	f.metaDelay = 2 * time.Millisecond
	get := &kv.BatchRequest{Header: kv.Header{Deadline: 3500 * time.Microsecond}, Requests: []kv.Request{&kv.GetRequest{Key: keys.Key("x")}}}
	f.metas = true
	for range 5 { // the first attempts only learn that the first range has split
		if br, _ := f.do(get); br.Err == nil {
			return
		}
	}
	t.Errorf("no attempt succeeded:\n%s", f.log.String())
}

package forced

import (
	"math/rand/v2"
	"testing"

	"simulacrum/db/keys"
	"simulacrum/db/storage"
)

func (s *step) Events() uint64 { return s.event }
func (s *step) Range() int64   { return s.rangeID }

func TestRareBoundariesArePreferred(t *testing.T) {
	var now step
	filter := NewBoundaries(&now, rand.New(rand.NewPCG(1, 1))).NewFilter()
	inSameEvent := func(k keys.Key) bool {
		var b storage.Batch
		b.Put(k, nil)
		return filter(&b)
	}
	inNewEvent := func(k keys.Key) bool {
		now.event++
		return inSameEvent(k)
	}
	chosen := 0
	for i := range uint64(1000) {
		if inNewEvent(keys.RaftLogKey(keys.RangeID(i), i)) {
			chosen++
		}
	}
	if chosen > 30 {
		t.Errorf("%d of 1000 boundaries between appends were chosen, want about 5", chosen)
	}
	entry := keys.RaftLogKey(1, 1)
	for _, rare := range []keys.Key{keys.TombstoneKey(1), keys.TruncatedStateKey(1), keys.StoreKey("run")} {
		before := inNewEvent(rare)
		after := inNewEvent(entry)
		if !before || !after {
			t.Errorf("the first write of %s: chosen before %t and after %t, want both", rare, before, after)
		}
	}
	for range sameStepWeight {
		if !inSameEvent(entry) {
			t.Fatal("a boundary inside one step was not chosen")
		}
	}
}

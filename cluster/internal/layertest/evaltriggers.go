package layertest

import (
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// refusedTrigger returns a split, a merge or a change of replicas, from the current descriptor or from
// another generation. No transaction of the test writes descriptors, so evaluation must refuse each, at
// one step or another, after it has staged all other effects of the commit.
func (r *evalHistory) refusedTrigger() *kv.CommitTrigger {
	base := r.replica.desc
	base.Generation += int64(r.draw(2, "generation"))
	next := base
	next.Generation++
	right := next
	right.RangeID++
	switch r.draw(3, "trigger") {
	case 0:
		next.EndKey = r.key().Next()
		right.StartKey = next.EndKey
		return &kv.CommitTrigger{Split: &kv.SplitTrigger{Left: next, Right: right}}
	case 1:
		right.StartKey, right.EndKey = base.EndKey, keys.Max
		return &kv.CommitTrigger{Merge: &kv.MergeTrigger{Left: kv.Merged(&base, &right), Right: right}}
	}
	return &kv.CommitTrigger{Change: &kv.ChangeTrigger{Desc: next}}
}

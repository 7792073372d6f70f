package server

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// The last range of the tables splits for each new table, and both sides inherit its learner.
func TestLearnerIsRemovedFromRangeThatKeepsSplitting(t *testing.T) {
	w := newLeaseMoves(t)
	w.node(4).kill()
	w.change(0, on(4, kv.RoleVoter))
	w.until(time.Second, "no learner is added", func() bool { return replica.HalfChanged(w.at(1).Desc()) })
	for _, name := range []string{"b", "c", "d", "e", "f"} {
		w.node(5).mustSend(kv.Header{}, &kv.AdminSplitRequest{Key: dialogueKey(name), SplitKey: dialogueKey(name)})
		w.run(2 * time.Second)
	}
	w.node(1).server.VisitReplicas(func(r *replica.Replica) bool {
		if d := r.Desc(); d.ContainsKey(dialogueKey("f")) && replica.HalfChanged(d) {
			t.Errorf("%s still has the learner", d)
		}
		return true
	})
}

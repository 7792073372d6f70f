package server

import (
	"strings"
	"testing"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
	"simulacrum/db/store"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// parted is a world in which one thing is wanted of the keys from c to e, and another of all else,
// and where its ranges begin by then.
func parted(t *testing.T, minBytes int64) (*world, func() string) {
	t.Helper()
	w := newWorld(t, map[string]int64{loudKnob: 1, "raft.quiesce.ticks": 6, "range.split.interval": int64(time.Minute), "range.min.bytes": minBytes}, nil)
	w.run(4 * time.Minute)
	begin := func() string {
		var all []string
		for k := keys.Min; !k.Equal(keys.Max); {
			w.node(1).server.Store().VisitReplicas(func(r *replica.Replica) bool {
				if !r.Desc().StartKey.Equal(k) {
					return true
				}
				all, k = append(all, strings.TrimPrefix(string(k), string(keys.ClientStart))), r.Desc().EndKey
				return false
			})
		}
		return strings.Join(all, " ")
	}
	if r := w.node(1).server.Store().Replica(2); minBytes == 0 && !r.Quiesced() {
		t.Fatalf("%s is awake: nothing is shown", r)
	}
	done := false
	s := w.node(4).server
	s.env.Go("configure", func(task env.Task) {
		err := s.Configure(task, func(now *placement.Layout) error {
			part := placement.Part{Span: keys.Span{Key: dialogueKey("c"), EndKey: dialogueKey("e")}, Config: now.Default}
			part.Config.LeasePreferences = [][]placement.Constraint{{{Key: placement.RegionKey, Value: "n2"}}}
			now.Parts = append(now.Parts, part)
			return nil
		})
		if done = true; err != nil {
			t.Error(err)
		}
	})
	w.until(time.Minute, "nobody takes the wish", func() bool { return done })
	return w, begin
}

// A range is divided where another part of the layout begins, however small it is, and also in its sleep.
func TestRangesAreDividedByParts(t *testing.T) {
	soak.Slow(t)
	w, begin := parted(t, 0)
	w.run(4 * time.Minute)
	if got := begin(); got != "  c e m" {
		t.Errorf("ranges begin at %q", got)
	}
}

// What is placed by different parts of the layout never merges, by itself or on request, though
// all else does.
func TestPartsStayApart(t *testing.T) {
	soak.Slow(t)
	w, begin := parted(t, 100_000)
	w.run(soak.Size(6*time.Minute, 20*time.Minute))
	if got, splits := begin(), w.sim.ProbeCount(store.ProbeSplitByLayout); got != " c e" || splits != 2 {
		t.Errorf("ranges begin at %q after %d splits", got, splits)
	}
	done := false
	w.node(1).proc.Go("merge", func(task env.Task) {
		_, err := w.node(1).db.Batch(task, kv.Header{}, &kv.AdminMergeRequest{Key: dialogueKey("c")})
		if done = true; err == nil || !strings.Contains(err.Error(), "placed by another part") {
			t.Errorf("asked to merge: %v", err)
		}
	})
	w.until(time.Minute, "no answer", func() bool { return done })
}

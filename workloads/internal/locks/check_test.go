package locks

import (
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/workloads/driver"
)

func TestCheck(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(w *workload)
		want   string // in the summary of the first violation
	}{
		{"serial holds", func(*workload) {}, ""},
		{"overlap", func(w *workload) { w.holds[3].confirmed += time.Second }, "hold 4 (pg_advisory_lock(1)"},
		{"overlap of shared holds", func(w *workload) {
			w.holds[3].confirmed, w.holds[3].shared, w.holds[4].shared = 4500*time.Millisecond, true, true
		}, ""},
		{"overlap on another lock", func(w *workload) { w.holds[3].confirmed, w.holds[3].lock = time.Minute, 2 }, ""},
		{"change under a shared lock", func(w *workload) { w.holds[3].changed = "from 1 to 2" }, "the counter changed"},
		{"lost update", func(w *workload) { w.writes[4].n-- }, "wrote number 3"},
		{"repeated value", func(w *workload) { w.writes[4].ticket-- }, "nextval returned 3 twice"},
		{"value that was also drawn in a block", func(w *workload) { w.drawn = []int64{-1, 2} }, "nextval returned 2 twice"},
		{"decreasing value", func(w *workload) { w.writes[4].ticket = -1 }, "nextval returned -1 after 3"},
		{"repeated transaction ID", func(w *workload) { w.outbox.assigned[1] = 10 }, "two transactions had the ID 10"},
		{"commit below an earlier xmin", func(w *workload) { w.outbox.committed = []int64{10, 20, 30} }, "found 1 rows below its xmin 30, but 2"},
		{"row of a transaction that did not commit", func(w *workload) { w.outbox.committed = []int64{30} }, "but 0 such"},
		{"outbox never read", func(w *workload) { w.outbox.reads = nil }, "rows of the outbox found: false"},
	} {
		w := &workload{verified: true, conflicts: 1}
		w.outbox = outbox{assigned: []int64{10, 20, 30}, reads: []outboxRead{{xmin: 30, rows: 1}}, committed: []int64{10, 30}}
		for i := range int64(minConfirmed) {
			start := time.Duration(i) * time.Second
			w.holds = append(w.holds, &hold{id: i, lock: 1, granted: start, confirmed: start + time.Second/2})
			w.writes = append(w.writes, write{lock: 1, n: i, hold: i, ticket: i})
		}
		c.change(w)
		got := ""
		for _, v := range w.Check(nil, driver.Context{}) {
			if v.Valid != checker.OK && got == "" {
				got = v.Summary
			}
		}
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

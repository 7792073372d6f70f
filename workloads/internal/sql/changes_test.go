package sql

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// jobBacklog is a SQL endpoint without tables. It reports the next of its counts as unfinished jobs.
type jobBacklog struct {
	driver.Txns
	counts []int
}

func (b *jobBacklog) Exec(_ env.Task, sql string, _ ...any) (r driver.SQLResult, _ error) {
	if strings.Contains(sql, "finished IS NULL") {
		r.Rows, b.counts = slices.Repeat([][]string{{"1", "running", "CREATE INDEX", ""}}, b.counts[0]), b.counts[1:]
	}
	return r, nil
}

type instantTask struct{ env.Task }

func (instantTask) Sleep(time.Duration) error { return nil }

// Without steps, only a new minimum of unfinished jobs is progress, so a stuck job still runs into the limit.
func TestFinalReportsFinishedJobsAsProgress(t *testing.T) {
	progress := 0
	c := &driver.Client{KV: &jobBacklog{counts: []int{3, 3, 2, 3, 2, 1, 1, 0}}, Progress: func() { progress++ }}
	if f := newChanges(driver.NewBase("changes", driver.Params{})).Final(instantTask{}, c); f.Served != 1 || progress != 2 {
		t.Errorf("got %+v after %d reports of progress, want 2", f, progress)
	}
}

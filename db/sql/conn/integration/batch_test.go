package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// batchSizes is a sink that counts rows and notes the largest batch.
type batchSizes struct {
	summer
	total, largest int
}

func (s *batchSizes) Rows(b *types.Batch) error {
	s.total, s.largest = s.total+b.N, max(s.largest, b.N)
	return nil
}

// TestOuterJoinKeepsBatchLimit: the left rows without a match count towards the size of a batch, which a client's decoder limits.
func TestOuterJoinKeepsBatchLimit(t *testing.T) {
	w := sqltest.New(t, 1)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		defer c.Close(task)
		var got batchSizes
		err = c.Query(task, "SELECT a, b FROM generate_series(1, 4000) AS l(a) LEFT JOIN generate_series(1, 1500) AS r(b) ON a = b % 500 * 2 + 2", &got)
		if got.total != 5000 || got.largest > types.MaxBatch {
			t.Errorf("%d rows, up to %d in a batch; want 5000, up to %d", got.total, got.largest, types.MaxBatch)
		}
		return err
	})
}

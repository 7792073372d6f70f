package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// The lease moves before the first heartbeat. Migration tools do not retry.
func TestMigrationSurvivesLeaseTransfer(t *testing.T) {
	w := sqltest.With(t, 3, leases)
	s := openSession(t, w, 0)
	s.run("SET dialect = postgresql")
	for i, table := range []string{"a", "b"} { // at least one of the targets does not hold the lease
		s.run("BEGIN; CREATE TABLE " + table + " (k int)")
		w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
			_, err := db.Batch(task, kv.Header{}, &kv.TransferLeaseRequest{Key: keys.TablePrefix(1), Target: kv.StoreID(i + 2)})
			return err
		})
		s.run("COMMIT")
	}
}

package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

// The holder's gateway is an ocean away from the reader's in some of these pairs, so a rollback
// that did not wait would still be on its way.
func TestLocksAreFreeAfterRollback(t *testing.T) {
	w := sqltest.Regions(t, 1, nil)
	sessions := []*testSession{openSession(t, w, 0), openSession(t, w, 1), openSession(t, w, 2)}
	sessions[0].run("CREATE TABLE jobs (k INT PRIMARY KEY, v INT)")
	sessions[0].run("INSERT INTO jobs VALUES (1, 1)")
	for _, s := range sessions {
		s.run("SELECT * FROM jobs") // the later statements need no lookups
	}
	for _, end := range []struct{ sql, want string }{{"ROLLBACK", "ROLLBACK"}, {"SELECT 1 / 0", "?column?\nerror 22012"}} {
		for _, holder := range sessions {
			for _, reader := range sessions {
				if reader == holder {
					continue
				}
				holder.run("BEGIN; UPDATE jobs SET v = 2 WHERE k = 1; SELECT * FROM jobs")
				holder.expect(end.sql, end.want)
				reader.run("SELECT 1 / count(*) FROM (SELECT k FROM jobs FOR UPDATE SKIP LOCKED)")
				holder.run("ROLLBACK")
			}
		}
	}
}

package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

// No index rejects these duplicates, and the UPDATE leaves the constraint's own column unchanged.
func TestUpdateIntoPartialUniqueConstraint(t *testing.T) {
	s := openSession(t, sqltest.Regions(t, 1, nil), 0)
	s.run(`ALTER DATABASE defaultdb PRIMARY REGION "us-east"`)
	s.run(`ALTER DATABASE defaultdb ADD REGION "us-west"`)
	s.run("CREATE TABLE unindexed (u INT, live BOOL, UNIQUE WITHOUT INDEX (u) WHERE live)")
	s.run("INSERT INTO unindexed VALUES (1, true), (1, false)")
	s.expect("UPDATE unindexed SET live = true", "error 23505")

	s.run("CREATE TABLE regional (u INT, live BOOL, UNIQUE INDEX (u) WHERE live) LOCALITY REGIONAL BY ROW")
	s.run("INSERT INTO regional (crdb_region, u, live) VALUES ('us-east', 1, true), ('us-west', 1, false)")
	s.expect("UPDATE regional SET live = true", "error 23505")
}

// A constraint that outlived a column of its predicate would make every write fail.
func TestDropColumnOfUniquePredicate(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	for _, drop := range []string{"ALTER TABLE t DROP COLUMN live", "BEGIN; ALTER TABLE t DROP COLUMN live; COMMIT"} {
		s.run("CREATE TABLE t (u INT, live BOOL, UNIQUE WITHOUT INDEX (u) WHERE live)")
		s.run("INSERT INTO t VALUES (1, true)")
		s.expect("SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'u'", "pg_get_constraintdef\n  UNIQUE WITHOUT INDEX (u) WHERE live\nSELECT 1")
		s.run(drop)
		s.run("INSERT INTO t VALUES (1)")
		s.expect("SELECT count(*) FROM t", "count\n  2\nSELECT 1")
		s.run("DROP TABLE t")
	}
}

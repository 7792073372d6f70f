package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/sql/exec"
)

// The grouping uses up the budget before it spills. The operators above it need little, and cannot spill.
func TestSmallOperatorsAboveSpillingInput(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("SET work_mem = '64kB'")
	s.run(`CREATE VIEW few AS SELECT n FROM (SELECT min(i) AS n FROM generate_series(1, 5000) AS g (i) GROUP BY i::TEXT) AS groups WHERE n <= 3`)
	for _, query := range []string{
		"SELECT count(*) AS n FROM few",
		"SELECT count(*) OVER () AS n FROM few LIMIT 1",
		"SELECT CASE WHEN 2 IN (SELECT n FROM few) THEN 3 END AS n",
		"WITH RECURSIVE r AS (SELECT n FROM few UNION SELECT n FROM r) SELECT n FROM r WHERE n = 3",
	} {
		s.expect(query, "n\n  3\n")
	}
}

func TestSpillBytesMakesSmallInputsSpill(t *testing.T) {
	w := sqltest.With(t, 1, map[string]int64{"sql.batch.rows": 2})
	s := openSession(t, w, 0)
	for _, threshold := range []string{"0", "1"} {
		s.run("SET spill_bytes = " + threshold)
		s.run("SELECT i FROM generate_series(1, 9) AS g (i) ORDER BY -i")
		if spilled := w.Sim.ProbeCount(exec.OperatorProbePrefix+"sort spills") > 0; spilled != (threshold == "1") {
			t.Errorf("spill_bytes = %s: spilled is %t", threshold, spilled)
		}
	}
}

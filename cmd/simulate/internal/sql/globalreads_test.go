package sql

import (
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

// The gateway in us-east reads a table in us-west, which later gets a replica in us-east. The lease
// stays where it is, so no request of the gateway is ever redirected.
func TestGatewayFindsNewLocalReplica(t *testing.T) {
	soak.Slow(t)
	out, code := simulate(`CREATE TABLE t (k INT PRIMARY KEY);
SELECT pg_sleep(10);
ALTER TABLE t CONFIGURE ZONE USING global_reads = true, num_replicas = 3, constraints = '[+region=us-west]';
SELECT pg_sleep(40);
INSERT INTO t VALUES (1);
SELECT * FROM t;
ALTER TABLE t CONFIGURE ZONE USING num_replicas = 4, num_voters = 3, constraints = '{+region=us-west: 3, +region=us-east: 1}', voter_constraints = '[+region=us-west]';
SELECT pg_sleep(15);
SELECT * FROM t;
SELECT * FROM t;
SELECT pg_sleep(1);
BEGIN;
SELECT * FROM t;
SHOW far_requests;
.result far
.assert far = 0
`)
	if code != 0 || !strings.Contains(out, "Assertion holds") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

package apptest

import (
	"fmt"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/scenarios"
)

// Each of these correct applications has its indexes and constraints checked, and is ok.
func TestCorrectApplications(t *testing.T) {
	for name, c := range map[string]struct {
		schema               string // creates a table t, into which the script inserts n = 3
		indexes, constraints int
	}{
		"partitions": {`CREATE TABLE p (n int PRIMARY KEY) PARTITION BY LIST (n); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
			CREATE TABLE p2 PARTITION OF p DEFAULT; INSERT INTO p VALUES (1), (3);
			CREATE TABLE t (n int PRIMARY KEY REFERENCES p, m int) PARTITION BY LIST (n); CREATE TABLE t1 PARTITION OF t DEFAULT; CREATE INDEX ON t (m)`, 1, 4},
		"inheritance": {`CREATE TABLE t (n int PRIMARY KEY, m int UNIQUE, CHECK (n > 0) NO INHERIT);
			CREATE TABLE child (PRIMARY KEY (n)) INHERITS (t); INSERT INTO child VALUES (-1, 1), (-2, 1)`, 1, 4},
		"equal names in other schemas and databases": {`CREATE TABLE t (n int PRIMARY KEY, a int); CREATE INDEX i ON t (a);
			CREATE SCHEMA "S"; CREATE TABLE "S".t (n int PRIMARY KEY, b int); CREATE INDEX i ON "S".t (b);
			CREATE DATABASE d; CREATE TABLE d.public.t (n int PRIMARY KEY, c int); CREATE INDEX i ON d.public.t (c)`, 3, 3},
		"stored search path":             {`CREATE SCHEMA app; CREATE TABLE app.t (n int PRIMARY KEY); ALTER DATABASE defaultdb SET search_path = app`, 0, 1},
		"stored memory limit":            {`CREATE TABLE t (n int PRIMARY KEY); SET CLUSTER SETTING sql.distsql.temp_storage.workmem = '200KB'`, 0, 1},
		"view without data":              {`CREATE TABLE t (n int PRIMARY KEY); CREATE MATERIALIZED VIEW v AS SELECT n FROM t WITH NO DATA; CREATE INDEX ON v (n)`, 0, 1},
		"text of a number":               {`CREATE TABLE t (n int PRIMARY KEY, d numeric DEFAULT 1e-20); CREATE INDEX ON t ((d::text))`, 1, 1},
		"integer division":               {`CREATE TABLE t (n int PRIMARY KEY CHECK (n / 2 = 1)); CREATE INDEX ON t (n) WHERE n / 2 = 1`, 1, 2},
		"stored column without equality": {`CREATE TABLE t (n int PRIMARY KEY, j json DEFAULT '{}'); CREATE INDEX ON t (n) INCLUDE (j)`, 1, 1},
	} {
		t.Run(name, func(t *testing.T) {
			s := singleNode()
			s.Workload.Name = "pgbench"
			s.Workload.Pgbench = &scenarios.Pgbench{SchemaText: scenarios.SQLText(c.schema), Schedule: []string{"T+0s c1 seed=1 add.sql"},
				Scripts: []scenarios.PgbenchScript{{File: "add.sql", Text: "INSERT INTO t (n) VALUES (3)"}}}
			s.Always = []string{"SELECT n <= 3 FROM t"}
			counts := map[string]int{"indexes": c.indexes, "constraints": c.constraints}
			for _, v := range run(t, s) {
				n, counted := counts[v.Check]
				if v.Valid != checker.OK || counted && !strings.Contains(" "+v.Summary, fmt.Sprintf(" %d %s", n, v.Check)) {
					t.Errorf("got %s; want ok and %v", v, counts)
				}
			}
		})
	}
}

package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

// A job's session has neither the database nor the search path of the statement that started it.
func TestBackfillFindsEnumsOfItsDatabase(t *testing.T) {
	s := openSession(t, sqltest.With(t, 1, leases), 0)
	s.run("CREATE DATABASE d")
	s.run("SET database = d")
	s.run("CREATE SCHEMA s; CREATE TYPE s.size AS ENUM ('big'); CREATE TYPE mood AS ENUM ('sad'); SET search_path = public, s")
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 1)")
	s.run("ALTER TABLE t ALTER COLUMN v TYPE size USING 'big'::size")
	s.run("ALTER TABLE t ADD COLUMN b BOOL AS (k > 0 AND 'sad'::mood IS NOT NULL) STORED")
	s.expect("SELECT v FROM t WHERE b", "v\n  big\n")
}

func TestExcludedHasVirtualColumns(t *testing.T) {
	s := openSession(t, sqltest.With(t, 1, leases), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, twice INT AS (v * 2) VIRTUAL, v INT); INSERT INTO t (k, v) VALUES (1, 1)")
	s.run("INSERT INTO t (k, v) VALUES (1, 5) ON CONFLICT (k) DO UPDATE SET v = excluded.twice WHERE ROW(excluded.*) = (1, 10, 5)")
	s.expect("SELECT v FROM t", "v\n  10\n")
}

// The same check enforces the unique indexes of a REGIONAL BY ROW table.
func TestUniqueCheckWithPredicateOnVirtualColumn(t *testing.T) {
	s := openSession(t, sqltest.With(t, 1, leases), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, u INT, v INT, twice INT AS (v * 2) VIRTUAL, UNIQUE WITHOUT INDEX (u) WHERE twice > 2)")
	s.run("INSERT INTO t (k, u, v) VALUES (1, 0, 1), (2, 0, 2)")
	s.expect("INSERT INTO t (k, u, v) VALUES (3, 0, 3)", "error 23505")
	s.expect("UPDATE t SET v = 3 WHERE k = 1", "error 23505")
}

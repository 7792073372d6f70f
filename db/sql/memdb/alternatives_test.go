package memdb_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"simulacrum/db/sql/memdb"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// expectAlternatives checks that every alternative of the last statement returns want, and that
// their plans together have the given parts.
func expectAlternatives(t *testing.T, setup, sql, want string, parts ...string) {
	t.Helper()
	db := memdb.New()
	db.Config.Settings.Region = "east"
	if _, err := db.Exec(setup); err != nil {
		t.Fatal(err)
	}
	var plans []string
	for db.Config.Alternative = 1; ; db.Config.Alternative++ {
		r, err := db.Exec(sql)
		if err != nil && sqlstate.CodeOf(err) == sqlstate.UndefinedObject {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		explained, err := db.Exec("EXPLAIN " + sql)
		if err != nil {
			t.Fatal(err)
		}
		plans = append(plans, fmt.Sprint(explained.Rows, r.Accesses))
		if got := fmt.Sprint(r.Rows); got != want {
			t.Errorf("alternative %d returned %s, want %s: %v", db.Config.Alternative, got, want, explained.Rows)
		}
	}
	for _, part := range parts {
		if !slices.ContainsFunc(plans, func(p string) bool { return strings.Contains(p, part) }) {
			t.Errorf("%s: none of %d alternatives has %q", sql, len(plans), part)
		}
	}
}

const joinedTables = `CREATE TABLE l (a INT PRIMARY KEY);
	CREATE TABLE r (k INT PRIMARY KEY, a INT, b INT, c INT, flag BOOL, tags INT[], INDEX abc (a, b, c), INVERTED INDEX by_tag (tags));
	INSERT INTO l VALUES (1);
	INSERT INTO r VALUES (1, 1, 1, 5, true, '{7}'), (2, 1, 2, -5, false, '{7, 8}');`

// Candidates below a limit, an aggregation or a subquery are reached too.
func TestAlternativesReachEveryGroup(t *testing.T) {
	expectAlternatives(t, joinedTables, "SELECT count(*) FROM l JOIN r ON l.a = r.a", "[[2]]", "(hash)", "(merge)", "(loop)", "(lookup r@abc)", "(lookup l@primary)", "r@abc", "r@primary")
	expectAlternatives(t, joinedTables, "SELECT (SELECT max(k) FROM r WHERE tags @> ARRAY[7])", "[[2]]", "r@by_tag", "r@primary")
	expectAlternatives(t, joinedTables, "SELECT k FROM r ORDER BY a, b DESC LIMIT 1", "[[2]]", "r@abc", "r@primary")
}

func TestLookupJoinKeepsRangeBesideList(t *testing.T) {
	expectAlternatives(t, joinedTables, "SELECT l.a, b, c FROM l JOIN r ON l.a = r.a WHERE b IN (1, 2, 3) AND c > 0", "[[1 1 5]]", "inner lookup secondary In")
}

func TestPreparedStatementKeepsBooleanColumn(t *testing.T) {
	expectAlternatives(t, joinedTables+"PREPARE p AS SELECT k FROM r WHERE flag AND a = $1", "EXECUTE p (1)", "[[1]]", "Var open", "Var bound")
}

// If a scan with the limit of a subquery were divided by region, each part would apply that limit.
func TestLimitOfSubqueryIsNotDividedByRegion(t *testing.T) {
	const users = `CREATE DATABASE app PRIMARY REGION east REGIONS west;
		CREATE TABLE users (id INT PRIMARY KEY) LOCALITY REGIONAL BY ROW;
		INSERT INTO users (id, crdb_region) VALUES (1, 'east'), (2, 'east'), (3, 'west'), (4, 'west');`
	expectAlternatives(t, users, "SELECT count(*) FROM (SELECT id FROM users LIMIT 9 OFFSET 1) AS rest", "[[3]]", "locality-optimized-search")
	expectAlternatives(t, users, "SELECT id FROM (SELECT id FROM users ORDER BY crdb_region DESC, id DESC LIMIT 1) AS last LIMIT 9 OFFSET 1", "[]", "limit 1")
}

// The catalog claims that a column has no NULLs, which does not change the result of this query.
func TestAlternativesVerifyProperties(t *testing.T) {
	db := memdb.New()
	if _, err := db.Exec("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, NULL)"); err != nil {
		t.Fatal(err)
	}
	table, err := db.Cat.Table(tree.TableName{Table: "t"})
	if err != nil {
		t.Fatal(err)
	}
	table.ColumnNamed("v").NotNull, db.Config.Alternative = true, 1
	if _, err := db.Exec("SELECT v FROM t"); err == nil || !strings.Contains(err.Error(), "wrong property") {
		t.Errorf("got %v", err)
	}
}

// The gateway's region is read first, although it is not the first in the index.
func TestIndexJoinAboveHomeFirstScanIsUnordered(t *testing.T) {
	const users = `CREATE DATABASE app PRIMARY REGION central REGIONS east;
		CREATE TABLE users (id INT PRIMARY KEY, badge INT UNIQUE, age INT) LOCALITY REGIONAL BY ROW;
		INSERT INTO users (id, badge, age, crdb_region) VALUES (1, 1, 30, 'central'), (2, 2, 40, 'east');`
	expectAlternatives(t, users, "SELECT age FROM users WHERE badge IN (1, 2) ORDER BY crdb_region", "[[30] [40]]", "locality-optimized-search")
}

// The constant that the join derives for r.a does not show in the properties of the lateral join.
func TestDerivedConstantIsPushedOnce(t *testing.T) {
	expectAlternatives(t, joinedTables, `SELECT l.a, s.n FROM l JOIN (
		SELECT g.a, g.n FROM l AS m, LATERAL (SELECT r.a, count(*) AS n FROM r WHERE r.c > m.a GROUP BY r.a) AS g
	) AS s ON l.a = s.a WHERE l.a = 1`, "[[1 1]]")
}

// The check of v scans the table, whose other index has an expression over w.
func TestUniqueCheckOfVirtualColumnBesideExpressionIndex(t *testing.T) {
	db := memdb.New()
	if _, err := db.Exec(`CREATE DATABASE app PRIMARY REGION east REGIONS west;
		CREATE TABLE t (k INT PRIMARY KEY, v INT AS (k % 10) VIRTUAL UNIQUE, w INT AS (k + 1) VIRTUAL) LOCALITY REGIONAL BY ROW;
		CREATE INDEX i ON t ((w * 2));
		INSERT INTO t (k, crdb_region) VALUES (1, 'east')`); err != nil {
		t.Fatal(err)
	}
	if _, err := db.Exec("INSERT INTO t (k, crdb_region) VALUES (11, 'west')"); err == nil || sqlstate.CodeOf(err) != sqlstate.UniqueViolation {
		t.Errorf("got %v, want a unique violation", err)
	}
}

// An index is in the order of its second column only within each value of the first.
func TestLimitOverSeveralPrefixesIsSorted(t *testing.T) {
	const rows = `CREATE TABLE t (k INT PRIMARY KEY, a INT, b INT, INDEX ab (a, b));
		INSERT INTO t VALUES (1, 1, 5), (2, 1, 6), (3, 2, 1), (4, 2, 2);`
	expectAlternatives(t, rows, "SELECT b FROM t WHERE a IN (1, 2) ORDER BY b LIMIT 1", "[[1]]", "t@ab")
}

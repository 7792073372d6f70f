package always_test

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/cluster/always"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// session runs statements on a cluster of three nodes, with a record of what they write.
func session(t *testing.T, statements ...string) *always.Record {
	t.Helper()
	s := sim.New(sim.Config{Seed: 1})
	t.Cleanup(s.Close)
	record := always.NewRecord(s)
	c := cluster.New(s, cluster.Config{Topology: cluster.Uniform([]string{"us-east"}, 3, 1, 1), MaxOffset: 500 * time.Millisecond,
		Network: network.Config{Decode: true}, Observer: always.Observer{Record: record}})
	c.Boot()
	until := func(done func() bool) {
		for !done() {
			if !s.Step() || len(s.Findings()) > 0 {
				t.Fatalf("the simulation ended early: %v", s.Findings())
			}
		}
	}
	until(c.Ready)
	n := c.Nodes()[0].Server()
	var err error
	task := n.Env().Go("test", func(task env.Task) {
		var db *conn.Conn
		db, err = n.SQL().Open(task, conn.Options{})
		for _, sql := range statements {
			if err == nil {
				err = db.Query(task, sql, discard{})
			}
		}
	})
	until(task.Done)
	if err != nil {
		t.Fatal(err)
	}
	return record
}

type discard struct{}

func (discard) Columns([]conn.Column) error { return nil }
func (discard) Rows(*types.Batch) error     { return nil }
func (discard) Done(string) error           { return nil }
func (discard) Notice(*sqlstate.Error)      {}
func (discard) Parameter(string, string)    {}

// accounts are in two ranges, so that a transfer leaves intents and a record.
var accounts = []string{
	"CREATE TABLE accounts (id INT PRIMARY KEY, balance INT)",
	"ALTER TABLE accounts SPLIT AT VALUES (2)",
	"INSERT INTO accounts VALUES (1, 50), (2, 50)",
}

const total = "SELECT sum(balance) = 100 FROM accounts HAVING count(*) > 0"

func TestFirstCommitThatBreaksAnInvariantIsNamed(t *testing.T) {
	r := session(t, append(accounts,
		"BEGIN; UPDATE accounts SET balance = 40 WHERE id = 1; UPDATE accounts SET balance = 60 WHERE id = 2; COMMIT",
		"UPDATE accounts SET balance = balance + 5 WHERE id = 2", // breaks it
		"UPDATE accounts SET balance = balance - 5 WHERE id = 2", // mends it, so that no later state shows anything
	)...)
	got := r.Check([]always.Invariant{{Query: total}, {Query: "SELECT balance > 0 FROM accounts"}})
	if got[1].Err != nil || got[1].Broken != nil || got[1].Evaluated < 4 {
		t.Errorf("%+v", got[1])
	}
	if got[0].Broken == nil {
		t.Fatalf("nothing is broken: %+v", got[0])
	}
	if c := strings.Join(got[0].Changes, "\n"); c != "- /accounts/primary/2 = 60\n+ /accounts/primary/2 = 65" {
		t.Errorf("the commit at %v is said to have changed\n%s", got[0].Broken.Timestamp, c)
	}
}

// What a transaction has left as intents counts once it is committed, and only what it has not rolled back.
func TestIntentsThatAreLeft(t *testing.T) {
	for _, c := range []struct {
		last   string
		broken bool
	}{
		{"BEGIN; UPDATE accounts SET balance = 40 WHERE id = 1; UPDATE accounts SET balance = 70 WHERE id = 2; COMMIT", true},
		{"BEGIN; UPDATE accounts SET balance = 40 WHERE id = 1; UPDATE accounts SET balance = 70 WHERE id = 2; ROLLBACK", false},
		{"BEGIN; UPDATE accounts SET balance = 40 WHERE id = 1; UPDATE accounts SET balance = 70 WHERE id = 2", false},
		{`BEGIN; UPDATE accounts SET balance = 40 WHERE id = 1; UPDATE accounts SET balance = 60 WHERE id = 2;
			SAVEPOINT s; UPDATE accounts SET balance = 70 WHERE id = 2; ROLLBACK TO SAVEPOINT s; COMMIT`, false},
	} {
		got := session(t, append(accounts, c.last)...).Check([]always.Invariant{{Query: total}})[0]
		if got.Err != nil || (got.Broken != nil) != c.broken {
			t.Errorf("%s\nbroken: %v, %v; want %v", c.last, got.Broken != nil, got.Err, c.broken)
		}
	}
}

// An invariant that was never evaluated, or could not be, has an error and is no pass.
func TestInvariantsThatCannotBeJudged(t *testing.T) {
	soak.Slow(t)
	r := session(t, accounts...)
	for query, want := range map[string]string{
		"SELECT count(*) = 0 FROM nothing":                                 `"nothing" does not exist`,
		"WITH d AS (DELETE FROM accounts RETURNING id) SELECT true FROM d": "read-only transaction",
		"SELECT 1 / (id - 1) > 0 FROM accounts":                            "division by zero",
		"SELECT count(*) = 2 FROM accounts AS OF SYSTEM TIME '-1s'":        "leave AS OF SYSTEM TIME out",
		"SELECT nextval('s') = 1":                                          `"s" does not exist`,
		"SELECT count(*) > 0 FROM generate_series(1, 100000000000) AS g":   "the limit of",
	} {
		got := r.CheckWithin(100*time.Millisecond, []always.Invariant{{Query: query}})[0]
		if got.Err == nil || !strings.Contains(got.Err.Error(), want) {
			t.Errorf("%s: %v, want %q", query, got.Err, want)
		}
	}
	for _, text := range []string{"DELETE FROM accounts", "SELECT 1; SELECT 2", "SELECT FROM WHERE", "SELECT gateway_region() = 'a'", "SELECT true FROM [SHOW RANGES FROM TABLE accounts]", ""} {
		if always.Validate(text) == nil {
			t.Errorf("%q is taken for an invariant", text)
		}
	}
}

func TestDroppedAndRenamedTables(t *testing.T) {
	got := session(t, append(accounts, "CREATE TABLE scratch (n INT)", "INSERT INTO scratch VALUES (1)", "DROP TABLE scratch",
		"ALTER TABLE accounts RENAME TO old", "DELETE FROM old WHERE id = 1",
	)...).Check([]always.Invariant{{Query: "SELECT n = 1 FROM scratch"}, {Query: total}})
	if dropped := got[0]; dropped.Err != nil || dropped.Dropped == nil {
		t.Errorf("dropped table: %+v", *dropped)
	}
	if renamed := got[1]; renamed.Err == nil {
		t.Errorf("a renamed table has changed unchecked: %+v", *renamed)
	}
}

// A query that works again at the end must not hide the commits at which it failed.
func TestQueryThatFailsForAWhile(t *testing.T) {
	got := session(t, "CREATE TABLE t (n INT)", "CREATE TABLE u (n INT)", "INSERT INTO t VALUES (1)",
		`CREATE FUNCTION valid() RETURNS BOOL LANGUAGE plpgsql AS
			'BEGIN IF EXISTS (SELECT FROM u) THEN RETURN (SELECT min(misspelled) > 0 FROM u); END IF; RETURN true; END'`,
		"INSERT INTO u VALUES (-1)", "DELETE FROM u",
		"ALTER TABLE t RENAME TO old", "UPDATE old SET n = -1", "UPDATE old SET n = 1", "ALTER TABLE old RENAME TO t",
		"ALTER TABLE t RENAME n TO m", "UPDATE t SET m = -1", "UPDATE t SET m = 1", "ALTER TABLE t RENAME m TO n",
	).Check([]always.Invariant{{Query: "SELECT valid()"}, {Query: "SELECT n > 0 FROM t"}})
	if mistaken := got[0]; mistaken.Err == nil || !strings.Contains(mistaken.Err.Error(), "misspelled") {
		t.Errorf("want the function's error, got %s", mistaken)
	}
	if renamed := got[1]; renamed.Err != nil || renamed.Skipped != 4 || renamed.WhySkipped == nil {
		t.Errorf("want 4 skipped commits, got %+v", *renamed)
	}
}

// Each query holds until the last statement.
func TestQueriesBeyondPlainTables(t *testing.T) {
	r := session(t, "CREATE SCHEMA app", "ALTER DATABASE defaultdb SET search_path = app, public",
		"CREATE SEQUENCE ids", "CREATE TABLE app.t (id INT DEFAULT nextval('ids'), n INT)",
		"CREATE FUNCTION lowest() RETURNS INT LANGUAGE sql AS 'SELECT coalesce(min(n), 0) FROM app.t'",
		`CREATE FUNCTION fetched() RETURNS INT LANGUAGE plpgsql AS
			'DECLARE n INT; c CURSOR FOR SELECT lowest(); BEGIN OPEN c; FETCH c INTO n; CLOSE c; RETURN n; END'`,
		"INSERT INTO app.t (n) VALUES (1)", "INSERT INTO app.t VALUES (1000000, -1)")
	for _, query := range []string{"SELECT lowest() >= 0", "SELECT fetched() >= 0", "SELECT n > 0 FROM t FOR UPDATE", "SELECT id <= last_value FROM app.t, ids", "SELECT FROM t WHERE n < 0"} {
		if got := r.Check([]always.Invariant{{Query: query}})[0]; got.Broken == nil || !strings.Contains(got.String(), "1000000") {
			t.Errorf("the last statement is not blamed: %s", got)
		}
	}
}

func TestRecordWithoutCommits(t *testing.T) {
	got := always.NewRecord(nil).Check([]always.Invariant{{Query: "SELECT false"}, {Query: total}})
	if got[0].Broken == nil || got[1].Err == nil {
		t.Errorf("want a violation and a missing table, got\n%s\n%s", got[0], got[1])
	}
}

func TestCoverage(t *testing.T) {
	r := session(t, append(accounts, "UPDATE accounts SET balance = 7", "CREATE TABLE empty (n INT)")...)
	for query, want := range map[string]always.Coverage{
		"SELECT true":                                   {},
		"SELECT count(*) = 0 FROM empty":                {ReadsData: true},
		"SELECT balance > 0 FROM accounts":              {ReadsData: true, Changed: 2},
		"SELECT balance > 0 FROM accounts WHERE id = 9": {ReadsData: true, Changed: 2, NoRows: true},
		"SELECT id FROM accounts WHERE balance < 0":     {ReadsData: true, Changed: 2},
		"SELECT false FROM accounts WHERE balance < 0":  {ReadsData: true, Changed: 2},
		"SELECT FROM accounts WHERE balance < 0":        {ReadsData: true, Changed: 2},
	} {
		if got := r.Check([]always.Invariant{{Query: query}})[0]; got.Err != nil || got.Coverage != want {
			t.Errorf("%s: got %+v and %v, want %+v", query, got.Coverage, got.Err, want)
		}
	}
	got := r.Check([]always.Invariant{{Query: "SELECT count(*) = 0 FROM empty"}, {Query: "SELECT count(*) < 9 FROM accounts"}})
	if got[0].Values.FoundRows || !got[1].Values.FoundRows {
		t.Errorf("rows were found: %t in an empty table, and %t in another", got[0].Values.FoundRows, got[1].Values.FoundRows)
	}
	if got := r.Check([]always.Invariant{{Query: "SELECT count(*) < 1000 FROM pg_class"}})[0]; got.Changed == 0 {
		t.Errorf("no schema change counts for a query of the catalog: %s", got)
	}
}

func TestLockedTable(t *testing.T) {
	r := session(t, append(accounts, "BEGIN", "LOCK TABLE accounts", "UPDATE accounts SET balance = 20 + 20 * id", "COMMIT",
		"BEGIN", "LOCK TABLE accounts", "UPDATE accounts SET balance = 7", "COMMIT")...)
	got := r.Check([]always.Invariant{{Query: total}, {Query: "SELECT balance > 0 FROM accounts"}})
	if got[0].Broken == nil || got[1].Err != nil || got[1].Changed != 3 {
		t.Errorf("want a violation and a pass, got\n%s\n%s", got[0], got[1])
	}
}

func TestTransactionIDs(t *testing.T) {
	const insert = "INSERT INTO outbox VALUES (txid_current())"
	r := session(t, "CREATE TABLE outbox (xid bigint PRIMARY KEY)", insert, insert, insert)
	got := r.Check([]always.Invariant{
		{Query: "SELECT xid < txid_current() AND txid_status(xid) = 'committed' FROM outbox"},
		{Query: "SELECT xid > txid_current() FROM outbox"},
	})
	if got[0].Err != nil || got[0].Broken != nil || got[0].Changed == 0 || got[1].Broken == nil {
		t.Errorf("want a pass and a violation, got\n%s\n%s", got[0], got[1])
	}
}

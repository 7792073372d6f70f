package node

import (
	"archive/zip"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
)

// unpackStore returns the configuration of a node on a copy of an archived store. Whatever the
// host's time is, the node's clock starts a few minutes after the store was written.
func unpackStore(t *testing.T, archive string) Config {
	r, err := zip.OpenReader(archive)
	check(t, err)
	defer r.Close()
	cfg := newConfig(t)
	check(t, os.Mkdir(cfg.Store, 0o700))
	check(t, os.CopyFS(cfg.Store, r))
	cfg.ClockOffset = time.Until(r.File[0].Modified.Add(5 * time.Minute))
	return cfg
}

func oldStoreURL(n *Node, user string) string {
	return fmt.Sprintf("postgres://%s:test-password@%s/defaultdb", user, n.Address())
}

func wantOldRows(t *testing.T, url, sql, want string) {
	t.Helper()
	if got, err := query(t, url, sql); err != nil || got != want {
		t.Errorf("%s:\n got %s (%v)\nwant %s", sql, got, err, want)
	}
}

// checkOldData checks everything that testdata/store.sql and makestore.sh wrote.
func checkOldData(t *testing.T, n *Node) {
	t.Helper()
	url := oldStoreURL(n, "root")
	const uuid = "00112233-4455-6677-8899-aabbccddeeff"
	for _, c := range [][2]string{
		{"SELECT * FROM kinds WHERE k = 1", `[[1 t -7 1.5 12.340 héllo \x00ff 2024-02-29 01:02:03.5 01:02:03+05:30 1969-07-20 20:17:40 ` +
			`2024-02-29 10:00:00+00 1 year 2 days 03:00:00 101 192.0.2.1/24 ` + uuid + ` {"a": [1, "x"]} {1,NULL,3} calm (1,x) [1,5) 'cat':1 'fat':2 (1,2)]]`},
		{"SELECT k FROM kinds@by_many WHERE n = 12.34 AND s = 'héllo' AND d = '2024-02-29' AND at = '2024-02-29 10:00Z' " +
			"AND span = '1 year 2 days 03:00' AND ip = '192.0.2.1/24' AND u = '" + uuid + "' AND m = 'calm'", "[[1]]"},
		{"SELECT k FROM kinds@by_many WHERE n IS NULL AND j IS NULL", "[[2]]"},
		{`SELECT k FROM kinds@by_json WHERE j @> '{"a": ["x"]}'`, "[[1]]"},
		{"SELECT enum_range(NULL::mood)", "[[{sad,calm,glad}]]"},
		{"SELECT * FROM accounts WHERE id = 1", "[[1 Name1 15 30 EUR]]"},
		{"SELECT count(*) FROM accounts WHERE (name, balance, doubled, currency) = ('Name' || id::TEXT, 10 * id, 20 * id, 'EUR')", "[[58]]"},
		{"SELECT balance FROM accounts@by_name WHERE lower(name) = 'name42'", "[[420]]"},
		{"SELECT count(*) FROM accounts@rich WHERE balance > 500", "[[9]]"},
		{"SELECT id FROM accounts@sharded WHERE balance = 330", "[[33]]"},
		{"SELECT * FROM total, first_total", "[[59 17705 60 18300]]"},
		{"SELECT * FROM audit", "[[100 1]]"},
		{"BEGIN; CALL deposit(2, 1); SELECT account, id % 5 FROM audit WHERE id > 100", "[[2 0]]"}, // never committed
		{"SELECT obj_description('accounts'::REGCLASS)", "[[a comment]]"},
		{"SELECT row_count, distinct_count FROM [SHOW STATISTICS FOR TABLE accounts] WHERE statistics_name = 'ids'", "[[60 60]]"},
		{"SELECT raw_config_sql LIKE '%gc.ttlseconds = 777%' FROM [SHOW ZONE CONFIGURATION FOR TABLE accounts]", "[[t]]"},
		{"SHOW CLUSTER SETTING cluster.organization", "[[old store]]"},
		{"SELECT sum(k), (SELECT k FROM parts WHERE k = 3) FROM parts", "[[36 3]]"},
		{"SELECT encode(lo_get(4242), 'escape')", "[[large object]]"},
		{"SELECT * FROM other.app.notes ORDER BY note", "[[a note] [only in the log]]"},
		{"SELECT * FROM pending ORDER BY k", "[[1 10] [2 20]]"},
		{"SELECT status FROM [SHOW JOBS] WHERE description LIKE '%by_name%' OR description LIKE '%by_v%' ORDER BY created", "[[succeeded] [paused]]"},
	} {
		wantOldRows(t, url, c[0], c[1])
	}
	for sql, code := range map[string]string{
		"INSERT INTO accounts (id, name) VALUES (99, 'NAME7')":          "23505",
		"INSERT INTO accounts (id, name, balance) VALUES (99, 'x', -1)": "23514",
		"INSERT INTO kinds (k) VALUES (0)":                              "23514",
		"INSERT INTO audit VALUES (1, 60)":                              "23503",
		"SELECT * FROM dropped":                                         "42P01",
	} {
		if _, err := query(t, url, sql); err == nil || !strings.Contains(err.Error(), code) {
			t.Errorf("%s: got %v, want error %s", sql, err, code)
		}
	}
	wantOldRows(t, oldStoreURL(n, "alice"), "SELECT count(*) FROM accounts", "[[3]]")
}

func TestStoreOfVersion1(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	cfg := unpackStore(t, "testdata/store-v1.zip")
	n := start(t, cfg)
	checkOldData(t, n)
	url := oldStoreURL(n, "root")
	wantOldRows(t, url, "SHOW CLUSTER SETTING version", "[[1]]")
	mustQuery(t, url, "SET CLUSTER SETTING version = '2'")

	// The jobs that version 1 left unfinished continue, even years later.
	n.Stop(false)
	check(t, n.Wait())
	cfg.ClockOffset += 3 * 365 * 24 * time.Hour
	n = start(t, cfg)
	checkOldData(t, n)
	url = oldStoreURL(n, "root")
	wantOldRows(t, url, "SHOW CLUSTER SETTING version", "[[2]]")
	mustQuery(t, url, "RESUME JOBS (SELECT job_id FROM [SHOW JOBS] WHERE status = 'paused')")
	const unfinished = "SELECT description, status FROM [SHOW JOBS] WHERE status <> 'succeeded'"
	for ctx := limited(t); mustQuery(t, url, unfinished) != "[]" && ctx.Err() == nil; {
		time.Sleep(20 * time.Millisecond)
	}
	wantOldRows(t, url, unfinished, "[]")
	wantOldRows(t, url, "SELECT k, v FROM pending@by_v ORDER BY v", "[[1 10] [2 20]]")
}

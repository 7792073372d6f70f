//go:build unix

package interleave

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/app/pgproxy"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
)

// schemaDatabase is a Database in a schema, which is faster to create than a database.
type schemaDatabase struct {
	server *postgres.Server
	name   string
}

func (d schemaDatabase) Connect(ctx context.Context, _ pgproxy.Login) (*pgconn.PgConn, error) {
	c, err := pgconn.Connect(ctx, d.server.ConnString()+" deadlock_timeout=100ms search_path="+d.name)
	if err != nil {
		return nil, err
	}
	return c, c.Exec(ctx, "CREATE SCHEMA IF NOT EXISTS "+d.name).Close()
}

func (schemaDatabase) Close() error { return nil }

// recordScript runs statements one at a time. $1 is the last value that one has returned.
func recordScript(t *testing.T, db Database, script string) *Recorder {
	recorder := new(Recorder)
	proxy, err := pgproxy.Listen(pgproxy.Config{Connect: db.Connect, Observe: recorder.Observe, KeepData: true})
	if err != nil {
		t.Fatal(err)
	}
	defer proxy.Close()
	c, err := pgconn.Connect(t.Context(), "postgres://any@"+proxy.Addr()+"/any?sslmode=disable")
	if err != nil {
		t.Fatal(err)
	}
	var last [][]byte
	for sql := range strings.SplitSeq(script, ";") {
		r := c.ExecParams(t.Context(), sql, last[:min(1, strings.Count(sql, "$1"))], nil, nil, nil).Read()
		if r.Err != nil {
			t.Fatalf("%s: %v", sql, r.Err)
		} else if len(r.Rows) > 0 {
			last = r.Rows[0]
		}
	}
	return recorder
}

const (
	wallets  = "CREATE TABLE w (id int PRIMARY KEY, n int); INSERT INTO w VALUES (1, 100), (2, 100);"
	read     = "SELECT n FROM w WHERE id = 1"
	withdraw = ";UPDATE w SET n = n - 70 WHERE id = 1;"
	deposit  = ";UPDATE w SET n = n + 70 WHERE id = 2;"
	orders   = wallets + "CREATE TABLE o (id int, s text); INSERT INTO o VALUES (7, 'paid'), (8, 'paid');"
	// cancelOther shares no value with a request on wallet 1 and order 7.
	cancelOther = "BEGIN; SELECT id FROM o WHERE id = 8 AND s = 'paid'; UPDATE o SET s = s WHERE id = 8; UPDATE w SET n = 6 WHERE id = 2;"

	jobs     = "CREATE TABLE q (id int, owner text); INSERT INTO q VALUES (1, NULL);"
	claim    = "UPDATE q SET owner = 'me' WHERE id IN (SELECT id FROM q WHERE owner IS NULL OR owner = 'me' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id;"
	family   = "CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE c (p_id int REFERENCES p %s); INSERT INTO p VALUES (1);"
	addChild = "BEGIN; SELECT id FROM p WHERE id = 1; INSERT INTO c VALUES (1); COMMIT;"
	post     = "BEGIN; SELECT n FROM log WHERE id = 1; INSERT INTO log VALUES (1, %d); COMMIT;"
	created  = "'2020-01-02 03:04:05.678'"
	// documents has a row that is older than its request.
	documents = "CREATE TABLE d (id int, title text, status text, body text, created timestamp); INSERT INTO d VALUES (1, 'old', 'new', NULL, " + created + ");"
	edit      = documents + "BEGIN; SELECT * FROM d WHERE id = 1; UPDATE d SET %s WHERE id = 1; COMMIT"
	rename    = "BEGIN; SELECT * FROM d WHERE id = 1; UPDATE d SET title = '%s' WHERE id = 1; COMMIT;"
	save      = "UPDATE d SET body = '[%d]', created = " + created + " WHERE id = 1;"

	list = "CREATE TABLE l (owner int, place int); INSERT INTO l (place, owner) VALUES (1, 7);"
	// browse makes the driver look like one that begins transactions implicitly.
	browse  = "BEGIN; SELECT owner FROM l; ROLLBACK;"
	lastOf7 = "SELECT max(place) FROM l WHERE owner = 7;"
	append7 = "INSERT INTO l VALUES (7, 2);"
	product = `CREATE TABLE g (id int, a int, b int, a_is_new bool GENERATED ALWAYS AS (a > 5) STORED, b_is_new bool GENERATED ALWAYS AS (b > 5) STORED);
		INSERT INTO g VALUES (1, 20, 30);`
	// editProduct has no race with its own repetition, which updates no row. It restores the fixture.
	editProduct = "BEGIN; SELECT %s FROM g WHERE id = 1; UPDATE g SET %s = 5 WHERE id = 1 AND %[2]s_is_new; COMMIT; TRUNCATE g; INSERT INTO g VALUES (1, 20, 30);"
	// rolledBack is a second test, so that rollbacks outnumber commits.
	rolledBack = "ROLLBACK; BEGIN; DELETE FROM l; ROLLBACK"
)

var searchCases = []struct {
	name, script, always string
	want                 string // in the first race; "" if there is none
}{
	{"overdraft", wallets + "BEGIN;" + read + withdraw + "COMMIT", "", "+ w (1, -40)"},
	{"locked", wallets + "BEGIN;" + read + " FOR UPDATE" + withdraw + "COMMIT", "", ""},
	{"deadlock", wallets + "BEGIN" + withdraw + deposit + "COMMIT; BEGIN" + deposit + withdraw + "COMMIT", "", "possible deadlock"},
	{"deadlock between tests", orders + "BEGIN;" + read + ";UPDATE w SET n = n WHERE id = 1; UPDATE o SET s = 'a' WHERE id = 7; COMMIT;" + cancelOther + "COMMIT", "", "with the keys of A"},
	{"opposite orders in different states", orders + "UPDATE o SET s = 'new' WHERE id = 7; BEGIN; UPDATE w SET n = 5 WHERE id = 1; UPDATE o SET s = 'a' WHERE id = 7 AND s = 'new'; COMMIT;" + cancelOther + "COMMIT", "", ""},
	{"cleanup", wallets + "BEGIN;" + read + " FOR UPDATE" + withdraw + "COMMIT; UPDATE w SET n = 100; BEGIN; SELECT * FROM w ORDER BY id; DELETE FROM w WHERE id IN (1, 2); COMMIT", "", "empties a table"},
	{"process ID", "CREATE TABLE q (id int, owner int); INSERT INTO q VALUES (1, NULL);" +
		"BEGIN; SELECT id FROM q WHERE owner IS NULL; UPDATE q SET owner = pg_backend_pid() WHERE id = $1 RETURNING owner; COMMIT", "", "possible race"},
	{"invariant", wallets + read + withdraw, "SELECT n >= 0 FROM w", "a race breaks an invariant"},
	{"serializable", wallets + "SET default_transaction_isolation = serializable; BEGIN;" + read + withdraw + "COMMIT", "", ""},
	{"version", wallets + read + ";UPDATE w SET n = 30 WHERE id = 1 AND n = $1", "", ""},
	{"unrelated read", wallets + "BEGIN; SELECT n, now() FROM w WHERE id = 2" + withdraw + "COMMIT", "", ""},
	{"constraint", wallets + "SELECT n FROM w WHERE id = 3; INSERT INTO w VALUES (3, 0)", "", "possible error 23505"},
	{"assertion", wallets + withdraw + read + withdraw + read, "", "may be an assertion"},
	{"assertion before the other request", wallets + deposit + "BEGIN;" + read + " FOR UPDATE" + withdraw + "COMMIT; UPDATE w SET n = 100;" + read + ";UPDATE w SET n = n + 5 WHERE id = 1;" + read, "", "may be an assertion"},
	{"tested again", wallets + "BEGIN;" + read + ";UPDATE w SET n = n - 10 WHERE id = 1 AND n >= 10; COMMIT", "", "tests the row again"},
	{"returned column", wallets + "BEGIN;" + read + ";UPDATE w SET n = 30 WHERE id = 1 RETURNING n; COMMIT", "", "possible race"},
	{"one statement", "CREATE TABLE t (n int); INSERT INTO t SELECT 1 WHERE NOT EXISTS (SELECT FROM t)", "", "+ t (1)\n  + t (1)"},
	{"key from a sequence", `CREATE TABLE orders (id serial, n int); CREATE TABLE lines (order_id int PRIMARY KEY, n int);
		BEGIN; SELECT count(*) FROM orders; INSERT INTO orders (n) VALUES (1) RETURNING id; INSERT INTO lines (n, order_id) VALUES (1, $1); COMMIT`, "", "+ lines (2, 1)"},
	{"key from the server", `CREATE TABLE t (id uuid DEFAULT gen_random_uuid(), n int); INSERT INTO t (n) VALUES (1) RETURNING id;
		BEGIN; SELECT id, n FROM t WHERE id = $1; UPDATE t SET n = 2 WHERE id = $1; COMMIT`, "", "possible race"},
	{"key from the client", `CREATE TABLE t (id uuid PRIMARY KEY);
		BEGIN; SELECT count(*) FROM t; INSERT INTO t VALUES ('a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'); COMMIT`, "", "possible race"},
	{"key from a digest", `CREATE TABLE t (id text PRIMARY KEY);
		BEGIN; SELECT count(*) FROM t; INSERT INTO t VALUES ('900150983cd2afb0d6963f7d28e17f72') ON CONFLICT DO NOTHING; COMMIT`, "", ""},
	{"random key in an upsert", `CREATE TABLE t (id uuid PRIMARY KEY);
		BEGIN; SELECT count(*) FROM t; INSERT INTO t VALUES ('a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11') ON CONFLICT DO NOTHING; COMMIT`, "", "possible race"},
	// All copies share the sequence, and its fourth use is in the serial order.
	{"result that depends on time", wallets + "CREATE SEQUENCE IF NOT EXISTS public.clock; BEGIN; SELECT nextval('public.clock') = 4 FROM w WHERE id = 1" + withdraw + "COMMIT", "", "also vary"},
	{"skipped row", jobs + "INSERT INTO q VALUES (2, NULL);" + claim + "UPDATE q SET owner = 'you' WHERE id = 1;" + strings.Replace(claim, "BY id", "BY id ASC", 1) + "SELECT 1", "", "SKIP LOCKED asks"},
	{"lock that ends before the claim", jobs + "SELECT id FROM q WHERE owner IS NULL FOR UPDATE SKIP LOCKED; UPDATE q SET owner = 'me' WHERE id = $1", "", "possible race"},
	{"lock without waiting", wallets + "BEGIN;" + read + " FOR UPDATE NOWAIT" + withdraw + "COMMIT", "", ""},
	{"advisory lock", wallets + "BEGIN; SELECT pg_advisory_xact_lock(1);" + read + withdraw + "COMMIT", "", ""},
	{"deleted parent", fmt.Sprintf(family, "ON DELETE CASCADE") + addChild + "DELETE FROM p WHERE id = 1", "", "missing in a serial order too"},
	{"new child", fmt.Sprintf(family, "") + addChild + "DELETE FROM c; BEGIN; SELECT p_id FROM c WHERE p_id = 1; DELETE FROM p WHERE id = 1; COMMIT", "", "possible error 23503"},
	{"migration", "CREATE TABLE schema_migrations (v int PRIMARY KEY); SELECT v FROM schema_migrations WHERE v = 3; INSERT INTO schema_migrations VALUES (3)", "", "records its schema"},
	{"assertion in the transaction", "CREATE TABLE log (id int, n int);" + fmt.Sprintf(post+post, 5, 5) + "SELECT 1", "", "whether or not"},
	{"insert that depends on the rows", "CREATE TABLE log (id int, n int);" + fmt.Sprintf(post+post, 5, 6) + "SELECT 1", "", "possible race"},
	{"upsert", wallets + "SELECT n FROM w WHERE id = 3; INSERT INTO w VALUES (3, 0) ON CONFLICT (id) DO UPDATE SET n = 0", "", "ON CONFLICT expects"},
	{"upsert that adds again", wallets + "SELECT id FROM w WHERE id = 3; INSERT INTO w VALUES (3, 1) ON CONFLICT (id) DO UPDATE SET n = w.n + 1", "", "possible race"},
	{"new title", fmt.Sprintf(edit, "title = 'other'"), "", "possible race"},
	{"same title again", documents + fmt.Sprintf(rename+rename, "other", "other") + "SELECT 1", "", "sends the same writes"},
	{"title that depends on the old one", documents + fmt.Sprintf(rename+rename, "second", "third") + "SELECT 1", "", "possible race"},
	{"later query", documents + wallets + strings.Repeat(strings.Replace(fmt.Sprintf(rename, "other"), "UPDATE", read+"; UPDATE", 1), 2) + "SELECT 1", "", "possible race"},
	{"state in a column of any name", "CREATE TABLE b (id int, payment text); INSERT INTO b VALUES (1, 'open'); CREATE TABLE charges (n int);" +
		"BEGIN; SELECT payment FROM b WHERE id = 1; INSERT INTO charges VALUES (70); UPDATE b SET payment = 'done' WHERE id = 1; COMMIT", "", "+ charges (70)\n  + charges (70)"},
	{"new status", fmt.Sprintf(edit, "status = 'paid'"), "", "possible race"},
	{"write that a fixture shares", documents + fmt.Sprintf(save+"SELECT * FROM d WHERE id = 1;"+save, 1, 2) + "SELECT 1", "", "possible race"},
	{"count of a table", list + "SELECT count(*) FROM l;" + append7 + "SELECT 1", "", "may be an assertion"},
	{"count of some rows", list + "SELECT count(*) FROM l WHERE owner > 0; INSERT INTO l VALUES (7, 1)", "", "possible race"},
	{"list before an insert", list + "SELECT * FROM l WHERE owner = 7; INSERT INTO l (owner, place) VALUES (7, 9)", "", "may be an assertion"},
	{"next place in a list", list + "SELECT * FROM l WHERE owner = 7; INSERT INTO l (owner, place) VALUES (7, 2)", "", "possible race"},
	{"next number in a column that ends in id", "CREATE TABLE l (owner int, paid int); INSERT INTO l (paid, owner) VALUES (1, 7);" +
		"SELECT * FROM l WHERE owner = 7; INSERT INTO l (owner, paid) VALUES (7, 2)", "", "possible race"},
	{"next key", "CREATE TABLE l (owner int, line_id int); INSERT INTO l (line_id, owner) VALUES (1, 7);" +
		"SELECT * FROM l WHERE owner = 7; INSERT INTO l (owner, line_id) VALUES (7, 2)", "", "may be an assertion"},
	{"missing row of a list", list + "SELECT owner FROM l WHERE owner IN (7, 8); INSERT INTO l VALUES (8, 1)", "", "possible race"},
	{"assigned column", wallets + read + withdraw, "", "possible race"},
	{"returned key", wallets + list + "SELECT id FROM w WHERE id NOT IN (SELECT owner FROM l) ORDER BY id LIMIT 1; INSERT INTO l VALUES ($1, 5)", "", "possible race"},
	{"checked key", wallets + list + "SELECT place FROM w LEFT JOIN l ON owner = id WHERE id = 2; INSERT INTO l VALUES (2, 5)", "", "possible race"},
	{"count in an implicit transaction", list + browse + "BEGIN; SELECT count(*) FROM l;" + append7 + "COMMIT", "", "may be an assertion"},
	{"check in an implicit transaction", list + browse + "BEGIN;" + lastOf7 + append7 + "COMMIT", "", "possible race"},
	{"implicit transaction without the query", list + browse + "BEGIN; SELECT count(*) FROM l WHERE owner = 7;" + append7 + "COMMIT; INSERT INTO l VALUES (8, 1)", "", "may be an assertion"},
	{"last place, and a fixture", list + lastOf7 + append7 + "INSERT INTO l VALUES (8, 1)", "", "possible race"},
	{"count before an upsert", wallets + "BEGIN; SELECT count(*) FROM w; INSERT INTO w VALUES (3, 0) ON CONFLICT (id) DO UPDATE SET n = 0; COMMIT", "", "ON CONFLICT expects"},
	{"other columns", product + fmt.Sprintf(editProduct, "id, a, b", "a") + fmt.Sprintf(editProduct, "id, a, b", "b") + "SELECT 1", "", "possible race"},
	{"deadlock with a cleanup", orders + "BEGIN; UPDATE w SET n = 5 WHERE id = 1; UPDATE o SET s = 'a' WHERE id = 7; COMMIT; BEGIN; DELETE FROM o; DELETE FROM w; COMMIT", "", "empties a table"},
	{"test without savepoints", list + "BEGIN;" + lastOf7 + append7 + rolledBack, "", "+ l (7, 2)\n  + l (7, 2)"},
	{"lock earlier in such a test", list + "BEGIN; UPDATE l SET place = 1;" + lastOf7 + append7 + rolledBack, "", "may begin earlier"},
	{"parent from such a test", list + "CREATE TABLE p (id int); BEGIN; INSERT INTO p VALUES (7);" + lastOf7 + append7 + rolledBack, "", "may begin earlier"},
	{"rollback of the application", list + "BEGIN;" + lastOf7 + append7 + "ROLLBACK; BEGIN; SELECT FROM l FOR UPDATE; DELETE FROM l; COMMIT", "", ""},
	{"test that rolls back", wallets + "BEGIN; UPDATE w SET n = 80; SAVEPOINT a;" + read + withdraw + "RELEASE a; ROLLBACK", "", "+ w (1, -60)"},
	{"after such a test", wallets + "BEGIN; UPDATE w SET n = 80; SAVEPOINT a;" + read + " FOR UPDATE" + withdraw + "RELEASE a; ROLLBACK; BEGIN;" + read + withdraw + "COMMIT", "", "+ w (1, -40)"},
}

func TestSearch(t *testing.T) {
	soak.Slow(t)
	server := postgres.StartAny(t)
	var schemas atomic.Int64
	open := func() (Database, error) {
		return schemaDatabase{server, fmt.Sprint("s", schemas.Add(1))}, nil
	}
	for _, c := range searchCases {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			config := Config{Open: open, Selects: func([]string) bool { return true }}
			if c.always != "" {
				config.Always = []string{c.always}
			}
			db, _ := open()
			found, err := recordScript(t, db, c.script).Search(t.Context(), config)
			gaps := strings.Join(found.Gaps, "\n")
			if err != nil || found.Trials == 0 && gaps == "" {
				t.Fatalf("got %+v, %v", found, err)
			}
			for _, r := range found.Races {
				if r.Kind != Deadlock && strings.Contains(r.Example, "with the keys of A") {
					t.Errorf("a borrowed request shows more than a deadlock:\n%s", r.Example)
				}
			}
			got := gaps
			if len(found.Races) > 0 {
				r := found.Races[0]
				got = cmp.Or(gaps, r.Doubt, r.Name+"\n"+r.Example)
			}
			if !strings.Contains(got, c.want) || c.want == "" && got != "" {
				t.Errorf("want %q, got:\n%s", c.want, got)
			}
		})
	}
}

//go:build unix

package exec

import (
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/run"
)

// twin is an application with a bug, and the same with its fix. Both are texts that its modes understand.
type twin struct {
	name, bug, fixed string
	want             string // in the output for the bug
	always           string // an invariant, or ""
	// Only a soak run uses the modes in slow.
	modes, slow []mode
}

// lostUpdate returns the twin of a transaction that loses an update.
func lostUpdate(name, bug, fixed string) twin {
	block := func(body string) string { return "BEGIN; " + body + "; COMMIT" }
	return twin{name: name, bug: block(bug), fixed: block(fixed), want: "lost update: ", modes: []mode{inScenario}, slow: onBoth(underHolds, inDBTest)}
}

func (w twin) with(change func(*twin)) twin {
	change(&w)
	return w
}

const (
	read       = "SELECT n FROM t WHERE id = 0; "
	lockedRead = "SELECT n FROM t WHERE id = 0 FOR UPDATE; "
	write      = "UPDATE t SET n = $+ WHERE id = 0"
	increment  = "UPDATE t SET n = n + 1 WHERE id = 0"
	balanced   = "SELECT sum(n) = 2 FROM t" // it does not hold while the rows are loaded
)

// transactionTwins have the statements of one request, of which two overlap. runRequests of
// testdata/testsuite describes their language.
var transactionTwins = []twin{
	lostUpdate("counter", read+write, lockedRead+write).with(func(w *twin) { w.slow = append(w.slow, onBoth(eachRace)...) }),
	lostUpdate("sum in the statement", read+"UPDATE t SET n = $ + 1# WHERE id = 0", read+"UPDATE t SET n = n + 1# WHERE id = 0"),
	lostUpdate("late lock", read+"SELECT id FROM t WHERE id = 0 FOR UPDATE; "+write, read+lockedRead+write),
	lostUpdate("ignored reload", read+"SELECT id, n FROM t WHERE id = 0 FOR UPDATE; UPDATE t SET n = $ + 1 WHERE id = 0",
		read+"UPDATE t SET title = '' WHERE id = 0 RETURNING n; "+write),
	lostUpdate("useless guard", read+write+" AND n >= 0", read+write+" AND n = $"),
	lostUpdate("useless guard in CASE", read+"UPDATE t SET n = CASE WHEN n >= 0 THEN $+ ELSE n END WHERE id = 0",
		read+"UPDATE t SET n = CASE WHEN n = $ THEN $+ ELSE n END WHERE id = 0"),
	lostUpdate("greatest", read+"UPDATE t SET n = greatest(n, $+) WHERE id = 0", read+"UPDATE t SET n = greatest(n, 1#) WHERE id = 0"),
	lostUpdate("list of values", read+"UPDATE t SET n = x.n FROM (VALUES (0, $+)) x(id, n) WHERE t.id = x.id",
		read+"UPDATE t SET n = t.n + x.n FROM (VALUES (0, 1)) x(id, n) WHERE t.id = x.id"),
	lostUpdate("replaced row", read+"DELETE FROM t WHERE id = 0; INSERT INTO t VALUES (0, $+)", read+increment).with(func(w *twin) { w.slow = onBoth(underHolds) }),
	lostUpdate("view", "SELECT total AS n FROM v WHERE id = 0; "+write, read+"SELECT total AS n FROM v WHERE id = 0 FOR UPDATE; "+write),
	lostUpdate("function", read+"SELECT put($+)", read+"SELECT bump(1)"),
	lostUpdate("field of JSON", "SELECT d->>'a' AS n FROM docs; UPDATE docs SET d = jsonb_set(d, '{a}', '$+')",
		"SELECT d AS n FROM docs; UPDATE docs SET d = jsonb_set(d, '{k#}', '7')"),
	lostUpdate("merged JSON", "SELECT d->>'a' AS n FROM docs; UPDATE docs SET d = d || jsonb_build_object('a', $+)",
		"SELECT d AS n FROM docs; UPDATE docs SET d = d || jsonb_build_object('a', (d->>'a')::int + 1)"),
	lostUpdate("whole document", `SELECT d AS n FROM docs; UPDATE docs SET d = '$'::jsonb || '{"k#": 1}'`,
		`SELECT d AS n FROM docs; UPDATE docs SET d = d || '{"k#": 1}'`),
	lostUpdate("subquery", "UPDATE t SET n = (SELECT n + 1 FROM t WHERE id = 0) WHERE id = 0", "UPDATE t SET n = (SELECT t.n + u.n FROM t u WHERE u.id = 1) WHERE id = 0"),
	lostUpdate("stable function", "UPDATE t SET n = get(0) + 1 WHERE id = 0", "UPDATE t SET n = get(1) + 1# WHERE id = 0"),
	lostUpdate("WITH", "WITH c AS (SELECT n FROM t WHERE id = 0) UPDATE t SET n = c.n + 1 FROM c WHERE id = 0",
		"WITH c AS (SELECT n FROM t WHERE id = 0 FOR UPDATE) UPDATE t SET n = c.n + 1 FROM c WHERE id = 0"),
	lostUpdate("join", "UPDATE t SET n = u.n + 1 FROM t u WHERE t.id = 0 AND u.id = 0", "UPDATE t SET n = u.n + 1 FROM t u WHERE t.id = 0 AND u.id = 0 AND t.n = u.n"),
	lostUpdate("row from a view", "UPDATE t SET (title, n) = (SELECT '', total + 1 FROM v WHERE id = 0) WHERE id = 0", "UPDATE t SET (title, n) = ('', n + 1) WHERE id = 0"),
	lostUpdate("upsert", "INSERT INTO t SELECT id, n + 1 FROM t WHERE id = 0 ON CONFLICT (id) DO UPDATE SET n = excluded.n",
		"INSERT INTO t SELECT id, n + 1 FROM t WHERE id = 0 ON CONFLICT (id) DO UPDATE SET n = t.n + 1"),
	// The last writer wins, and the invariant is that of another test.
	lostUpdate("rename", "SELECT n, title FROM t WHERE id = 0; UPDATE t SET title = 'name #', n = $+ WHERE id = 0",
		"SELECT n, title FROM t WHERE id = 0; UPDATE t SET title = 'name #' WHERE id = 0").with(func(w *twin) {
		w.always, w.modes, w.slow = "SELECT n > 0 FROM t", []mode{inScenario, inDBTest}, onBoth(underHolds)
	}),
	{name: "without BEGIN", bug: read + write, fixed: read + increment, want: "lost update: ", slow: onBoth(underHolds, inScenario, inDBTest)},
	{name: "write skew", bug: "BEGIN; " + register, fixed: "BEGIN; " + lockedRead + register, want: "write skew: ", slow: onBoth(underHolds, inScenario)},
	{name: "overdraft", bug: "BEGIN; " + read + withdraw, fixed: "BEGIN; " + lockedRead + withdraw, always: "SELECT n >= 0 FROM t", want: "broken at",
		slow: onBoth(underHolds, inScenario, inDBTest)},
	{name: "table of errors", bug: "BEGIN; " + read + compare, fixed: "BEGIN; " + lockedRead + compare, always: "SELECT count(*) = 0 FROM names", want: "broken at",
		modes: []mode{inScenario}, slow: onBoth(underHolds)},
	{name: "sequential suite", bug: "BEGIN; " + read + write + "; COMMIT", fixed: "BEGIN; " + lockedRead + write + "; COMMIT", want: "possible race: ",
		modes: []mode{replayed.on(simulated)}, slow: []mode{replayed.on(onServer)}},
}

const (
	register = "SELECT count(*) AS n FROM names; INSERT INTO names SELECT 7 WHERE $ = 0; COMMIT"
	withdraw = "UPDATE t SET n = n - $ WHERE id = 0; COMMIT"
	compare  = increment + "; INSERT INTO names SELECT n FROM t WHERE id = 0 AND n <> $+; COMMIT"
)

// commandTwins have the command of a suite that meets errors.
var commandTwins = []twin{
	{name: "reconnect", bug: "testsuite driver reconnects", fixed: "testsuite driver retries", want: "the program retried, and the command still fails",
		modes: onBoth(suiteWith("cuts at the second statement", "-each-commit", "-seeds=5-6")), slow: append(onBoth(eachCommit), onBoth(suiteWith("random cuts", "-faults=cut", "-seeds=1-12"))...)},
	{name: "reconnect with an invariant", bug: "testsuite driver reconnects", fixed: "testsuite driver retries", always: balanced, want: "an invariant is broken",
		modes: onBoth(suiteWith("one cut", "-fault=cut before response 1"))},
	{name: "swallowed error", bug: "testsuite driver swallows", fixed: "testsuite driver retries", want: "its COMMIT was answered with ROLLBACK",
		modes: onBoth(suiteWith("one error", "-fault=error 40001 at statement 2")), slow: onBoth(suiteWith("random errors", "-faults=40001", "-seeds=1-6"))},
	{name: "blind retry", bug: script("retry INSERT INTO names VALUES (1)"), fixed: script("retry INSERT INTO names SELECT 1 WHERE NOT EXISTS (TABLE names)"),
		want: "committed twice", slow: onBoth(eachCommit)},
	{name: "error taken for a rollback", bug: script("do "+increment) + " || " + script("assert SELECT n = 1 FROM t WHERE id = 0"),
		fixed: script("do "+increment) + " || " + script("assert SELECT n IN (1, 2) FROM t WHERE id = 0"), want: "only if the interrupted commit took effect", slow: onBoth(eachCommit)},
	{name: "deadlock", bug: twoRequests("BEGIN; "+lockRows(0, 1), "BEGIN; "+lockRows(1, 0)), fixed: twoRequests("BEGIN; "+lockRows(0, 1), "BEGIN; "+lockRows(0, 1)),
		want: "deadlock: ", slow: onBoth(suiteWith("holds", "-fault=hold connections"))},
}

// exampleTwins have an argument or an edit for an example.
var exampleTwins = []twin{
	{name: "errors noted by a script", bug: "repeatable-read => read-committed", want: "broken at", modes: []mode{editedScenario("testdata/errors", "errors.toml")}},
	{name: "booking", fixed: `"book.sql" => "book-fixed.sql"`, want: "broken at", slow: []mode{editedScenario(examples+"booking", "booking.toml")}},
	{name: "payments", fixed: "-fixed=false => -fixed=true", want: "broken at", slow: []mode{paymentsExample}},
	{name: "node", bug: "first.rowCount === 1 => true", want: "finding", slow: onBoth(nodeExample)},
	{name: "transfer", bug: "err != nil || tag.RowsAffected() == 0 { => err != nil {", want: "committed twice", slow: []mode{transferExample}},
	{name: "shop that loses an update", bug: "-bug=lost-update", want: "[rapid] failed", slow: []mode{shopExample}},
	{name: "shop that charges twice", bug: "-bug=double-payment", want: "[rapid] failed", slow: []mode{shopExample}},
	{name: "shop that loses an order", bug: "-bug=lost-order", want: "[rapid] failed", slow: []mode{shopExample}},
}

// A user who fixes a bug must see the same command pass.
func TestBugsFailAndTheirTwinsPass(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	for _, all := range [][]twin{transactionTwins, commandTwins, exampleTwins} {
		for _, w := range all {
			modes := w.modes
			if soak.Enabled() {
				modes = append(modes[:len(modes):len(modes)], w.slow...)
			}
			for _, m := range modes {
				t.Run(w.name+"/"+m.name, func(t *testing.T) {
					t.Parallel()
					code, printed := m.run(t, w.bug, w.always)
					if code == run.ExitOK || code == run.ExitVacuous || !strings.Contains(printed, w.want) {
						t.Errorf("the bug has the exit code %d, want a failure with %q:\n%s", code, w.want, printed)
					}
					if code, printed = m.run(t, w.fixed, w.always); code != run.ExitOK {
						t.Errorf("the fix has the exit code %d:\n%s", code, printed)
					}
				})
			}
		}
	}
}

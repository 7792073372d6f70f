package txnlog

import (
	"maps"
	"strings"
	"testing"

	"simulacrum/db/sql/conn"
)

func splitColumns(_, stored string) []string {
	if stored == "" {
		return nil
	}
	return strings.Split(stored, "|")
}

// parseRows parses rows such as "t1 + 5 & t2 - & u1 = 5>6": an insert, a delete and an update. With * for
// =, the statement has arithmetic. A key begins with its table. "?" stands for unknown rows.
func parseRows(text string) map[string]Row {
	if text == "?" {
		return nil
	}
	rows := map[string]Row{}
	for item := range strings.SplitSeq(text, " & ") {
		if item == "" {
			continue
		}
		table := &Table{ID: item[:1], Name: item[:1], Decode: splitColumns, Existing: maps.All(map[string]string{"t1": "5"})}
		row := Row{Table: table, Write: map[byte]Write{'+': Inserted, '-': Deleted, '=': Overwritten, '*': Incremented}[item[3]]}
		row.After = strings.TrimSpace(item[4:])
		if row.Write < Inserted {
			row.Before, row.After, _ = strings.Cut(row.After, ">")
		}
		rows[item[:2]] = row
	}
	return rows
}

// logOf returns the log of commits of the form "SQL => ROWS". The one with the prefix "!" loses its response.
func logOf(commits ...string) *Log {
	l := new(Log)
	for _, text := range commits {
		text, lost := strings.CutPrefix(text, "!")
		sql, rows, _ := strings.Cut(text, " => ")
		c := &Commit{Step: stepOf(sql), Rows: parseRows(rows)}
		for statement := range strings.SplitSeq(sql, ";") {
			c.Statements = append(c.Statements, conn.Statement{Text: statement})
		}
		l.Commits.Add(c.Step)
		if lost {
			l.Interrupted()
		}
		acknowledge := l.Committed(c)
		if !lost {
			acknowledge()
		}
	}
	return l
}

const none, warning, doubtful, harmful = "none", "warning", "doubtful", "harmful"

func expectDuplicate(t *testing.T, name string, l, baseline *Log, want string) {
	t.Helper()
	got := warning
	switch all := l.Duplicates(baseline); {
	case len(all) == 0:
		got = none
	case len(all) > 1:
		got = "several"
	case all[0].Harmful:
		got = harmful
	case all[0].Doubt != "":
		got = doubtful
	}
	if got != want {
		t.Errorf("%s: got %s, want %s", name, got, want)
	}
	if l.Duplicates(l) != nil {
		t.Errorf("%s: reported although the run without faults does the same", name)
	}
}

// The statement hides what it does, so only the rows can decide.
func TestEffectOfARetry(t *testing.T) {
	const call = "SELECT pay() => "
	const t0, t1, t2 = "2026-01-01 10:00:00", "2026-01-01 10:00:01", "2026-01-01 10:00:02"
	for _, c := range []struct{ name, first, second, want string }{
		{"second row", "t1 + 5", "t2 + 5", harmful},
		{"no effect", "t1 + 5", "", none},
		{"replacement", "t1 + 5", "t1 - & t2 + 5", warning},
		{"temporary table of a new session", "t1 + 5", "u1 + 5", none},
		{"upsert", "t1 + 5", "t1 * 5>10", harmful},
		{"hidden increment", "t1 = 5>6", "t1 = 6>7", harmful},
		{"increment after that of another client", "t1 = 0.1>0.3", "t1 = 9.9>10.1", harmful},
		{"JSON field", `t1 = {"n": 9}>{"n": 10}`, `t1 = {"n": 10}>{"n": 11}`, harmful},
		{"append", "t1 = {}>{a}", "t1 = {a}>{a,a}", harmful},
		{"multiplication", "t1 * 2>4", "t1 * 4>8", harmful},
		{"random token", "t1 = a>b", "t1 = b>c", doubtful},
		{"assignment", "t1 = 5>6", "t1 = 6>6", warning},
		{"assignment after a reset", "t1 = 5>6", "t1 = 5>6", warning},
		{"increment of 0 with a new time", "t1 * 5|" + t0 + ">6|" + t1, "t1 * 6|" + t1 + ">6|" + t2, warning},
		{"extended deadline", "t1 * ", "t1 * " + t0 + ">2026-02-01 10:00:00", harmful},
		{"pop", "t1 -", "t2 -", doubtful},
		{"prune and insert", "t1 - & t3 + 5", "t2 - & t4 + 5", harmful},
		{"next job with its own log", "t1 - & u1 + 1", "t2 - & u2 + 2", doubtful},
	} {
		expectDuplicate(t, c.name, logOf("!"+call+c.first, call+c.second), logOf(call), c.want)
	}
}

func TestWhichCommitIsARetry(t *testing.T) {
	type commits = []string
	const pay, mark, clean, load = insert1 + " => ", "UPDATE u SET n = 1 => ", "DELETE FROM t => ", "COPY t FROM STDIN => "
	const early, late = "INSERT INTO t VALUES ('2026-01-01 10:00:00') => ", "INSERT INTO t VALUES ('2026-01-01 10:00:01') => "
	const first, second, extended = pay + "t1 + 5", pay + "t2 + 5", insert1 + ";" + mark
	for _, c := range []struct {
		name          string
		run, baseline commits
		want          string
	}{
		{"no fault", commits{first, second}, commits{pay}, none},
		{"other values", commits{"!" + first, insert2 + " => t2 + 6"}, commits{pay}, none},
		{"new time", commits{"!" + early + "t1 + 5", late + "t2 + 5"}, commits{early}, warning},
		{"compensation", commits{"!" + first, clean + "t1 -", second}, commits{pay}, none},
		{"idempotent retry before an equal commit", commits{"!" + first, pay, second}, commits{pay, pay}, none},
		{"skipped test", commits{"!" + first, second}, commits{pay, clean, pay}, doubtful},
		{"further write", commits{"!" + first, extended + "t2 + 5 & u1 = 0>1"}, commits{pay}, harmful},
		{"further write counts the attempts", commits{"!" + first, extended + "t1 * 5>6"}, commits{pay}, none},
		{"same COPY", commits{"!" + load + "t1 + 5", load + "t2 + 5"}, commits{load}, harmful},
		{"other COPY", commits{"!" + load + "t1 + 5", load + "t2 + 6"}, commits{load}, warning},
		{"job is claimed again", commits{"!" + mark + "u1 * 0>1", mark + "u2 * 0>1", mark + "u1 * 1>2"}, commits{mark, mark}, warning},
		{"unknown rows", commits{"!" + pay + "?", pay + "?"}, commits{pay}, doubtful},
		{"whole request", commits{first, "!" + mark, second, mark}, commits{pay, mark}, harmful},
		{"whole request after a cleanup", commits{first, "!" + mark, clean + "t1 -", second, mark}, commits{pay, mark}, none},
		{"whole request with unknown rows", commits{pay + "?", "!" + mark, second, mark}, commits{pay, mark}, harmful},
		{"whole request whose unknown row is gone", commits{pay + "?", "!" + mark, pay + "t2 + 6", mark}, commits{pay, mark}, none},
		{"count of attempts", commits{mark + "u1 * 0>1", "!" + clean, mark + "u1 * 1>2"}, commits{mark, clean}, doubtful},
		{"heartbeat", commits{first, "!" + mark, second, pay + "t3 + 5"}, commits{pay, mark}, none},
		{"retry of the second of two", commits{first, "!" + second, pay}, commits{pay, pay}, none},
	} {
		expectDuplicate(t, c.name, logOf(c.run...), logOf(c.baseline...), c.want)
	}
}

func TestARetryAmongEqualCommitsIsAmbiguous(t *testing.T) {
	const pay = insert1 + " => "
	lost, second, third := "!"+pay+"t1 + 5", pay+"t2 + 5", pay+"t3 + 5"
	if all := logOf(lost, second).Duplicates(logOf(pay)); len(all) != 1 || all[0].Ambiguous {
		t.Errorf("the only equal commit: got %+v", all)
	}
	if all := logOf(lost, second, third).Duplicates(logOf(pay, pay)); len(all) != 1 || !all[0].Ambiguous {
		t.Errorf("one of two equal commits: got %+v", all)
	}
}

func TestNeedsRows(t *testing.T) {
	l := logOf("UPDATE u SET n = 1", "!"+insert1)
	for sql, want := range map[string]bool{"DELETE FROM t": true, "DELETE FROM other": false, "UPDATE u SET n = 1": true, "UPDATE u SET n = 2": false} {
		if got := l.NeedsRows(stepOf(sql)); got != want {
			t.Errorf("%s: got %t", sql, got)
		}
	}
}

func TestMayRepeat(t *testing.T) {
	const sql = insert1 + "; UPDATE u SET n = 1 => "
	d := logOf("!"+sql+"t1 + 5 & u1 = 0>1", sql+"t2 + 5 & u1 = 1>1").Duplicates(logOf(sql))[0]
	if !d.MayRepeat("INSERT t") || d.MayRepeat("UPDATE u #123456") {
		t.Errorf("want only the insert, got the tables %q", d.Tables)
	}
}

func TestLookups(t *testing.T) {
	const find, assert, connect = "SELECT 1 FROM t", "SELECT count(*) FROM t", "SELECT oid FROM pg_type"
	for _, c := range []struct {
		name                  string
		rolledBack, committed Steps
		want                  Lookup
	}{
		{"swallowed error", stepsOf(connect, assert), stepsOf(connect, assert), NoLookup},
		{"returned error", stepsOf(find), stepsOf(find, assert), LookupThenError},
		{"assertion after the lookup", stepsOf(find, assert), stepsOf(find, assert), LookupThenQueries},
		{"lookup by the query of the assertion", stepsOf(assert), stepsOf(assert, assert), LookupThenError},
		{"retry that skips its write", stepsOf(assert, assert), stepsOf(assert, assert), NoLookup},
	} {
		reaction := func(all Steps) Reaction {
			return (&Log{Statements: all}).ReactionTo(stepOf(insert1), 0, &Log{Statements: stepsOf(assert)})
		}
		if got := CompareReactions(reaction(c.rolledBack), reaction(c.committed)); got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, got, c.want)
		}
	}
}

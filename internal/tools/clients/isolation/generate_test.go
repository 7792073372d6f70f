package isolation

import (
	"math/rand/v2"
	"regexp"
	"strings"
)

const generatedSchema = `
CREATE TABLE t (id int PRIMARY KEY, v int NOT NULL, u int UNIQUE);
CREATE TABLE cascading (id int PRIMARY KEY, t int REFERENCES t ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE restricting (id int PRIMARY KEY, t int REFERENCES t);
CREATE FUNCTION bump(k int) RETURNS int LANGUAGE sql AS 'UPDATE t SET v = v + 1 WHERE id = k; SELECT sum(v)::int FROM t'`

const generatedRows = `DELETE FROM restricting; DELETE FROM cascading; DELETE FROM t;
INSERT INTO t VALUES (1, 10, 1), (2, 20, 2), (3, 30, NULL); INSERT INTO cascading VALUES (1, 1); INSERT INTO restricting VALUES (1, 3)`

const allRows = "SELECT 't', id, v, u FROM t UNION ALL SELECT 'c', id, t, 0 FROM cascading UNION ALL SELECT 'r', id, t, 0 FROM restricting"

// grammar has the alternatives of each <symbol>. Repeating one makes it more likely. Conditions of
// statements that lock several rows bound id, so that PostgreSQL visits the rows in our order.
var grammar = map[string][]string{
	"id":       {"1", "1", "2", "2", "3", "4"},
	"new":      {"1", "2", "4", "4", "5"},
	"v":        {"10", "20", "30", "11"},
	"u":        {"NULL", "NULL", "1", "7", "7"},
	"child":    {"cascading", "restricting"},
	"table":    {"t", "t", "<child>"},
	"filter":   {"v = <v>", "v < <v>", "v >= <v>", "v % 20 = 10"},
	"where":    {"id = <id>", "id = <id>", "id = <id> AND <filter>", "id > 0 AND <filter>", "id >= <id>", "id IN (<id>, <id>)", "u = <id>"},
	"set":      {"v = v + 10", "v = v + 1", "v = <v>"},
	"return":   {"", " RETURNING id, v"},
	"strength": {"UPDATE", "UPDATE", "NO KEY UPDATE", "SHARE", "KEY SHARE"},
	"wait":     {"", "", "", " NOWAIT", " SKIP LOCKED"},
	"mode":     {"ACCESS SHARE", "ROW SHARE", "ROW EXCLUSIVE", "SHARE UPDATE EXCLUSIVE", "SHARE", "SHARE ROW EXCLUSIVE", "EXCLUSIVE", "ACCESS EXCLUSIVE"},

	"read":   {"SELECT * FROM t WHERE <where>", "SELECT count(*), sum(v) FROM t", "SELECT c.id, t.v FROM <child> c JOIN t ON t.id = c.t"},
	"update": {"UPDATE t SET <set> WHERE <where><return>"},
	"delete": {"DELETE FROM t WHERE <where><return>"},
	"insert": {"INSERT INTO t VALUES (<new>, <v>, <u>)", "INSERT INTO t SELECT max(id) + 1, <v> FROM t"},
	"key":    {"UPDATE t SET id = <new> WHERE id = <id>", "UPDATE t SET u = <u> WHERE id = <id>"},
	"upsert": {
		"INSERT INTO t VALUES (<new>, <v>, <u>) ON CONFLICT DO NOTHING<return>",
		"INSERT INTO t VALUES (<new>, <v>) ON CONFLICT (id) DO UPDATE SET v = t.v + excluded.v<return>",
		"INSERT INTO t VALUES (<new>, <v>) ON CONFLICT (id) DO UPDATE SET v = excluded.v WHERE t.<filter><return>",
		"INSERT INTO t VALUES (<new>, <v>, <u>) ON CONFLICT (u) DO UPDATE SET v = t.v + 1<return>",
	},
	"rowlock": {
		"SELECT * FROM t WHERE <where> FOR <strength><wait>",
		"SELECT * FROM t WHERE id = <id> FOR <strength><wait>",
		"SELECT * FROM t WHERE <filter> ORDER BY v DESC, id LIMIT 1 FOR <strength><wait>",
	},
	"subquery": {
		"UPDATE t SET <set> WHERE id = (SELECT id FROM t WHERE <filter> ORDER BY id LIMIT 1)<return>",
		"UPDATE t SET <set> WHERE id = (SELECT id FROM t WHERE <filter> ORDER BY id LIMIT 1 FOR UPDATE<wait>)<return>",
		"UPDATE t SET v = v + (SELECT min(v) FROM t) WHERE id = <id><return>",
		"WITH job AS (SELECT id FROM t WHERE <filter> ORDER BY id LIMIT 1 FOR UPDATE<wait>) UPDATE t SET <set> FROM job WHERE t.id = job.id RETURNING t.*",
	},
	"join": {
		"UPDATE t SET <set> FROM <child> c WHERE c.id = 1 AND t.id = c.t AND <filter> RETURNING t.*",
		"SELECT t.* FROM t JOIN <child> c ON t.id = c.t WHERE c.id = 1 FOR <strength> OF t<wait>",
	},
	"function":  {"SELECT bump(<id>)"},
	"foreign":   {"INSERT INTO <child> VALUES (<new>, <id>)", "UPDATE <child> SET t = <id> WHERE id = 1", "DELETE FROM <child> WHERE id = <id>"},
	"savepoint": {"SAVEPOINT s", "ROLLBACK TO s"},
	"tablelock": {"LOCK <table> IN <mode> MODE", "LOCK <table> IN <mode> MODE", "LOCK <table> IN <mode> MODE NOWAIT"},
	"advisory":  {"SELECT pg_advisory_xact_lock(<id>)", "SELECT pg_advisory_xact_lock_shared(<id>)", "SELECT pg_try_advisory_xact_lock(<id>)"},
	"ddl":       {"ALTER TABLE <table> ALTER id SET DEFAULT <v>"},
}

// statementKinds are the symbols that stand for statements. Each script uses only a few of them, which
// makes their interactions likely.
var statementKinds = []string{"read", "update", "update", "update", "delete", "insert", "key", "upsert", "rowlock", "rowlock",
	"subquery", "join", "function", "foreign", "savepoint", "tablelock", "advisory", "ddl"}

var symbol = regexp.MustCompile(`<[a-z]+>`)

func pick(r *rand.Rand, from ...string) string { return from[r.IntN(len(from))] }

func expand(r *rand.Rand, name string) string {
	return symbol.ReplaceAllStringFunc(pick(r, grammar[name]...), func(s string) string { return expand(r, strings.Trim(s, "<>")) })
}

// generate returns the script of a seed, with statements of the given kinds.
func generate(seed uint64, allowed []string) script {
	r := rand.New(rand.NewPCG(seed, 0))
	var kinds []string
	for range 2 + r.IntN(4) {
		kinds = append(kinds, pick(r, allowed...))
	}
	s := script{setup: generatedRows, final: allRows}
	sessions := 2 + r.IntN(maxSessions-1)
	var open, saved [maxSessions]bool
	for range 3*sessions + r.IntN(5) {
		i := r.IntN(sessions)
		sql := expand(r, pick(r, kinds...))
		switch {
		case open[i] && r.IntN(4) == 0:
			sql, open[i], saved[i] = pick(r, "COMMIT", "COMMIT", "COMMIT", "ROLLBACK"), false, false
		case !open[i] && r.IntN(6) > 0:
			open[i], s.steps = true, append(s.steps, step{i, pick(r, "BEGIN", "BEGIN", "BEGIN ISOLATION LEVEL REPEATABLE READ")})
		}
		if strings.HasSuffix(sql, " s") && !saved[i] {
			sql, saved[i] = "SAVEPOINT s", open[i]
		}
		s.steps = append(s.steps, step{i, sql})
	}
	return s
}

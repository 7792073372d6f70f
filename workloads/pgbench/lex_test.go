package pgbench

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
)

// Pieces of generated scripts. The comments have fixed texts, so that the test can remove them
// from what pgbench sends.
var (
	comments  = []string{"-- c; 'c\n", "/* c; /* \\c */ ' */"}
	sqlPieces = []string{
		"select", "1", "x", ",", "\n", "(", ")", ")", ";", ";", `\;`, `\:`, `[1\:2]`, `\:x`, ":x", ":y", ":missing", "::x", ":::x", ":'x'", `:"x"`, ":x:y", ":1",
		`'a;b'`, `'it''s;'`, `'\'`, `':x'`, `E'\';'`, `e'\\'`, "E'a'\n'\\';'", `date'\'`, `:e'\'`, `"a;""b"`, `U&'a;'`, `B'1'`, "'a\n\\set z 1\n'",
		"$$;$$", "$a$ $$; $a$", "$é$;$é$", "a$b$", "a$é$b$", "$1", "1-1", "*/", "é",
		"create function", "CREATE OR REPLACE PROCEDURE", "create or function", "create table", "begin", "BEGIN ATOMIC", "case", "end", "END", ":end", "::end", `"end"`, "'begin'",
	}
	statementStarts = []string{"select", "select", "create function f()", "Create Or Replace Function f() begin atomic", "create procedure p() begin", "begin"}
	metaCommands    = []string{
		`\set x 5`, `\set y :x + 1`, "\\set x 1 + \\\n 2", "\\SET\ty\t-3\r", `\sleep -1 ms`, `\sleep +0us`, `\sleep 0`, `\sleep :zero s`, `\sleep 1 US`,
		"\\if :zero\nselect 1;\n\\elif 1\nselect 2;\n\\else\nselect 3;\n\\endif",
	}
	// Some of these are valid. pgbench decides. A backslash alone is left out: pgbench ignores
	// it, and the workload refuses it.
	doubtfulCommands = []string{`\sleep 1 h`, `\sleep x`, `\sleep 1ms ms`, `\sleep`, `\set`, `\set x`, `\set x 1;`, `\set x 1 -- c`, `\endif`, `\if 1`, `\gset a b`, `\unknown`}
)

// generateScript returns a script whose SQL is mostly not valid.
func generateScript(r *rand.Rand) string {
	pick := func(list []string) string { return list[r.IntN(len(list))] }
	script := "\\set zero 0\n\\set x 9\n"
	for range 1 + r.IntN(12) {
		if r.IntN(4) == 0 {
			script += pick(metaCommands) + "\n"
			continue
		}
		script += pick(statementStarts)
		for range r.IntN(9) {
			if r.IntN(10) == 0 {
				script += " " + pick(comments)
			}
			script += " " + pick(sqlPieces)
		}
		script += pick([]string{";\n", ";\n", "; ", " ;;\n", "\n", " 1 \\gset\n", " 1; \\aset p_\n", " 1\n\\gset y\r\n"})
	}
	if r.IntN(8) == 0 {
		script += "\n" + pick(doubtfulCommands) + "\n"
	}
	return script
}

// normalize removes comments, final semicolons and empty queries, and collapses white space.
func normalize(queries []string) (out []string) {
	for _, q := range queries {
		for _, c := range comments {
			q = strings.ReplaceAll(q+"\n", c, " ")
		}
		if q = strings.TrimRight(strings.Join(strings.Fields(q), " "), "; "); q != "" {
			out = append(out, q)
		}
	}
	return out
}

// recordQueries answers one connection like recorder, and returns its queries.
func recordQueries(conn net.Conn) (queries []string) {
	defer conn.Close()
	b := pgproto3.NewBackend(conn, conn)
	if _, err := b.ReceiveStartupMessage(); err != nil {
		return nil
	}
	b.Send(&pgproto3.AuthenticationOk{})
	b.Send(&pgproto3.ParameterStatus{Name: "server_version", Value: "15.0"})
	for {
		b.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
		if b.Flush() != nil {
			return queries
		}
		m, _ := b.Receive()
		q, ok := m.(*pgproto3.Query)
		if !ok {
			return queries
		}
		queries = append(queries, q.String)
		b.Send(&pgproto3.RowDescription{Fields: []pgproto3.FieldDescription{{Name: []byte("n")}, {Name: []byte("s")}}})
		b.Send(&pgproto3.DataRow{Values: [][]byte{[]byte("7"), []byte("x y")}})
		b.Send(&pgproto3.CommandComplete{CommandTag: []byte("SELECT 1")})
	}
}

// runPgbench returns the queries that the real pgbench sends for a script. Its server accepts any
// text, on a socket in dir.
func runPgbench(t *testing.T, program, dir, script string) ([]string, error) {
	listener, err := net.Listen("unix", filepath.Join(dir, ".s.PGSQL.5432"))
	if err != nil {
		t.Fatal(err)
	}
	received := make(chan []string)
	go func() {
		var queries []string
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			queries = append(queries, recordQueries(conn)...)
		}
		received <- queries
	}()
	cmd := exec.Command(program, "-n", "-t", "1", "-f", "-", "-h", dir, "-p", "5432", "-U", "root", "test")
	cmd.Stdin, cmd.Env = strings.NewReader(script), []string{}
	out, err := cmd.CombinedOutput()
	if listener.Close(); err != nil {
		err = fmt.Errorf("%v: %s", err, out)
	}
	return <-received, err
}

// sqlRecorder is a recorder that does not log pauses.
type sqlRecorder struct{ recorder }

func (*sqlRecorder) sleep(time.Duration) error { return nil }

func TestScriptsAgreeWithPgbench(t *testing.T) {
	soak.Slow(t)
	pgbench := postgres.ReferenceProgram(t, "pgbench")
	dir, err := os.MkdirTemp("", "pgbench") // t.TempDir can be too long for a socket's path
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	var scripts []string
	for seed := range soak.Size(40, 2000) {
		scripts = append(scripts, generateScript(rand.New(rand.NewPCG(uint64(seed), 0))))
	}
	for name := range recordedScripts {
		scripts = append(scripts, readScript(t, name))
	}
	accepted := 0
	for _, text := range scripts {
		want, refusal := runPgbench(t, pgbench, dir, text)
		r := &sqlRecorder{}
		s, err := parseScript("f.sql", text)
		if err == nil {
			err = s.run(&evaluator{variables: map[string]value{}}, r)
		}
		// pgbench leaves an unterminated string to the server: it sends the rest of the file.
		if n := len(want); err != nil && strings.Contains(err.Error(), "unterminated") && n > 0 && strings.HasSuffix(want[n-1], text[len(text)-2:]) {
			continue
		}
		if (err == nil) != (refusal == nil) {
			t.Fatalf("script:\n%s\nerror: %v\npgbench: %v", text, err, refusal)
		}
		if err != nil {
			continue
		}
		if accepted++; !slices.Equal(normalize(r.log), normalize(want)) {
			t.Fatalf("script:\n%s\nsends:\n%q\npgbench sends:\n%q", text, normalize(r.log), normalize(want))
		}
	}
	if t.Logf("%d scripts agree, and %d are invalid", accepted, len(scripts)-accepted); accepted < len(scripts)/2 {
		t.Error("too few scripts were compared")
	}
}

// recordedScripts are the files in testdata, with their statements.
var recordedScripts = map[string]string{
	"04_sleep_neg.sql": "0s | select 1",
	"06_esc_colon.sql": "select (array[1,2,3])[1:2]",
	"07_atomic.sql":    "create or replace function f7() returns int language sql begin atomic select 1; select 2; end",
}

func readScript(t *testing.T, name string) string {
	text, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestRecordedScripts(t *testing.T) {
	for name, want := range recordedScripts {
		if got := interpret(readScript(t, name)); got != want {
			t.Errorf("%s executes %q, want %q", name, got, want)
		}
	}
}

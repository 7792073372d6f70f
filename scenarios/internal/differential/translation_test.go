package differential_test

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/cluster/replaydb"
	"simulacrum/scenarios/internal/corpus"
	"simulacrum/scenarios/internal/differential"
)

// minForMax is a connection to a database with a bug in its executor: max returns the minimum.
type minForMax struct{ io.ReadWriteCloser }

func (c minForMax) Write(p []byte) (int, error) {
	return c.ReadWriteCloser.Write(bytes.ReplaceAll(p, []byte("max("), []byte("min(")))
}

func withBuggyServer(use func(differential.Dial)) error {
	return replaydb.Server{}.With(func(dial differential.Dial) {
		use(func() (io.ReadWriteCloser, error) {
			conn, err := dial()
			return minForMax{conn}, err
		})
	})
}

// The database and the built-in reference share a bug. PostgreSQL cannot replay any of these episodes
// as they are.
func TestTranslationFindsSharedBug(t *testing.T) {
	pg, buggy := startPostgres(t), differential.BuiltIn(replaydb.Reference(false), withBuggyServer)
	const create, fill, wrong = "CREATE TABLE t (k int PRIMARY KEY)", "INSERT INTO t VALUES (1), (2)", "SELECT max(k) AS m FROM t"
	for _, tc := range []struct {
		name     string
		postgres bool
		script   []string
		valid    checker.Valid
		summary  string
	}{
		{"other dialect", false, []string{"CREATE TABLE t (k INT, s STRING, INDEX (s), FAMILY (k, s))", fill, wrong}, checker.Violation, "from PostgreSQL"},
		{"after a refusal", true, []string{create, fill, "CREATE TABLE u (k int NOT VISIBLE)", wrong}, checker.Violation, "from PostgreSQL"},
		{"after a random write", true, []string{create, fill, "CREATE TABLE u (x float8)", "INSERT INTO u VALUES (random()) RETURNING x", wrong}, checker.Violation, "from PostgreSQL"},
		{"dialects differ", false, slices.Concat([]string{create, fill}, slices.Repeat([]string{"TABLE t"}, 88), slices.Repeat([]string{"SELECT max(k) / 2 FROM t"}, 10)),
			checker.OK, "its own only judge for 10.0 %"},
	} {
		e := &differential.Episode{Generator: &corpus.Generator{Postgres: tc.postgres}, Database: "e1"}
		var err error
		crash := withBuggyServer(func(dial differential.Dial) {
			err = e.Record(dial, func(s corpus.Session) {
				for _, sql := range tc.script {
					s.Exec(corpus.Parse(sql))
				}
			})
		})
		if crash != nil || err != nil {
			t.Fatal(crash, err)
		}
		if v := differential.Judge([]*differential.Episode{e}, nil, pg, buggy); v.Valid != tc.valid || !strings.Contains(v.Summary, tc.summary) {
			t.Errorf("%s: got %v (%s), want %v (%s)", tc.name, v.Valid, v.Summary, tc.valid, tc.summary)
		} else if tc.valid == checker.Violation && !strings.HasPrefix(v.Details[0], "Statement: "+wrong) {
			t.Errorf("%s: %s", tc.name, v.Details[0])
		}
	}
}

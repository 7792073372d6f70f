package live

import (
	"context"
	"net/http/httptest"
	"regexp"
	"testing"

	"github.com/jackc/pgx/v5"

	"simulacrum/internal/host/soak"
)

func TestMetrics(t *testing.T) {
	soak.Slow(t)
	s, err := Start(Config{Pace: Fast, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Stop()
	c, err := pgx.Connect(context.Background(), s.NodeURL("n2"))
	if err != nil {
		t.Fatal(err)
	}
	for _, sql := range []string{"CREATE TABLE t (k INT PRIMARY KEY)", "INSERT INTO t VALUES (1)", "SELECT * FROM t"} {
		if _, err := c.Exec(context.Background(), sql); err != nil {
			t.Fatal(err)
		}
	}
	w := httptest.NewRecorder()
	s.serveMetrics(w, httptest.NewRequest("GET", "/metrics", nil))
	for _, want := range []string{
		`up\{node="n9",region="europe-west",zone="[^"]+"\} 1`,
		`cpu_seconds_total\{layer="raft",node="n1",.*\} .*[1-9]`,
		`txn_commits_total\{node="n2",.*\} [1-9]`,
		`admission_admitted_total\{node="n2",.*\} [1-9]`,
		`sql_statement_duration_seconds_bucket\{node="n2",.*le="16.384"\} [2-9]`,
	} {
		if !regexp.MustCompile("(?m)^simulacrum_" + want).MatchString(w.Body.String()) {
			t.Fatalf("no line matches %s:\n%s", want, w.Body)
		}
	}
}

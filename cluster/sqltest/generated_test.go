package sqltest_test

import (
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/search"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/queries"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/sim/env"
)

func inMemory(t *testing.T) queries.Generated {
	s := queries.Generated{Open: openMemoryDatabase, Rules: search.AllRules(), Comparisons: 50}
	s.Generator = smith.Options{Seed: 1, Disable: queries.MissingInMemory}
	w := sqltest.New(t, 1)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		session, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		s.Catalog, err = smith.LoadCatalog(func(sql string) ([][]string, error) {
			var r client.Result
			err := session.Query(task, sql, &r)
			return r.Texts(), err
		})
		return err
	})
	return s
}

// TestGeneratedInMemory runs the metamorphic oracles over generated schemas.
func TestGeneratedInMemory(t *testing.T) {
	soak.Slow(t)
	s, total := inMemory(t), 0
	for i := range uint64(*schemas) {
		s.Generator.Seed = *firstSeed + i
		found, judged, err := s.Run()
		if total += judged; found != nil || err != nil {
			t.Errorf("seed %d: %v\n%v", s.Generator.Seed, err, found)
		}
	}
	t.Logf("%d of %d comparisons raised no error", total, *schemas*s.Comparisons)
	if total < *schemas*s.Comparisons/2 {
		t.Error("most statements must succeed")
	}
}

// dropsNullRows loses the rows of the third part of a partition.
type dropsNullRows struct{ queries.Client }

func (c dropsNullRows) Exec(sql string) (queries.Answer, error) {
	a, err := c.Client.Exec(sql)
	if strings.HasSuffix(sql, ") IS NULL") {
		a.Rows = nil
	}
	return a, err
}

func TestGeneratedFailureIsReduced(t *testing.T) {
	soak.Slow(t)
	s := inMemory(t)
	s.Comparisons = 500
	s.Open = func() (queries.Client, error) {
		c, err := openMemoryDatabase()
		return dropsNullRows{c}, err
	}
	found, _, err := s.Run()
	if err != nil || found == nil || !strings.Contains(found.String(), ") IS NULL;") {
		t.Fatalf("got %v, %v; want a failure with the query that loses rows", found, err)
	}
	whole := smith.New(s.Catalog, s.Generator).CreateSchema()
	if len(found.Schema) > len(whole)/2 {
		t.Errorf("the script keeps %d of %d statements:\n%v", len(found.Schema), len(whole), found)
	}
}

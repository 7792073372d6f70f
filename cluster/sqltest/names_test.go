package sqltest_test

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"simulacrum/cluster/replaydb"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/alter"
	"simulacrum/internal/sqlgen/procedural"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
)

// namedRun records the outcomes of generated statements on a new node.
type namedRun struct {
	t       *testing.T
	session serial.Session
	sql     []string
	results []serial.Result
}

func (r *namedRun) exec(sql string) serial.Result {
	result, err := r.session.Exec(sql)
	if err != nil {
		r.t.Fatal(err)
	}
	r.sql, r.results = append(r.sql, sql), append(r.results, result)
	return result
}

// compareNames requires that a generator's statements end with the same SQLSTATEs whether or not
// their names need quotes. Serial replay cannot see a name that the database fails to quote in a
// statement of its own, because the reference fails in the same way.
func compareNames(t *testing.T, seeds int, postgres bool, generate func(r *namedRun, seed uint64, awkward bool)) {
	for seed := range uint64(seeds) {
		var runs [2]namedRun
		for i := range runs {
			session, err := replaydb.Reference(postgres).Open()
			if err != nil {
				t.Fatal(err)
			}
			runs[i] = namedRun{t: t, session: session}
			generate(&runs[i], seed, i == 1)
			session.Close()
		}
		for i, want := range runs[0].results {
			got := runs[1].results[i]
			// A name can also be an argument. As a time zone, rt19 is valid in POSIX's notation.
			if got.Code != want.Code && !strings.HasPrefix(got.Message, "time zone ") {
				t.Errorf("seed %d:\n%s\n  %s %s\n%s\n  %s %s", seed, runs[0].sql[i], want.Code, want.Message, runs[1].sql[i], got.Code, got.Message)
				break
			}
		}
	}
}

func loadCatalog(t *testing.T, session serial.Session) *smith.Catalog {
	catalog, err := smith.LoadCatalog(func(sql string) ([][]string, error) {
		result, err := session.Exec(sql)
		return result.Rows, err
	})
	if err != nil {
		t.Fatal(err)
	}
	return catalog
}

// Serial replay follows a rename by replacing the name in the text of a running job. If both tables
// of a foreign key had a column of that name, it would rename both and report a false violation.
func TestForeignKeysOfTrialsShareNoColumnName(t *testing.T) {
	soak.Slow(t)
	session, err := replaydb.Reference(false).Open()
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	g := alter.New(smith.New(loadCatalog(t, session), smith.Options{Seed: 1, Enable: smith.AllFeatures, Deterministic: true}), alter.Options{Nodes: 1})
	foreignKey := regexp.MustCompile(`FOREIGN KEY \((.*?)\) REFERENCES \S+ \((.*?)\)`)
	found := 0
	for range 50 {
		for _, stage := range g.TrialNumber(g.Smith.Rand.Uint64(), nil).Stages() {
			for _, next := range stage.Steps {
				step := next()
				if step == nil {
					continue
				}
				step.Commit()
				m := foreignKey.FindStringSubmatch(step.Statements[0].SQL)
				if m == nil || len(step.Before) == 0 || !strings.HasPrefix(step.Before[0].SQL, "CREATE TABLE") {
					continue
				}
				found++
				for name := range strings.SplitSeq(m[1], ", ") {
					if slices.Contains(strings.Split(m[2], ", "), name) {
						t.Fatalf("both tables have the column %s: %s", name, m[0])
					}
				}
			}
		}
	}
	if found == 0 {
		t.Error("no trial has a foreign key")
	}
}

func TestNamesDoNotAffectSchemaChanges(t *testing.T) {
	soak.Slow(t)
	var catalog *smith.Catalog
	compareNames(t, soak.Size(1, 40), false, func(r *namedRun, seed uint64, awkward bool) {
		if catalog == nil {
			catalog = loadCatalog(t, r.session)
		}
		o := smith.Options{Seed: seed, Prefix: "r", Disable: smith.Bulk, Deterministic: true, MaxRows: 8}
		if awkward {
			o.Names = smith.KeywordNames
		}
		g := alter.New(smith.New(catalog, o), alter.Options{Nodes: 1})
		apply := func(c *alter.Change) {
			r.exec("BEGIN")
			failed := c.Undone
			for _, s := range c.Statements {
				result := r.exec(s.SQL)
				failed = failed || result.Failed()
			}
			if failed {
				r.exec("ROLLBACK")
			} else if result := r.exec("COMMIT"); !result.Failed() {
				c.Commit()
			}
		}
		for _, c := range g.Setup() {
			apply(c)
		}
		for range soak.Size(40, 120) {
			apply(g.Next(nil))
			r.exec(g.Smith.Inspect().SQL)
		}
	})
}

func TestNamesDoNotAffectRoutines(t *testing.T) {
	soak.Slow(t)
	compareNames(t, soak.Size(1, 40), true, func(r *namedRun, seed uint64, awkward bool) {
		g, rng := procedural.New(true), rand.New(rand.NewPCG(seed, 0))
		if awkward {
			g.DrawNames(seed)
		}
		transaction := func(statements []string) {
			r.exec("BEGIN")
			for _, sql := range statements {
				r.exec("SAVEPOINT test")
				if result := r.exec(sql); result.Failed() {
					r.exec("ROLLBACK TO test")
				}
			}
			r.exec("COMMIT")
		}
		transaction(g.Setup(rng))
		for range soak.Size(3, 15) {
			transaction(g.Transaction(rng))
			transaction(g.SchemaChange(rng))
		}
	})
}

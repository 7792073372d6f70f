package differential_test

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"testing"

	"simulacrum/cluster/replaydb"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/scenarios/internal/corpus"
	"simulacrum/scenarios/internal/differential"
)

var (
	statements  = flag.Int("statements", 0, "how many statements TestCorpusAsPostgreSQL compares")
	firstSeed   = flag.Uint64("seed", 1, "the seed of its first episode")
	showExcused = flag.Bool("excused", false, "also print the differences that have a known cause")
	showSteps   = flag.Bool("steps", false, "also print each statement with its outcome in the database")
)

func loadCorpus(t *testing.T) *corpus.Corpus {
	c, err := differential.LoadCorpus()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func startPostgres(t *testing.T) *differential.Reference {
	soak.Slow(t)
	ref, stop, err := differential.StartPostgres()
	if errors.Is(err, postgres.ErrUnavailable) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	return ref
}

func builtIn() *differential.Reference {
	return differential.BuiltIn(replaydb.Reference(false), replaydb.Server{}.With)
}

// record runs an episode on one node without faults.
func record(t *testing.T, e *differential.Episode, run func(corpus.Session)) {
	recordOn(t, replaydb.Server{}, e, run)
}

func recordOn(t *testing.T, server replaydb.Server, e *differential.Episode, run func(corpus.Session)) {
	var err error
	crash := server.With(func(dial differential.Dial) { err = e.Record(dial, run) })
	if err = errors.Join(err, crash); err != nil {
		t.Errorf("%s of %s: %v", e.Database, e.Source, err)
	}
}

// TestCorpusAsPostgreSQL counts the differences from PostgreSQL by their causes, and fails for each
// one that has none.
func TestCorpusAsPostgreSQL(t *testing.T) {
	if *statements == 0 {
		t.Skip("this measurement needs -statements; sweeps of sql-corpus make the same comparison")
	}
	c, ref := loadCorpus(t), startPostgres(t)
	defer debug.SetGCPercent(debug.SetGCPercent(800)) // the heap is small and short-lived
	counts := map[string]int{}
	seed, compared := *firstSeed, 0
	for ; compared < *statements; seed++ {
		e := differential.NewEpisode(c, seed, fmt.Sprint("e", seed))
		if !e.Postgres {
			continue
		}
		var server replaydb.Server
		server.Isolation.Honor = seed%2 == 0
		recordOn(t, server, e, e.Run)
		if *showSteps {
			for _, step := range e.Steps {
				t.Logf("%s => %s%s %s", step.SQL, step.Got.Tag, step.Got.Code, step.Got.Message)
			}
		}
		r, err := ref.Replay(e, nil)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		compared += r.Agreed + len(r.Excused)
		counts["agree: succeed"] += r.Succeeded
		counts["agree: fail"] += r.Agreed - r.Succeeded
		counts["not compared, after a difference"] += r.Skipped
		for _, d := range r.Excused {
			counts["known: "+d.Cause]++
			if *showExcused {
				t.Logf("seed %d: %s\n%s\n%s", seed, d.Cause, d.SQL, d.Results())
			}
		}
		for _, d := range r.Mismatches {
			compared++
			counts["differ"]++
			t.Errorf("seed %d, from %s, differs in its %s:\n%s%s", seed, e.Source, d.Part, d.Script(), d.Results())
		}
	}
	t.Logf("compared %d statements of seeds %d to %d with %s; %v", compared, *firstSeed, seed-1, ref.Name, c)
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%7d %s", counts[name], name)
	}
}

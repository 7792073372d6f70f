package main

import (
	"strings"
	"testing"
	"time"
)

func TestReport(t *testing.T) {
	blocks, err := scopes["sql"].parseProfile(`mode: set
simulacrum/db/sql/row/a.go:20.1,22.2 2 0
simulacrum/db/sql/row/a.go:3.1,4.2 1 0
simulacrum/db/sql/row/a.go:5.1,7.2 1 0
simulacrum/db/sql/row/a.go:9.1,12.2 12 1
simulacrum/db/sql/tree/b.go:1.1,2.2 4 7
simulacrum/db/sql/memo/format.go:1.1,2.2 50 0
simulacrum/cmd/simulate/main.go:1.1,2.2 7 1
`)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	printBlocks(&out, blocks)
	scopes["sql"].printUnexecuted(&out, "simulacrum/db/sql/row/a.go:3:\tunused\t0.0%\nsimulacrum/db/sql/row/a.go:9:\tused\t50.0%\nsimulacrum/db/sql/memo/format.go:1:\tFormat\t0.0%\n")
	scopes["sql"].printPackages(&out, blocks)
	want := "lines never executed row/a.go: 3-7 20-22 functions never executed row/a.go: unused " +
		"statements executed row 75.0 % 12 of 16 tree 100.0 % 4 of 4 db/sql 80.0 % 16 of 20"
	if got := strings.Join(strings.Fields(out.String()), " "); got != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestInvalidProfiles(t *testing.T) {
	for _, profile := range []string{"", "mode: set\nsimulacrum/sim/a.go:1.1,2.2 1 1\n", "simulacrum/db/sql/row/a.go:3.1 x\n"} {
		if _, err := scopes["sql"].parseProfile(profile); err == nil {
			t.Errorf("%q was accepted", profile)
		}
	}
}

func TestOptions(t *testing.T) {
	for _, c := range []struct {
		options
		valid bool
	}{
		{options{code: "sql", budget: time.Minute, seed: 1, jobs: 1}, true},
		{options{code: "sql", seed: 1, jobs: 1, reuse: true, dir: "d"}, true},
		{options{code: "sql", seed: 1, jobs: 1}, false},
		{options{code: "db", budget: time.Minute, seed: 1, jobs: 1}, false},
		{options{code: "sql", budget: time.Minute, seed: 1, jobs: 1, reuse: true}, false},
		{options{code: "sql", budget: time.Minute, seed: 1}, false},
	} {
		if err := c.validate(nil); (err == nil) != c.valid {
			t.Errorf("%+v: %v", c.options, err)
		}
	}
}

func TestKeyValueScope(t *testing.T) {
	blocks, err := scopes["kv"].parseProfile(`mode: set
simulacrum/db/sql/row/a.go:3.1,4.2 9 0
simulacrum/db/storage/crypt/a.go:3.1,4.2 1 0
simulacrum/db/store/b.go:1.1,2.2 3 1
`)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	scopes["kv"].printPackages(&out, blocks)
	want := "statements executed storage/crypt 0.0 % 0 of 1 store 100.0 % 3 of 3 db without sql 75.0 % 3 of 4"
	if got := strings.Join(strings.Fields(out.String()), " "); got != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

// A probe is listed only if no sweep reached it. A sweep without runs changes nothing.
func TestProbesOfSeveralSweeps(t *testing.T) {
	var p probeSummary
	for _, output := range []string{
		`{"runs": 0}`,
		`{"probes": 4, "probes_never_reached": ["d"]}` + "\n" + `{"probes": 4, "probes_never_reached": ["a", "b"]}` + "\n",
		`{"runs": 0}`,
		`{"probes": 4, "probes_never_reached": ["b", "c"]}`,
	} {
		if err := p.add([]byte(output)); err != nil {
			t.Fatal(err)
		}
	}
	var out strings.Builder
	if p.print(&out); out.String() != "\nprobes never reached: 1 of 4\n  b\n" {
		t.Errorf("got %q", out.String())
	}
}

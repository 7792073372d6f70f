package main

import (
	"strings"
	"testing"
	"time"
)

func TestReport(t *testing.T) {
	blocks, err := parseProfile(`mode: set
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
	printUnexecuted(&out, "simulacrum/db/sql/row/a.go:3:\tunused\t0.0%\nsimulacrum/db/sql/row/a.go:9:\tused\t50.0%\nsimulacrum/db/sql/memo/format.go:1:\tFormat\t0.0%\n")
	printPackages(&out, blocks)
	want := "lines never executed row/a.go: 3-7 20-22 functions never executed row/a.go: unused " +
		"statements executed row 75.0 % 12 of 16 tree 100.0 % 4 of 4 db/sql 80.0 % 16 of 20"
	if got := strings.Join(strings.Fields(out.String()), " "); got != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestInvalidProfiles(t *testing.T) {
	for _, profile := range []string{"", "mode: set\nsimulacrum/sim/a.go:1.1,2.2 1 1\n", "simulacrum/db/sql/row/a.go:3.1 x\n"} {
		if _, err := parseProfile(profile); err == nil {
			t.Errorf("%q was accepted", profile)
		}
	}
}

func TestOptions(t *testing.T) {
	for _, c := range []struct {
		options
		valid bool
	}{
		{options{budget: time.Minute, seed: 1, jobs: 1}, true},
		{options{seed: 1, jobs: 1, reuse: true, dir: "d"}, true},
		{options{seed: 1, jobs: 1}, false},
		{options{budget: time.Minute, seed: 1, jobs: 1, reuse: true}, false},
		{options{budget: time.Minute, seed: 1}, false},
	} {
		if err := c.validate(nil); (err == nil) != c.valid {
			t.Errorf("%+v: %v", c.options, err)
		}
	}
}

package main

import (
	"strings"
	"testing"
)

func TestTable(t *testing.T) {
	var out strings.Builder
	printUnexecuted(&out, "simulacrum/db/sql/row/a.go:3:\tunused\t0.0%\nsimulacrum/db/sql/row/a.go:9:\tused\t50.0%\nsimulacrum/db/sql/memo/format.go:1:\tFormat\t0.0%\n")
	err := printPackages(&out, `mode: set
simulacrum/db/sql/row/a.go:3.1,4.2 1 0
simulacrum/db/sql/row/a.go:9.1,12.2 3 1
simulacrum/db/sql/memo/format.go:1.1,2.2 50 0
simulacrum/cmd/simulate/main.go:1.1,2.2 7 1
`)
	want := "functions never executed row/a.go: unused statements executed row 75.0 % 3 of 4 db/sql 75.0 % 3 of 4"
	if got := strings.Join(strings.Fields(out.String()), " "); err != nil || got != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

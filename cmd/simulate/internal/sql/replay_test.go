package sql

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/run"
)

// -at stops at the event at which -until does, and the commands show that state without changing it.
func TestReplayAt(t *testing.T) {
	soak.Slow(t)
	dir := t.TempDir()
	// The first transfer of a lease comes later. It would empty the lock table.
	stopped, err := runner.Scenarios{}.Run(run.Request{Scenario: "contention", Seed: 1, AsWritten: true, Until: 6 * time.Second, Out: dir})
	if err != nil {
		t.Fatal(err)
	}
	out, code := simulate(".now\n.leases r2\n.raft r2\n.locks\n.txns\n.now\nSELECT 41 + 1;\n", "-at", "T+6s", dir)
	if now := fmt.Sprintf("T+6.000s, after event %d\n", stopped.Events); code != 0 || strings.Count(out, now) != 2 {
		t.Errorf("exit %d, want 0 and twice %q", code, now)
	}
	for _, want := range []string{`r2 .* valid .* lease \d`, `r2/\d+ leader term`, `storage .* intent of`, `lock table .* held by`, ` pending `, ` 42\n`} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("no match for %q", want)
		}
	}
	if t.Failed() {
		t.Log(out)
	}

	for _, tc := range []struct {
		script string
		args   []string
		code   int
		want   string
	}{
		{"", []string{"-at", "1s"}, 2, "-at needs one run"},
		{"", []string{"-at", "soon", dir}, 2, "want T+12.345s"},
		{"", []string{"-at", "1s", "-seed", "2", dir}, 2, "drop -seed"},
		{"", []string{"-at", "1s", t.TempDir()}, 2, "scenario.toml"},
		{".raft x\n", []string{"-at", "1ms", dir}, 3, "is not a range"},
		{".locks r999\n", []string{"-at", "1ms", dir}, 3, "no running node has a replica"},
		{".always SELECT true\n", []string{"-at", "1ms", dir}, 3, "-at does not keep"},
	} {
		if out, code := simulate(tc.script, tc.args...); code != tc.code || !strings.Contains(out, tc.want) {
			t.Errorf("%q %v: exit %d, want %d and %q in:\n%s", tc.script, tc.args, code, tc.code, tc.want, out)
		}
	}
}

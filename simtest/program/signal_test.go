package program

import (
	"regexp"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/run"
)

// wantLog runs one seed and matches the log of n1, whose lines begin with their virtual times.
func wantLog(t *testing.T, p Program, plan string, exit int, pattern string) {
	t.Helper()
	r := once(t, alone(t, p, plan), 1)
	if text := output(t, r); r.Exit != exit || !regexp.MustCompile(pattern).MatchString(text) {
		t.Errorf("%v, %s: exit code %d, want %d and a log that matches %s:\n%s", p.Args, plan, r.Exit, exit, pattern, text)
	}
}

func TestStopSendsSIGTERM(t *testing.T) {
	soak.Slow(t)
	const stop = "at T+2.5s stop n1 for 2s"
	impatient := tool("terminate", "continue")
	impatient.Grace = "1s"
	wantLog(t, tool("terminate", "exit"), stop, run.ExitOK, `T\+2\.\S+  got terminated\n\S+  done\nT\+4\.5\S+  started\n`)
	wantLog(t, tool("terminate", "default"), stop, run.ExitOK, `T\+2\.\S+  synced\nT\+4\.5\S+  started\n`)
	wantLog(t, impatient, stop, run.ExitOK, `got terminated\nT\+3\.\S+  synced\nT\+4\.5\S+  started\n`)
	wantLog(t, tool("terminate", "panic"), stop, run.ExitSafety, `panic: closed twice`)
}

func TestFaultsAtLogLinesAndSyncs(t *testing.T) {
	soak.Slow(t)
	p := tool("terminate", "default")
	wantLog(t, p, `at log "^syn.ed$" n1 #2 crash for 2.5s`, run.ExitOK, `T\+2\.\S+  synced\nT\+4\.[56]\S+  started\n`)
	wantLog(t, p, `at sync "*.wal" any #2 crash for 2.5s`, run.ExitOK, `T\+1\.\S+  synced\nT\+4\.[56]\S+  started\n`)
	wantLog(t, p, `at sync "/other/*.wal" crash for 2.5s`, run.ExitOK, `^\S+  started\n(\S+  synced\n){7}`)
	// "started" is rare once and "synced" twice, so there is no fourth rare line.
	wantLog(t, p, `at probe "`+string(probeRareLine)+`" n1 #3 crash for 2.5s`, run.ExitOK, `T\+2\.\S+  synced\nT\+4\.[56]\S+  started\n`)
	wantLog(t, p, `at probe "`+string(probeRareLine)+`" n1 #4 crash for 2.5s`, run.ExitOK, `^\S+  started\n(\S+  synced\n){7}`)
}

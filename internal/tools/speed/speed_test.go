package main

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestParseSweep(t *testing.T) {
	const out = `{"scenario":"a","events":100,"operations":[{"ok":5,"failed":2,"info":9},{"ok":1}]}
{"scenario":"a","events":50,"operations":[{"ok":2}]}
{"runs":2,"events":150}`
	got, err := parseSweep(strings.NewReader(out), "progress\n"+allocatedPrefix+"4096\n")
	if want := (cost{ops: 10, events: 150, allocated: 4096}); err != nil || got != want {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	if _, err := parseSweep(strings.NewReader(out), ""); err == nil {
		t.Error("no error without the allocated bytes")
	}
}

func TestMeanRatioIsGeometric(t *testing.T) {
	ops := func(n int64) cost { return cost{ops: n, cpu: time.Second} }
	rows := []row{{base: ops(10), now: ops(80)}, {base: ops(1000), now: ops(500)}}
	if got := meanRatio(rows, cost.opsPerSecond); math.Abs(got-2) > 1e-9 {
		t.Errorf("got %v, want 2", got)
	}
}

func TestSweepTargets(t *testing.T) {
	base := cost{ops: 100, events: 40_000, allocated: 30e6, cpu: time.Second}
	now := cost{ops: 400, events: 44_000, allocated: 40e6, cpu: time.Second}
	var met []bool
	for _, x := range sweepTargets([]row{{"append", base, now}, {"bank", base, now}}) {
		met = append(met, x.met)
	}
	// Four times the operations, 110 events each, and a third of the bytes. bank has no own targets.
	if want := []bool{true, false, true}; !slices.Equal(met, want) {
		t.Errorf("met: %v, want %v", met, want)
	}
}

func TestOutputOfOtherCommands(t *testing.T) {
	got, err := pumpTargets("BenchmarkReplicatedPut/clients=30 \t 40000\t 91 ns/op\t 6.5 pumps/op\nBenchmarkTransactionalPut \t 40000\t 6.5 pumps/op\t 3 B/op\n")
	if err != nil || len(got) != 2 || got[0].met || !got[1].met {
		t.Errorf("got %+v, %v; want only the transactional put met", got, err)
	}
	if _, err := pumpTargets("PASS\n"); err == nil {
		t.Error("no error without a benchmark")
	}
	if name, seconds := slowestPackage("ok  \ta\t9.5s\nok  \tb\t10.25s\n?   \tc\t[no test files]\n"); name != "b" || seconds != 10.25 {
		t.Errorf("slowest package: %s, %v", name, seconds)
	}
}

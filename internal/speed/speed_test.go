package main

import (
	"math"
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

package main

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestMedianDetections(t *testing.T) {
	const s = time.Second
	for want, got := range map[string]detection{
		"3.0":  medianOfTrials([]detection{{9 * s, 9, 0}, {4 * s, 4, 1}, {s, 1, 1}, {2 * s, 2, 1}}),
		">5.0": medianOfTrials([]detection{{9 * s, 9, 0}, {s, 1, 1}}),
		"6.9":  medianOfRate(detection{40 * s, 40, 4}),
		">6.9": medianOfRate(detection{10 * s, 10, 0}),
	} {
		if got.String() != want {
			t.Errorf("the median is %v, want %s", got, want)
		}
	}
}

func TestTwoLowerBoundsHaveNoRatio(t *testing.T) {
	if r, ok := costRatio(detection{cpu: time.Second}, detection{cpu: time.Minute}); ok {
		t.Errorf("two sweeps without a catch have the ratio %v", r)
	}
}

func TestUnfinishedSearchIsNoGain(t *testing.T) {
	fresh := detection{cpu: time.Minute, catches: 1}
	if r, ok := costRatio(detection{cpu: time.Second}, fresh); ok {
		t.Errorf("a search that ended early has the ratio %v", r)
	}
	if r, ok := costRatio(detection{cpu: time.Hour}, fresh); !ok || r != 60 {
		t.Errorf("a search that took longer without a catch has the ratio %v, %v", r, ok)
	}
}

func TestResultTailStopsAtFirstViolation(t *testing.T) {
	const lines = `{"result":{"seed":1,"exit":6}}
{"result":{"seed":2,"exit":3}}
{"result":{"seed":3,"exit":0}}
`
	tail := resultTail{dir: t.TempDir()}
	for _, written := range []int{len(lines) / 2, len(lines)} {
		if err := os.WriteFile(filepath.Join(tail.dir, "sweep-x.jsonl"), []byte(lines[:written]), 0o666); err != nil {
			t.Fatal(err)
		}
		if err := tail.read(); err != nil {
			t.Fatal(err)
		}
	}
	if tail.runs != 2 || tail.violation == nil || tail.violation.Seed != 2 {
		t.Errorf("counted %d runs up to the violation %+v", tail.runs, tail.violation)
	}
}

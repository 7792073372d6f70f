package main

import (
	"strings"
	"testing"
	"time"
)

func TestMedianCostCountsSurvivors(t *testing.T) {
	caught := func(seconds time.Duration) Score {
		return Score{Blocks: []Block{{First: &Outcome{}, CPU: seconds * time.Second}}}
	}
	survivor := Score{Blocks: []Block{{CPU: time.Second}}}
	for want, scores := range map[string][]Score{
		"3 of 3 mutants; median processor time to detection: 5s\n":      {caught(9), caught(2), caught(5), {}},
		"2 of 3 mutants; median processor time to detection: 9s\n":      {caught(9), caught(2), survivor},
		"1 of 3 mutants; median processor time to detection: unknown\n": {caught(9), survivor, survivor},
	} {
		var out strings.Builder
		if printMedianCost(&out, scores); !strings.HasSuffix(out.String(), want) {
			t.Errorf("got %q, want %q", out.String(), want)
		}
	}
}

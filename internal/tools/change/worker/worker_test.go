package main

import (
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/tools/change/trial"
	"simulacrum/internal/verdict/report"
	"simulacrum/simtest/run"
)

func TestDialogueOfALostUpdate(t *testing.T) {
	timeline := &report.Timeline{Title: "Lost update"}
	for _, s := range []report.TxnStep{
		{Txn: "x", Key: "k", Range: 7, Action: report.ActionLock},
		{Range: 7, Kind: report.StepLease},
		{Key: "k", Range: 7, Action: report.ActionPut},
		{Txn: "x", Key: "other", Range: 9, Action: report.ActionPut},
		{Txn: "x", Action: report.ActionCommit},
		{Txn: "x", Action: report.ActionCommit}, // it makes the first explicit
		{Txn: "y", Key: "k", Range: 7, Action: report.ActionGet},
	} {
		timeline.Entries = append(timeline.Entries, report.TimelineEntry{Step: &s})
	}
	const want = "do|n4 put a 0|n4 put n 0|begin T1|T1 lock a|transfer r2 n2|n5 put a 1|T1 put n 2|T1 commit|begin T2|T2 get a|T2 commit|n4 get a|n4 get n|----|"
	if got := draftDialogue(timeline); !strings.HasSuffix(strings.ReplaceAll(got, "\n", "|"), want) {
		t.Errorf("got\n%s", got)
	}
	if timeline.Entries = timeline.Entries[:2]; draftDialogue(timeline) != "" {
		t.Error("a proof without a write has a dialogue")
	}
}

func TestStrikeKeepsThePast(t *testing.T) {
	soak.Slow(t)
	q := trial.Request{Trial: trial.Trial{Scenario: "registers", Seed: 1}}
	parent := execute(q)
	if s := parent.Service; parent.Exit != run.ExitOK || s.Answered < 10 || s.Messages < 1 {
		t.Fatalf("got %+v", parent)
	}
	for seed := range uint64(3) {
		q.Strikes = []run.Strike{{Seed: seed, At: 20 * time.Second, Node: "n2", Range: 2}}
		r := execute(q)
		if r.Failed() || r.Trace == parent.Trace || r.Checkpoints[2] != parent.Checkpoints[2] {
			t.Errorf("strike %d: exit code %d, %s; want the same start and another end", seed, r.Exit, r.Problem)
		}
	}
}

package scenarios

import (
	"slices"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/nemesis"
)

func TestFaultsExcuseOnlyWhatTheyTouch(t *testing.T) {
	for _, c := range []struct {
		code string
		kind nemesis.Kind
		who  string
		at   []time.Duration
		want checker.Valid
	}{
		{"40001", nemesis.Crash, "n1", []time.Duration{95}, checker.OK},
		{"40001", nemesis.Crash, "n1", []time.Duration{50, 150}, checker.Violation},
		{"40001", nemesis.LeaseTransfer, "n1", []time.Duration{105}, checker.Violation},
		{"40001", nemesis.Pause, "c1", []time.Duration{105}, checker.OK},
		{"40001", nemesis.Pause, "c2", []time.Duration{105}, checker.Violation},
		{"40001", nemesis.ClockStep, "n1", []time.Duration{50}, checker.OK},
		{"53100", nemesis.FullDisk, "n1", []time.Duration{105}, checker.OK},
		{"53100", nemesis.Crash, "n1", []time.Duration{105}, checker.Violation},
	} {
		report := nemesis.Report{Fault: nemesis.Fault{Kind: c.kind, Who: [][]string{{c.who}}}}
		for _, at := range c.at {
			report.Hits = append(report.Hits, nemesis.Hit{At: at, End: at + 1, Count: 1})
		}
		run := excuse.Run{Failover: 10, Events: faultEvents([]nemesis.Report{report}, []string{"c1", "c2"}, 200)}
		ledger := excuse.NewLedger(nil)
		ledger.Claim(excuse.Claim{Code: c.code, Client: "c1", From: 100, To: 110, ReadCommitted: true})
		if got := ledger.Judge(run).Valid; got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
		if got := judgeRestarts(1, ledger.Restarts(run)).Valid; c.code == "40001" && got != c.want {
			t.Errorf("%+v: got %s from the check of restarts", c, got)
		}
	}
}

func TestFullGatewayMayRefuseConnections(t *testing.T) {
	s, err := Parse(`name = "crowd"
duration = "3s"
workload = {name = "changes", sql = true, keys = 3, think = "2s"}
knobs.set."rpc.max_calls" = 16
topology.replicas = 1
topology.region = [{name = "here", nodes = 1, clients = 18}]
`)
	if err != nil {
		t.Fatal(err)
	}
	_, v := runFromText(t, s, 1, "excuses")
	isLimit := func(c checker.Count) bool { return c.Name == excuse.ConnectionLimit.String() }
	if v.Valid != checker.OK || !slices.ContainsFunc(v.Counts, isLimit) {
		t.Errorf("got %+v, want refusals that the connection limit explains", v)
	}
}

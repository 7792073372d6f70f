package harness

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/spec"
)

// closedLoop returns 20 s of one client's requests. Those that begin in a stall are answered after it.
func closedLoop(latency, think time.Duration, stalls []measure.Period) *history.History {
	h := &history.History{}
	for now := time.Duration(0); now < 20*time.Second; now += think {
		call := int64(now)
		for _, p := range stalls {
			if p.Contains(call) {
				now = p.To
			}
		}
		now += latency
		h.Ops = append(h.Ops, history.Op{ID: len(h.Ops), Client: "c1", Call: call, Return: int64(now), Outcome: history.OK})
	}
	return h
}

func TestObjectivesHaveTheirOwnPrecision(t *testing.T) {
	const ms = time.Millisecond
	stalls := func(from, length time.Duration, n int) (all []measure.Period) {
		for i := range time.Duration(n) {
			all = append(all, measure.Period{From: from + i*time.Second, To: from + i*time.Second + length})
		}
		return all
	}
	for _, c := range []struct {
		name, slo                 string
		latency, think, roundTrip time.Duration
		stalls                    []measure.Period
		want                      checker.Valid
		text                      string
	}{
		{name: "a short outage", slo: `longest-outage = "200ms"`, stalls: stalls(3000*ms, 300*ms, 1), want: checker.Violation},
		{name: "a shorter one", slo: `longest-outage = "200ms"`, stalls: stalls(3000*ms, 150*ms, 1), want: checker.OK},
		{name: "none is allowed", slo: `longest-outage = "0s"`, stalls: stalls(3000*ms, 150*ms, 1), want: checker.Violation},
		{name: "short outages add up", slo: `availability = "80%"`, stalls: stalls(3000*ms, 600*ms, 5), want: checker.Violation},
		{name: "usual latency is none", slo: `availability = "99.99%"`, latency: 300 * ms, stalls: stalls(3000*ms, ms, 1), want: checker.OK},
		{name: "nor is a remote round trip", slo: `availability = "99.99%"`, roundTrip: 70 * ms, stalls: stalls(3000*ms, 140*ms, 3), want: checker.OK},
		{name: "an outage outlasts the window", slo: `longest-outage = "2s"`, stalls: stalls(9000*ms, 5000*ms, 1), want: checker.Violation},
		{name: "the window is too short", slo: `longest-outage = "30s"`, want: checker.Vacuous, text: "raise the duration"},
		{name: "the clients are idle", slo: `longest-outage = "200ms"`, think: 2000 * ms, stalls: stalls(3000*ms, 800*ms, 1), want: checker.Vacuous, text: "idle"},
		{name: "every wait is at a fault", slo: `availability = "99%"`, think: 200 * ms, stalls: stalls(1000*ms, 900*ms, 10), want: checker.Vacuous, text: "without a fault"},
		{name: "too few requests", slo: `latency = [{ share = "99.9%", within = "1s" }]`, want: checker.Vacuous, text: "that takes 1000"},
		{name: "enough requests", slo: `latency = [{ share = "99%", within = "1s" }]`, want: checker.OK},
		{name: "few requests can miss it", slo: `latency = [{ share = "99.9%", within = "1ms" }]`, want: checker.Violation},
	} {
		j := sloJudge{slo: &spec.SLO{}, window: measure.Period{From: time.Second, To: 10 * time.Second}, faults: c.stalls, roundTrip: c.roundTrip}
		j.requests.History = closedLoop(cmp.Or(c.latency, 5*ms), cmp.Or(c.think, 15*ms), c.stalls)
		if _, err := toml.Decode(c.slo, j.slo); err != nil {
			t.Fatal(err)
		}
		if v, _ := j.judge(); v.Valid != c.want || !strings.Contains(v.Summary, c.text) {
			t.Errorf("%s: got %v, want %v", c.name, v, c.want)
		}
	}
}

package integration

import (
	"io"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/sql/pgwire"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// TestLimitsBeforeLogin checks when and how the server ends a connection that does not authenticate.
func TestLimitsBeforeLogin(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1, Epoch: 1_700_000_000e9})
	defer s.Close()
	c := cluster.New(s, cluster.Config{Topology: cluster.Uniform([]string{"us-east"}, 1, 1, 1), MaxOffset: 500 * time.Millisecond, RequirePasswords: true})
	for c.Boot(); !c.Ready() && s.Step(); {
	}
	const startup = "\x00\x00\x00\x13\x00\x03\x00\x00user\x00root\x00\x00"
	done := false
	c.Clients()[0].Run(func(task env.Task, session *cluster.Session) {
		for _, test := range []struct {
			sends, want string
			timesOut    bool
		}{
			{"", "SCRAM-SHA-256", true},
			{"p\x00\x00\x00\x16SCRAM-SHA-256\x00\xff\xff\xff\xff" + "p\x00\x00\x00\x0dn,,n=,r=a", ",i=4096", true},
			{"p\x00\x00\x04\x05", "invalid length of SASL response: 1025", false},
			{"Q\x00\x00\x00\x05\x00", "expected SASL response", false},
		} {
			start := session.Env().Mono()
			stream, err := session.Postgres("n1", []byte(startup+test.sends))
			if err != nil {
				t.Error(err)
				break
			}
			got, _ := io.ReadAll(&wire{t: task, s: stream})
			took := session.Env().Mono() - start
			if !strings.Contains(string(got), test.want) || (took.Round(time.Second) == pgwire.LoginTime) != test.timesOut {
				t.Errorf("%q: closed after %v with %q, want %q", test.sends, took, got, test.want)
			}
		}
		done = true
	})
	for !done && s.Now() < sim.Time(time.Minute) && s.Step() {
	}
	if !done || len(s.Findings()) > 0 {
		t.Fatalf("done: %v, findings: %v", done, s.Findings())
	}
}

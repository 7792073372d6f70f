package driver

import (
	"math/rand/v2"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// namedEndpoint has the methods of an endpoint that recording an operation needs.
type namedEndpoint struct{ KV }

func (namedEndpoint) Name() string    { return "c1" }
func (namedEndpoint) Gateway() string { return "n1" }

func newTestClient(kv KV, now func() int64) *Client {
	return &Client{KV: kv, Recorder: history.NewRecorder(), Rand: rand.New(rand.NewPCG(1, 1)), Now: now}
}

// The liveness checks must see an outage in which every connection is refused.
func TestOnlySuccessfulOpaqueOperationsAreServed(t *testing.T) {
	for _, test := range []struct {
		outcome history.Outcome
		err     string
		want    checker.Valid
	}{
		{history.OK, "", checker.OK},
		{history.Fail, "connection refused", checker.Violation},
		{history.Info, "connection reset", checker.Violation},
	} {
		var now time.Duration
		c := newTestClient(namedEndpoint{}, func() int64 { return int64(now) })
		for now < 30*time.Second {
			op := c.BeginOpaque("tables")
			now += time.Second
			c.EndOpaque(op, test.outcome, test.err, history.Timestamp{})
			now += time.Second
		}
		if v := checker.LivenessByKind(c.Recorder.History(), 0, int64(20*time.Second), int64(now)); v.Valid != test.want {
			t.Errorf("30 s of operations with outcome %v: got %s, want %v", test.outcome, v, test.want)
		}
	}
}

func TestMarkSchemaChange(t *testing.T) {
	for text, want := range map[string]bool{
		"CREATE DATABASE d;": true, "BEGIN;\n grant ALL ON t TO u": true, "SELECT 'DROP'": false, "SELECT 1; dropped": false,
	} {
		var op history.Op
		if MarkSchemaChange(&op, text); op.Kind == history.SchemaChange != want {
			t.Errorf("%q: got the kind %q", text, op.Kind)
		}
	}
}

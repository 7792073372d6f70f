package program

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/run"
)

func TestRedisClients(t *testing.T) {
	soak.Slow(t)
	for _, c := range []struct {
		flag, noEffect string
		exit           int
		writes         string // whether some succeeded, failed and stayed unknown
	}{
		{"-stale=false", "^TRYAGAIN", run.ExitOK, "true true false"},
		{"-not-found", "", run.ExitOK, "true false true"},
		{"-silent", "^TRYAGAIN", run.ExitOK, "true false true"},
		{"-stale", "", run.ExitSafety, "true false false"},
	} {
		f := failingFile(tool("redis", c.flag))
		f.Program.Ready = "GET ready"
		f.Client = Requests{Protocol: protocolRedis, Read: "GET {key}", Write: "SET {key} {value}", NoEffect: c.noEffect,
			Swap: "SET {key} {value} 'IF EQUAL' {expect}", Swapped: "^OK$", Timeout: "100ms", Absent: "^NOTFOUND", Keys: 8}
		r := runFile(t, f)
		outcomes := map[string]string{}
		for _, n := range r.Operations {
			outcomes[n.Kind] = fmt.Sprint(n.OK > 0, n.Failed > 0, n.Info > 0)
		}
		if r.Exit != c.exit || outcomes["w"] != c.writes || outcomes["r"] != "true false false" || outcomes["cas"][:9] != "true true" {
			t.Errorf("%+v: exit code %d, %+v", c, r.Exit, r.Operations)
		}
	}
}

// A nil reply shows that a node is ready, and an error does not.
func TestRedisReady(t *testing.T) {
	soak.Slow(t)
	for request, starts := range map[string]bool{"GET ready": true, "GET other": false} {
		f := failingFile(tool("redis", "-not-found"))
		f.Program.Ready, f.Program.WaitFor = request, waitForFirst
		f.Topology.Region[0].Nodes = 2
		f.Client = Requests{Protocol: protocolRedis, Read: "GET {key}", Write: "SET {key} {value}"}
		if r := runFile(t, f); strings.Contains(fmt.Sprint(r.Obligations), "never started") == starts {
			t.Errorf("%s: %+v", request, r.Obligations)
		}
	}
}

func TestSplitCommand(t *testing.T) {
	got, err := splitCommand(` EVAL "return redis.call('get', KEYS[1])"  1 '' it's `)
	if want := []string{"EVAL", "return redis.call('get', KEYS[1])", "1", "", "it's"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
	for _, command := range []string{"", " ", `GET "k`, `GET "k"1`} {
		if words, err := splitCommand(command); err == nil {
			t.Errorf("%q gives %q", command, words)
		}
	}
}

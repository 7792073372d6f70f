package main

import (
	"strings"
	"testing"

	"simulacrum/simtest/run"
)

func TestUsageErrorsOfRealNodes(t *testing.T) {
	for args, want := range map[string]string{
		"node":                            "needs -store",
		"node start":                      `unexpected argument "start"`,
		"node -demo 10":                   "1 to 9 nodes",
		"node -demo 3 -locality region=a": "-demo chooses",
		"node -join nowhere":              "not HOST:PORT",
		"node -max-offset 2s":             "1ms to 1s",
		"node -dialect mysql":             "postgresql or cockroachdb",
		"node -set no.such=1":             "unknown knob",
		"node -set gc.ttl":                "NAME=VALUE",
		"node -set gc.batch=1s":           "gc.batch",
		"node decommission n1 n2":         "takes one node",
		"node certs":                      "each host",
		"-real -shrink":                   "-shrink needs simulated nodes",
		"-real -check-determinism":        "-check-determinism needs simulated nodes",
	} {
		a, _, _, errs := newApp(t)
		if code := a.run(strings.Fields(args)); code != run.ExitUsage || !strings.Contains(errs.String(), want) {
			t.Errorf("%s: exit code %d and %q, want a usage error with %q", args, code, errs, want)
		}
	}
}

package gotest

import (
	"strings"
	"testing"

	"simulacrum/simtest/program"
	"simulacrum/simtest/run"
)

func TestConverterIsAsNewAsGuest(t *testing.T) {
	for guest, want := range map[string]string{"go1.27.3": "GOTOOLCHAIN=go1.27.3", "go1.26.9": "", "go1.25.1": "", "": ""} {
		if got := strings.Join(toolchainSetting(guest, "go1.26.8"), " "); got != want {
			t.Errorf("%q: got %q, want %q", guest, got, want)
		}
	}
}

func TestComparisonWithLinux(t *testing.T) {
	command, out := newTester(t, "-tags a,b")
	r := &program.TestRun{Result: &run.Result{}, Exited: true, ToCompare: []string{"TestA", "TestB"}, Portable: []string{"example.test/hash"}}
	newPrinter(command.options, command.console, "example.test/p@v1.0.0").seed(r, run.ExitUnknown)
	const want = "go get -t example.test/p@v1.0.0 && go test -run '^(TestA|TestB)$' -tags a,b example.test/p\n"
	if !strings.HasSuffix(out.String(), want) || !strings.Contains(out.String(), "code of example.test/hash") {
		t.Errorf("got %q, want %q", out, want)
	}
}

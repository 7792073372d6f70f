package gotest

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

func simulateTest(t *testing.T, args string, exit int, pattern string) string {
	t.Helper()
	var out bytes.Buffer
	code := Main(&output.Console{Out: &out, Err: &out}, strings.Fields(args))
	if code != exit || !regexp.MustCompile(pattern).Match(out.Bytes()) {
		t.Fatalf("simulate test %s: exit code %d, want %d and output that matches %s:\n%s", args, code, exit, pattern, &out)
	}
	return out.String()
}

func TestPassingPackage(t *testing.T) {
	soak.Slow(t)
	simulateTest(t, "./testdata/counter ./testdata/untested -run Passes -seeds 1-2", run.ExitOK,
		`^ok  \t\S+/counter\t120\.\d+s\tseeds 1-2\n\?   \t\S+/untested\t\[no test files\]\n$`)
}

func TestFailureIsRepeatedExactly(t *testing.T) {
	soak.Slow(t)
	first := simulateTest(t, "-run Loses -seeds 1-50 -jobs 2 -out "+t.TempDir()+" ./testdata/counter", run.ExitSafety,
		`(?s)^--- FAIL: TestLosesIncrements .*the counter is \d\n.*seed \d+, trace \w{16}\nFAIL\nsimulate test -seed \d+ -out=\S+ -run=Loses \S+/counter\n$`)
	_, command, _ := strings.Cut(first, "\nsimulate test ")
	simulateTest(t, command, run.ExitSafety, "^"+regexp.QuoteMeta(first)+"$")
}

func TestUsage(t *testing.T) {
	for _, args := range []string{"-run (", "-jobs 0", "-timeout -1s", "-seeds 3-1", "-count 0", "-parallel 0", "-shuffle yes", "-json -test2json", "-bench .", "-env =1", "-env NO_SUCH_VARIABLE", "-env PWD=/", "./testdata/none", "example.test/x/...@v1.0.0"} {
		simulateTest(t, args, run.ExitUsage, "^simulate: ")
	}
}

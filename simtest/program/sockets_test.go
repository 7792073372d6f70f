package program

import (
	"fmt"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"simulacrum/internal/host/soak"
)

// linuxSockets has the results of "tool network" on Linux.
const linuxSockets = "testdata/linux-sockets.txt"

// socketResults returns the sorted results in the output of "tool network".
func socketResults(output string) []string {
	return slices.Sorted(slices.Values(regexp.MustCompile(`\bnet .*: .*`).FindAllString(output, -1)))
}

var approximate = regexp.MustCompile(`~(\d+)( %)?`)

// sameResult reports whether two results agree. The timers of Linux may fire up to an eighth late,
// and a share of 500 random losses varies by a few percent.
func sameResult(a, b string) bool {
	if approximate.ReplaceAllString(a, "~") != approximate.ReplaceAllString(b, "~") {
		return false
	}
	ma, mb := approximate.FindStringSubmatch(a), approximate.FindStringSubmatch(b)
	if ma == nil {
		return true
	}
	x, _ := strconv.ParseFloat(ma[1], 64)
	y, _ := strconv.ParseFloat(mb[1], 64)
	if ma[2] != "" {
		return math.Abs(x-y) <= 7
	}
	return math.Abs(x-y) <= x/8
}

func TestSocketsBehaveAsLinux(t *testing.T) {
	soak.Slow(t)
	measured, err := os.ReadFile(linuxSockets)
	if err != nil {
		t.Fatal(err)
	}
	f := &File{Name: "network", Duration: "22m", Program: tool("network", "{number}", "10.0.0.2", "10.0.0.3"),
		Topology: Topology{Region: []Region{{Name: "here", Nodes: 3}}},
		Faults: Faults{Families: []string{}, Plan: []string{
			"at T+5s partition isolate n2 for 960s",
			"at T+500ms degrade n1|n3 for 20s loss=20%",
		}},
	}
	f.Program.Ports, f.Program.NoPauses = nil, true
	r := runFile(t, f)
	want, got := socketResults(string(measured)), socketResults(logOf(t, r, "n1")+logOf(t, r, "n3"))
	if len(got) != len(want) || len(want) == 0 {
		t.Fatalf("%d results as a guest, %d on Linux:\n%s", len(got), len(want), logOf(t, r, "n1"))
	}
	for i := range want {
		if !sameResult(got[i], want[i]) {
			t.Errorf("\nas a guest: %s\non Linux:   %s", got[i], want[i])
		}
	}
}

// A parameter that no process could notice is named, although the fault has touched messages.
func TestIdleParameterIsReported(t *testing.T) {
	soak.Slow(t)
	for parameters, want := range map[string]string{
		"dup=100% delay=1ms": "partly tested: .*dup had no effect.*TCP discards duplicates",
		"dup=100%":           "not tested: .*dup had no effect",
		"loss=5% delay=1ms":  `^\[\]$`,
	} {
		r := runFile(t, failingFile(tool("fail"), "at T+1s degrade n1 for 2s "+parameters))
		if !regexp.MustCompile(want).MatchString(fmt.Sprint(r.Warnings)) {
			t.Errorf("%s: the warnings are %q", parameters, r.Warnings)
		}
	}
}

// A dial without a deadline ends soon if its peer loses power between accepting it and answering.
func TestDialOutlivesItsPeer(t *testing.T) {
	soak.Slow(t)
	// Each of the four messages of the handshake takes 300 ms, so the third arrives at 1.9 s.
	p := tool("cluster", "-delay=1s", "{if-other-node -join=n1:8080}", "{if-first-node -delay=0s}")
	p.AllowExit = []int{1}
	f := clusterFile(p, "at T+500ms degrade n1|n2 for 3s delay=300ms", "at T+2s partition one-way n1|n2 for 500ms", "at T+2100ms power-loss n1 for 1s")
	if log := logOf(t, runFile(t, f), "n2"); !regexp.MustCompile(`T\+[3-5]\..*connection reset`).MatchString(log) {
		t.Error(log)
	}
}

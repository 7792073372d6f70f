package program

import (
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

// The native engine reuses the memory of killed processes, with their mapped files. wazero gives
// each process a new one.
func TestReusedMemoryKeepsTrace(t *testing.T) {
	soak.Slow(t)
	var traces []string
	for _, engine := range []string{portableEngine, "", ""} {
		p := tool("mapped")
		p.Engine = engine
		r := once(t, alone(t, p, `at log "mapped well" n1 #1 crash for 100ms`), 1)
		if r.Faults[0].Effects != 1 || !strings.Contains(output(t, r), "mapped well") {
			t.Fatalf("no process was killed after mapping a file: %+v", r.Faults)
		}
		traces = append(traces, r.Trace)
	}
	if traces[1] != traces[0] || traces[2] != traces[0] {
		t.Errorf("the traces are %v", traces)
	}
}

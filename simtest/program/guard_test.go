package program

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"simulacrum/simtest/internal/guest"
)

// The guard applies a program's limit even if no other goroutine runs after the program has started.
func TestGuardKnowsTheLimitAtOnce(t *testing.T) {
	if os.Getenv("SIMULACRUM_SPIN") != "" {
		watch(&guest.Progress{}, "n1", 100*time.Millisecond)
		for n := int64(0); n >= 0; n++ {
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience/2)
	defer cancel()
	c := exec.CommandContext(ctx, os.Args[0], "-test.run=^"+t.Name()+"$")
	c.Env = append(os.Environ(), "SIMULACRUM_SPIN=1", "GOMAXPROCS=1", "GODEBUG=asyncpreemptoff=1", "TMPDIR="+t.TempDir())
	out, err := c.CombinedOutput()
	if err == nil || !strings.Contains(string(out), " has computed for 100ms without a wait") {
		t.Errorf("got error %v and output:\n%s", err, out)
	}
}

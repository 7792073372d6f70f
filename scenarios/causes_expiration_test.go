package scenarios

import (
	"testing"
	"time"
)

func TestOnlyRareHeartbeatsExcuseExpiration(t *testing.T) {
	for heartbeat, want := range map[string]time.Duration{"1s": 0, "2500ms": 0, "3s": 3 * time.Second, "1m": 3 * time.Second} {
		x := &run{Resolved: resolveWithFault(t, "crash n2 for 1s", `"txn.expiration" = "3s", "txn.heartbeat" = "`+heartbeat+`"`)}
		if got := x.expirationWhileRunning(); got != want {
			t.Errorf("heartbeats every %s: got %v, want %v", heartbeat, got, want)
		}
	}
}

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

func TestOnlyEpochLeasesExcuseContestedExpiry(t *testing.T) {
	for epochs, want := range map[string]time.Duration{"0": 0, "1": 30 * time.Second} {
		x := &run{Resolved: resolveWithFault(t, "crash n2 for 1s", `"liveness.expiry" = "30s", "lease.epoch" = `+epochs)}
		if got := x.contestedExpiry(); got != want {
			t.Errorf("lease.epoch = %s: got %v, want %v", epochs, got, want)
		}
	}
}

package driver

import (
	"errors"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/excuse"
)

func TestExpiredSnapshotIsClaimed(t *testing.T) {
	c := &Client{Purpose: history.ForFinalCheck}
	for message, want := range map[string]bool{"the rows of that time may have been removed": true, "invalid value": false} {
		if got := c.TolerateClaim(nil, &SQLError{Code: "22023", Err: errors.New(message)}, excuse.Claim{}); got != want {
			t.Errorf("%s: tolerated = %t", message, got)
		}
	}
}

type namedKV struct{ KV }

func (namedKV) Name() string { return "c1" }

func TestHistoricalSnapshotIsOlderThanItsOperation(t *testing.T) {
	for stale, want := range map[bool]checker.Valid{true: checker.OK, false: checker.Violation} {
		c := &Client{KV: namedKV{}, Now: func() int64 { return int64(time.Minute) }, Excuses: excuse.NewLedger(nil)}
		c.Tolerate(&history.Op{Call: int64(time.Minute), Stale: stale}, &SQLError{Code: "22023", Err: errors.New("the rows may have been removed")})
		if v := c.Excuses.Judge(excuse.Run{GCTTL: 30 * time.Second}); v.Valid != want {
			t.Errorf("historical = %t: %+v", stale, v)
		}
	}
}

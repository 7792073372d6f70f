package driver

import (
	"errors"
	"testing"

	"simulacrum/checker/history"
	"simulacrum/internal/excuse"
)

func TestExpiredSnapshotIsClaimed(t *testing.T) {
	c := &Client{Purpose: history.ForFinalCheck}
	for message, want := range map[string]bool{"the rows of that time may have been removed": true, "invalid value": false} {
		if got := c.TolerateClaim(nil, &SQLError{Code: "22023", Err: errors.New(message)}, excuse.Claim{}); got != want {
			t.Errorf("%s: tolerated = %t", message, got)
		}
	}
}

package kv

import (
	"time"

	"simulacrum/db/hlc"
	"simulacrum/sim/env"
)

// immediateRestarts is the number of attempts that Restart begins without a pause.
const immediateRestarts = 20

// Restart begins the next attempt after an error that is Retryable. After many attempts it pauses
// first, because a local range can refuse each one at once until the clock passes its timestamp cache.
func (tx *TxnHandle) Restart(t env.Task) error {
	tx.restarts++
	if tx.restarts > immediateRestarts {
		_ = t.Sleep(time.Millisecond) // the next request returns the task's error
	}
	if err := tx.sender.Restart(t); err != nil {
		return err
	}
	tx.deadline = hlc.Timestamp{}
	return nil
}

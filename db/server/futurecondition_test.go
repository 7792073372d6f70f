package server

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// A later batch must not get the failed condition: it would take it for its own, and learn a future value.
func TestTransactionRepeatsTheErrorThatItsClientSaw(t *testing.T) {
	w := newWorld(t, nil, nil)
	n := w.node(4)
	w.ahead = 2
	w.node(1).server.Replica(2).CloseAhead(true)
	n.mustSend(kv.Header{}, &kv.PutRequest{Key: dialogueKey("b"), Value: []byte("0")})
	w.run(time.Second)
	tx := n.mustBegin()
	n.runClient(func(task env.Task) error {
		if err := tx.Put(task, dialogueKey("a"), []byte("1")); err != nil {
			return err
		}
		task.SetDeadline(n.proc.Mono() + 200*time.Millisecond)
		_, first := tx.CommitWith(task, kv.Header{}, &kv.ConditionalPutRequest{Key: dialogueKey("a"), Value: []byte("2")})
		task.SetDeadline(0)
		if _, later := tx.Get(task, dialogueKey("c")); kv.AsError(first).Kind != kv.Timeout || kv.AsError(later).Kind != kv.Timeout {
			t.Errorf("the commit returned %v, and the next read %v", first, later)
		}
		return nil
	})
}

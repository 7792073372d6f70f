package bigqueue_test

import (
	"testing"

	"github.com/grandecola/bigqueue"

	"libraries"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	o := libraries.Options()
	o.Survives = crash.Kill // it has no call that syncs
	crash.CheckQueue(t, o, func(dir string) (crash.Queue, error) {
		q, err := bigqueue.NewBigQueue(dir, bigqueue.SetArenaSize(4096))
		pop := func() ([]byte, error) {
			entry, err := q.Peek()
			if err != nil {
				return nil, err
			}
			return entry, q.Dequeue()
		}
		return crash.Queue{Push: q.Enqueue, Pop: pop, Empty: bigqueue.ErrEmptyQueue, Close: q.Close}, err
	})
}

package dque_test

import (
	"testing"

	"github.com/joncrlsn/dque"

	"libraries"
	"simulacrum/simtest/crash"
)

type item struct{ Data []byte }

func TestCrash(t *testing.T) {
	crash.CheckQueue(t, libraries.Options(), func(dir string) (crash.Queue, error) {
		q, err := dque.NewOrOpen("queue", dir, 3, func() any { return &item{} })
		return crash.Queue{
			Push: func(entry []byte) error { return q.Enqueue(&item{entry}) },
			Pop: func() ([]byte, error) {
				first, err := q.Dequeue()
				if err != nil {
					return nil, err
				}
				return first.(*item).Data, nil
			},
			Empty: dque.ErrEmpty, Close: q.Close,
		}, err
	})
}

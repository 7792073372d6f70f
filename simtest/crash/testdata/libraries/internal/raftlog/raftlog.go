// Package raftlog adapts the log stores of hashicorp/raft.
package raftlog

import (
	"errors"
	"io"

	"github.com/hashicorp/raft"

	"simulacrum/simtest/crash"
)

// Store is an open log store.
type Store interface {
	raft.LogStore
	io.Closer
}

// Adapt returns the adapter for the result of opening a store.
func Adapt(s Store, err error) (crash.Log, error) {
	remove := func(end func() (uint64, error)) error {
		index, err := end()
		if err != nil {
			return err
		}
		return s.DeleteRange(index, index)
	}
	return crash.Log{
		Append: func(entry []byte) error {
			last, err := s.LastIndex()
			if err != nil {
				return err
			}
			return s.StoreLog(&raft.Log{Index: last + 1, Term: 1, Data: entry})
		},
		ReadAll: func() (entries [][]byte, err error) {
			first, firstErr := s.FirstIndex()
			last, lastErr := s.LastIndex()
			err = errors.Join(firstErr, lastErr)
			for i := max(first, 1); i <= last && err == nil; i++ {
				var entry raft.Log
				err = s.GetLog(i, &entry)
				entries = append(entries, entry.Data)
			}
			return entries, err
		},
		RemoveFirst: func() error { return remove(s.FirstIndex) },
		RemoveLast:  func() error { return remove(s.LastIndex) },
		Close:       s.Close,
	}, err
}

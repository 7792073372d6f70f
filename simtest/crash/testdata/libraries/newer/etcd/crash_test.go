package etcd_test

import (
	"errors"
	"io"
	"path/filepath"
	"testing"

	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"

	"libraries"
	"simulacrum/simtest/crash"
)

func open(dir string) (*wal.WAL, []*raftpb.Entry, error) {
	if !wal.Exist(dir) {
		w, err := wal.Create(zap.NewNop(), dir, nil)
		return w, nil, err
	}
	w, err := wal.Open(zap.NewNop(), dir, &walpb.Snapshot{})
	if err != nil {
		return nil, nil, err
	}
	_, _, entries, err := w.ReadAll()
	if err != nil {
		w.Close()
	}
	return w, entries, err
}

// Like etcd's server, the test repairs a torn log once, and stops at an error.
func TestCrash(t *testing.T) {
	wal.SegmentSizeBytes = 8192
	o := libraries.Options()
	o.Errors = crash.RestartAfterError
	crash.CheckLog(t, o, func(dir string) (crash.Log, error) {
		dir = filepath.Join(dir, "wal")
		w, entries, err := open(dir)
		if errors.Is(err, io.ErrUnexpectedEOF) && wal.Repair(zap.NewNop(), dir) {
			w, entries, err = open(dir)
		}
		return crash.Log{
			Append: func(data []byte) error {
				entries = append(entries, &raftpb.Entry{Index: new(uint64(len(entries) + 1)), Term: new(uint64(1)), Data: data})
				return w.Save(&raftpb.HardState{}, entries[len(entries)-1:])
			},
			ReadAll: func() (all [][]byte, _ error) {
				for _, e := range entries {
					all = append(all, e.Data)
				}
				return all, nil
			},
			Close: w.Close,
		}, err
	})
}

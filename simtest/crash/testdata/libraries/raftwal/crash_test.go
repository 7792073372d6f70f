package raftwal_test

import (
	"testing"

	wal "github.com/hashicorp/raft-wal"

	"libraries"
	"libraries/internal/raftlog"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	crash.CheckLog(t, libraries.Options(), func(dir string) (crash.Log, error) {
		return raftlog.Adapt(wal.Open(dir, wal.WithSegmentSize(4096)))
	})
}

package raftboltdb_test

import (
	"path/filepath"
	"testing"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"libraries"
	"libraries/internal/raftlog"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	crash.CheckLog(t, libraries.Options(), func(dir string) (crash.Log, error) {
		return raftlog.Adapt(raftboltdb.NewBoltStore(filepath.Join(dir, "db")))
	})
}

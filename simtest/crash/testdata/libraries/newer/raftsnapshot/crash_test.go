package raftsnapshot_test

import (
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"libraries"
	"simulacrum/simtest/crash"
)

// The newest snapshot is the content of the file.
func TestCrash(t *testing.T) {
	crash.CheckFile(t, libraries.Options(), crash.File{Write: write, Read: read})
}

func open(path string) (*raft.FileSnapshotStore, []*raft.SnapshotMeta, error) {
	store, err := raft.NewFileSnapshotStore(filepath.Dir(path), 1, io.Discard)
	if err != nil {
		return nil, nil, err
	}
	newestFirst, err := store.List()
	return store, newestFirst, err
}

func write(path string, content []byte) error {
	store, snapshots, err := open(path)
	if err != nil {
		return err
	}
	index := uint64(1)
	if len(snapshots) > 0 {
		index += snapshots[0].Index
	}
	sink, err := store.Create(raft.SnapshotVersionMax, index, 1, raft.Configuration{}, 0, nil)
	if err != nil {
		return err
	}
	if _, err := sink.Write(content); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func read(path string) ([]byte, error) {
	store, snapshots, err := open(path)
	if err != nil {
		return nil, err
	}
	if len(snapshots) == 0 {
		return nil, fs.ErrNotExist
	}
	_, content, err := store.Open(snapshots[0].ID)
	if err != nil {
		return nil, err
	}
	defer content.Close()
	return io.ReadAll(content)
}

package moss_test

import (
	"errors"
	"testing"

	"github.com/couchbase/moss"

	"libraries"
	"simulacrum/simtest/crash"
)

// persist writes one batch to the store. A collection would do that in the background, and not report when.
func persist(store *moss.Store, fill func(moss.Batch) error) error {
	c, err := moss.NewCollection(moss.CollectionOptions{})
	if err != nil {
		return err
	}
	if err := c.Start(); err != nil {
		return err
	}
	defer c.Close()
	batch, err := c.NewBatch(0, 0)
	if err != nil {
		return err
	}
	if err := errors.Join(fill(batch), c.ExecuteBatch(batch, moss.WriteOptions{})); err != nil {
		return err
	}
	changes, err := c.Snapshot()
	if err != nil {
		return err
	}
	defer changes.Close()
	stored, err := store.Persist(changes, moss.StorePersistOptions{})
	if err != nil {
		return err
	}
	return stored.Close()
}

func TestCrash(t *testing.T) {
	crash.CheckKV(t, libraries.Options(), func(dir string) (crash.KV, error) {
		store, err := moss.OpenStore(dir, moss.StoreOptions{})
		return crash.KV{
			Put: func(key, value []byte) error {
				return persist(store, func(b moss.Batch) error { return b.Set(key, value) })
			},
			Delete: func(key []byte) error { return persist(store, func(b moss.Batch) error { return b.Del(key) }) },
			Get: func(key []byte) ([]byte, error) {
				snapshot, err := store.Snapshot()
				if err != nil {
					return nil, err
				}
				defer snapshot.Close()
				return snapshot.Get(key, moss.ReadOptions{})
			},
			Close: store.Close,
		}, err
	})
}

package bolt_test

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/boltdb/bolt"

	"libraries"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) { crash.CheckKV(t, libraries.Options(), open) }

func open(dir string) (crash.KV, error) {
	db, err := bolt.Open(filepath.Join(dir, "db"), 0o600, nil)
	bucket := []byte("b")
	update := func(change func(*bolt.Bucket) error) error {
		return db.Update(func(tx *bolt.Tx) error {
			b, err := tx.CreateBucketIfNotExists(bucket)
			if err != nil {
				return err
			}
			return change(b)
		})
	}
	return crash.KV{
		Put:    func(key, value []byte) error { return update(func(b *bolt.Bucket) error { return b.Put(key, value) }) },
		Delete: func(key []byte) error { return update(func(b *bolt.Bucket) error { return b.Delete(key) }) },
		Get: func(key []byte) (value []byte, err error) {
			err = db.View(func(tx *bolt.Tx) error {
				if b := tx.Bucket(bucket); b != nil {
					value = bytes.Clone(b.Get(key))
				}
				return nil
			})
			return value, err
		},
		Close: db.Close,
	}, err
}

package buntdb_test

import (
	"path/filepath"
	"testing"

	"github.com/tidwall/buntdb"

	"libraries"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	crash.CheckKV(t, libraries.Options(), func(dir string) (crash.KV, error) {
		db, err := buntdb.Open(filepath.Join(dir, "db"))
		if err != nil {
			return crash.KV{}, err
		}
		return crash.KV{
			Put: func(key, value []byte) error {
				return db.Update(func(tx *buntdb.Tx) error {
					_, _, err := tx.Set(string(key), string(value), nil)
					return err
				})
			},
			Delete: func(key []byte) error {
				return db.Update(func(tx *buntdb.Tx) error {
					_, err := tx.Delete(string(key))
					return err
				})
			},
			Get: func(key []byte) ([]byte, error) {
				var value string
				err := db.View(func(tx *buntdb.Tx) (err error) {
					value, err = tx.Get(string(key))
					return err
				})
				return []byte(value), err
			},
			NotFound: buntdb.ErrNotFound, Compact: db.Shrink, Close: db.Close,
		}, db.SetConfig(buntdb.Config{SyncPolicy: buntdb.Always, AutoShrinkDisabled: true})
	})
}

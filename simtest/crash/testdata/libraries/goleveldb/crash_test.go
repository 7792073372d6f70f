package goleveldb_test

import (
	"testing"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/util"

	"libraries"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	crash.CheckKV(t, libraries.Options(), func(dir string) (crash.KV, error) {
		db, err := leveldb.OpenFile(dir, &opt.Options{WriteBuffer: 16 << 10})
		durable := &opt.WriteOptions{Sync: true}
		return crash.KV{
			Put:      func(key, value []byte) error { return db.Put(key, value, durable) },
			Delete:   func(key []byte) error { return db.Delete(key, durable) },
			Get:      func(key []byte) ([]byte, error) { return db.Get(key, nil) },
			Compact:  func() error { return db.CompactRange(util.Range{}) },
			NotFound: leveldb.ErrNotFound, Close: db.Close,
		}, err
	})
}

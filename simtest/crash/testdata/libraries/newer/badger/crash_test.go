package badger_test

import (
	"testing"

	"github.com/dgraph-io/badger/v4"

	"libraries"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	crash.CheckKV(t, libraries.Options(), func(dir string) (crash.KV, error) {
		db, err := badger.Open(badger.DefaultOptions(dir).WithSyncWrites(true).WithLogger(nil).WithNumCompactors(2).
			WithMemTableSize(64 << 10).WithBaseTableSize(64 << 10).WithValueThreshold(1 << 10).WithValueLogFileSize(1 << 20).WithBlockCacheSize(64 << 10))
		return crash.KV{
			Put: func(key, value []byte) error {
				return db.Update(func(tx *badger.Txn) error { return tx.Set(key, value) })
			},
			Delete: func(key []byte) error { return db.Update(func(tx *badger.Txn) error { return tx.Delete(key) }) },
			Get: func(key []byte) ([]byte, error) {
				tx := db.NewTransaction(false)
				defer tx.Discard()
				item, err := tx.Get(key)
				if err != nil {
					return nil, err
				}
				return item.ValueCopy(nil)
			},
			NotFound: badger.ErrKeyNotFound, Close: db.Close,
		}, err
	})
}

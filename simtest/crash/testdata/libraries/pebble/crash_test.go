package pebble_test

import (
	"bytes"
	"flag"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"libraries"
	"simulacrum/simtest/crash"
)

var noSync = flag.Bool("nosync", false, "switch the syncs off")

func TestCrash(t *testing.T) {
	crash.CheckKV(t, libraries.Options(), func(dir string) (crash.KV, error) {
		db, err := pebble.Open(dir, &pebble.Options{})
		durable := &pebble.WriteOptions{Sync: !*noSync}
		return crash.KV{
			Put:    func(key, value []byte) error { return db.Set(key, value, durable) },
			Delete: func(key []byte) error { return db.Delete(key, durable) },
			Get: func(key []byte) ([]byte, error) {
				value, closer, err := db.Get(key)
				if err != nil {
					return nil, err
				}
				return bytes.Clone(value), closer.Close()
			},
			NotFound: pebble.ErrNotFound, Compact: db.Flush, Close: db.Close,
		}, err
	})
}

package dspebble_test

import (
	"testing"

	"github.com/ipfs/go-datastore"
	pebbleds "github.com/ipfs/go-ds-pebble"

	"libraries"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	ctx := t.Context()
	crash.CheckKV(t, libraries.Options(), func(dir string) (crash.KV, error) {
		d, err := pebbleds.NewDatastore(dir)
		synced := func(err error) error {
			if err != nil {
				return err
			}
			return d.Sync(ctx, datastore.NewKey("/"))
		}
		return crash.KV{
			Put:      func(key, value []byte) error { return synced(d.Put(ctx, datastore.NewKey(string(key)), value)) },
			Delete:   func(key []byte) error { return synced(d.Delete(ctx, datastore.NewKey(string(key)))) },
			Get:      func(key []byte) ([]byte, error) { return d.Get(ctx, datastore.NewKey(string(key))) },
			NotFound: datastore.ErrNotFound, Close: d.Close,
		}, err
	})
}

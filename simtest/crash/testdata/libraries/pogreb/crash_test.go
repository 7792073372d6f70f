package pogreb_test

import (
	"testing"

	"github.com/akrylysov/pogreb"

	"libraries"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	crash.CheckKV(t, libraries.Options(), func(dir string) (crash.KV, error) {
		db, err := pogreb.Open(dir, &pogreb.Options{BackgroundSyncInterval: -1})
		return crash.KV{Put: db.Put, Get: db.Get, Delete: db.Delete, Close: db.Close}, err
	})
}

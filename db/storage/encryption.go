package storage

import (
	"errors"
	"fmt"

	"simulacrum/db/rules"
	"simulacrum/db/storage/crypt"
	"simulacrum/sim/env"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// ErrKeyRequired is returned when a store is, or must be, encrypted and no store key was given.
var ErrKeyRequired = errors.New("encryption at rest needs a store key, and none was given")

// EncryptionRequired reports whether the knob storage.encryption is on.
func EncryptionRequired(p env.Process) bool { return p.Knob(&knobEncryption) != 0 }

// Encrypt returns an environment like e whose file system encrypts every file, so that temporary
// files are covered as well as the store. It starts a task that rotates the data key. The first of
// storeKeys is the current store key, and the others are earlier ones that the disk may still
// use. Without keys Encrypt returns e, unless encryption is required.
func Encrypt(e env.Env, storeKeys []crypt.Key) (env.Env, error) {
	if len(storeKeys) == 0 {
		if EncryptionRequired(e) {
			return nil, fmt.Errorf("storage: %w", ErrKeyRequired)
		}
		return e, nil
	}
	fs, err := crypt.Open(e.FS(), ".", crypt.Options{
		StoreKey: storeKeys[0], OldStoreKeys: storeKeys[1:], Rand: env.Secrets(e, "encryption"), KeepKeys: WatermarkEnabled(e),
	})
	if err != nil {
		return nil, err
	}
	e.Probe(rules.EncryptedDiskOpened)
	period := env.Duration(e, &knobKeyRotation)
	e.Go("storage: key rotation", func(t env.Task) {
		for t.Sleep(period) == nil {
			// A failed rotation leaves the previous data key in use, so the node can continue.
			if err := fs.Rotate(); err != nil {
				e.Log("%v", err)
			} else {
				e.Probe(rules.KeyRotated)
			}
		}
	})
	return encryptedEnv{e, fs}, nil
}

type encryptedEnv struct {
	env.Env
	fs *crypt.FS
}

// Unwrap returns the environment that implements env.Hooks.
func (e encryptedEnv) Unwrap() env.Env { return e.Env }

func (e encryptedEnv) FS() vfs.FS { return e.fs }

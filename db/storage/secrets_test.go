package storage

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"simulacrum/db/storage/crypt"
	"simulacrum/internal/node/realenv"
	"simulacrum/sim/env"
)

// encryptZeros starts a real process on an empty folder, always with the same name, seed and store key.
// It returns the stored bytes of a file of zeros, and of the registry of data keys.
func encryptZeros(t *testing.T) (stored [][]byte) {
	dir := t.TempDir()
	w := realenv.NewWorld(realenv.Config{Seed: 1})
	defer w.Close()
	write := func(e env.Env) error {
		e, err := Encrypt(e, []crypt.Key{{1}})
		if err != nil {
			return err
		}
		f, err := e.FS().Create("zeros", writeCategory)
		if err != nil {
			return err
		}
		_, err = f.Write(make([]byte, 256))
		return errors.Join(err, f.Close())
	}
	result := make(chan error)
	w.StartIn(dir, "n1", func(e env.Env) { result <- write(e) })
	if err := <-result; err != nil {
		t.Fatal(err)
	}
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if b, _ := os.ReadFile(filepath.Join(dir, entry.Name())); len(b) > 0 {
			stored = append(stored, b)
		}
	}
	return stored
}

func TestTwoStartsRepeatNoKeyOrNonce(t *testing.T) {
	first, second := encryptZeros(t), encryptZeros(t)
	if len(first) < 2 {
		t.Fatalf("%d files, want the registry and the data", len(first))
	}
	for i, b := range first {
		if tail := b[len(b)-16:]; bytes.Contains(second[i], tail) {
			t.Errorf("both starts ended file %d with %x", i, tail)
		}
	}
}

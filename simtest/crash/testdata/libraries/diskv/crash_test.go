package diskv_test

import (
	"bytes"
	"io/fs"
	"path/filepath"
	"testing"

	"github.com/peterbourgon/diskv/v3"

	"libraries"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	crash.CheckKV(t, libraries.Options(), func(dir string) (crash.KV, error) {
		d := diskv.New(diskv.Options{BasePath: filepath.Join(dir, "keys"), TempDir: filepath.Join(dir, "drafts")})
		return crash.KV{
			Put:      func(key, value []byte) error { return d.WriteStream(string(key), bytes.NewReader(value), true) },
			Get:      func(key []byte) ([]byte, error) { return d.Read(string(key)) },
			NotFound: fs.ErrNotExist,
		}, nil
	})
}

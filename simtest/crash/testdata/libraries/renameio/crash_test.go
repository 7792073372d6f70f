package renameio_test

import (
	"testing"

	"github.com/google/renameio/v2"

	"libraries"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	write := func(path string, content []byte) error { return renameio.WriteFile(path, content, 0o644) }
	crash.CheckFile(t, libraries.Options(), crash.File{Write: write, MayRevert: true})
}

package podman_test

import (
	"testing"

	"go.podman.io/storage/pkg/ioutils"

	"libraries"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	write := func(path string, content []byte) error { return ioutils.AtomicWriteFile(path, content, 0o644) }
	crash.CheckFile(t, libraries.Options(), crash.File{Write: write, MayRevert: true})
}

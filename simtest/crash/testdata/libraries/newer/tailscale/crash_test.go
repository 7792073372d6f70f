package tailscale_test

import (
	"testing"

	"tailscale.com/atomicfile"

	"libraries"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	write := func(path string, content []byte) error { return atomicfile.WriteFile(path, content, 0o644) }
	crash.CheckFile(t, libraries.Options(), crash.File{Write: write, MayRevert: true})
}
